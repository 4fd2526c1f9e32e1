# SPDX-License-Identifier: GPL-3.0-or-later
"""The process of a wrapper: ``supervisor.py DELAY PROGRAM…`` starts the program again after each exit, as NSSM does.

While it waits, the file ``paused`` exists. SIGUSR1 ends the pause, and SIGTERM the program and itself.
"""

from __future__ import annotations

import pathlib
import signal
import subprocess
import sys

SIGNALS = {signal.SIGTERM, signal.SIGCHLD, signal.SIGUSR1}


def main() -> None:
    paused = pathlib.Path("paused")
    while True:
        paused.unlink(missing_ok=True)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, SIGNALS)  # a child would inherit the mask
        child = subprocess.Popen(sys.argv[2:])
        signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
        while child.poll() is None:
            if signal.sigwait(SIGNALS) == signal.SIGTERM:
                child.terminate()
                child.wait()
                return
        paused.touch()
        got = signal.sigtimedwait(SIGNALS - {signal.SIGCHLD}, float(sys.argv[1]))
        if got and got.si_signo == signal.SIGTERM:
            paused.unlink()
            return


if __name__ == "__main__":
    main()
