# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs rclone on the repository of one cluster. Secrets travel in its environment, which only root can read."""

from __future__ import annotations

import contextlib
import functools
import json
import os
import re
import shutil
import subprocess
import tempfile
import typing as t
from pathlib import Path

from ...common.errors import Playbook, Remedy, StorageError, blame_file
from ...host import programs
from ...host.files import atomic
from .layout import ENCRYPTED_SUFFIX
from .settings import CRYPT_REMOTE, ENVIRONMENT, NETWORK_VARIABLES, REMOTES, STORAGE, Settings

Follow = t.Callable[[], None]
_NOT_FOUND = 3  # rclone's exit code for a directory that does not exist
_KEEP_ALIVE_S, _FOLLOW_S = 2.0, 0.1
# Each file is written once, from its start to its end. A second attempt would overwrite all files of the first.
_ONLY_APPEND = ("--retries=1", "--multi-thread-streams=0", "--buffer-size=0")
_IMPATIENT = ("--contimeout=5s", "--timeout=20s", "--retries=1", "--low-level-retries=2")
_OPTIONS = {
    "RCLONE_CONFIG": os.devnull,
    "RCLONE_ASK_PASSWORD": "false",
    # An outage is reported soon. The job or the operator tries again.
    "RCLONE_RETRIES": "2",
    "RCLONE_LOW_LEVEL_RETRIES": "4",
    "RCLONE_CONTIMEOUT": "15s",
    "RCLONE_TIMEOUT": "120s",
    # Otherwise S3 needs a request for the time of each object.
    "RCLONE_USE_SERVER_MODTIME": "true",
    "RCLONE_LOCAL_NO_PREALLOCATE": "true",
    # Otherwise each upload asks to create the bucket, which a key that is limited to one bucket may not do.
    "RCLONE_S3_NO_CHECK_BUCKET": "true",
    # Otherwise rclone 1.60 asks for each new object by its version, which R2 and many keys refuse. The storage has
    # checked the upload's MD5 already.
    "RCLONE_S3_NO_HEAD": "true",
    # Otherwise a third of each start goes into a table for the text interface of rclone ncdu.
    "TCELL_MINIMIZE": "1",
}
# The storage classes of S3 and Azure whose objects must be retrieved before a read. Google's ARCHIVE is readable.
_ARCHIVE_TIERS = ("GLACIER", "DEEP_ARCHIVE", "Archive")
# These types of remote list 1,000 names in a request. For more files than this, a listing costs less than a request
# for each, even in a directory with a month of segments.
_PAGED_TYPES, _MOST_LOOKUPS = ("s3", "azureblob", "b2", "gcs", "google cloud storage", "swift"), 256
LOCAL_PROGRAM = Path("/usr/local/bin/rclone")
# The path in an option such as key_file is no secret, and an error needs it.
_SECRET_OPTION = re.compile(r"(?:pass|secret|key|token|credential|sas_url|header)(?!.*[_-]file$)", re.IGNORECASE)
# They would make the same error differ from host to host.
_REQUEST_IDS = re.compile(r", (?:request|host) ?id: ?[\w+/=-]*", re.IGNORECASE)
_URL_SECRETS = re.compile(r"(?<=://)[^/\s]+@|\?[^\s\"]+")
_CHECK_REMOTE = f"Check the storage, the network and {REMOTES}. A proxy or a private CA belongs in {ENVIRONMENT}"
_LOG_PREFIX = re.compile(r"^[\d/]+ [\d:]+ (?:[A-Z]+ ?: )?")


def find_program() -> str | None:
    """Return the path of the host's rclone. /usr/local/bin comes before /usr/bin, as in a job, even under sudo."""
    found = shutil.which("rclone")
    if found and os.path.dirname(found) not in ("/bin", "/usr/bin"):
        return found
    return shutil.which("rclone", path=f"{LOCAL_PROGRAM.parent}:/usr/bin") or found


class Rclone:
    """The files of a cluster's repository, by their paths from its root. Every failure is a StorageError.

    ``keep_alive`` is called every few seconds while rclone runs. ``archived``: the listed files that are in an archive
    storage class, such as Glacier. A listing does not show whether they have been retrieved for reading.
    """

    def __init__(self, settings: Settings, cluster: str) -> None:
        """Prepare to reach the repository of a cluster through the program rclone. No process is started yet."""
        self.settings, self.cluster = settings, cluster
        separator = "" if settings.location.endswith((":", "/")) else "/"
        self.location = f"{settings.location}{separator}{cluster}"
        self.keep_alive: t.Callable[[], None] = lambda: None
        self.archived: set[str] = set()

    def remote(self, path: str = "") -> str:
        """Return the argument by which rclone reaches a path, through the encryption if there is any.

        A directory must end with a slash. In a versioned bucket of SeaweedFS, rclone would else take it for a file and
        list nothing. The encryption passes that slash on only if the directory is its root.
        """
        if not self.settings.passphrase:
            return f"{self.location}/{path}"
        if not path.endswith("/"):
            return f"{CRYPT_REMOTE}:{path}"
        quoted = f"{self.location}/{path}".replace('"', '""')
        return f'{CRYPT_REMOTE},remote="{quoted}":'

    @functools.cached_property
    def environment(self) -> dict[str, str]:
        """The environment of rclone, with its whole configuration.

        The caller's RCLONE_ variables are dropped, and so are its proxy and CAs if the settings have an environment.
        """
        replaced = NETWORK_VARIABLES if self.settings.environment else ()
        found = {name: os.environ[name] for name in os.environ if not (name.startswith("RCLONE_") or name in replaced)}
        found.update({**self.settings.environment, **_OPTIONS})
        # Otherwise a kill of rclone 1.63 or later leaves NAME.ID.partial, which never expires. But a remote such as SMB
        # sets the size before it writes, and only in a directory does an upload read what a killed one has left.
        found["RCLONE_INPLACE"] = "true" if self.settings.is_directory else "false"
        remotes = dict(self.settings.remotes)
        # With this variable, rclone 1.60 cannot reach S3 at all. Its own option trusts the same certificates.
        if any(options["type"] == "s3" for options in remotes.values()) and found.get("AWS_CA_BUNDLE"):
            found["RCLONE_CA_CERT"] = found.pop("AWS_CA_BUNDLE")
        if self.settings.passphrase:
            remotes[CRYPT_REMOTE] = {
                "type": "crypt",
                "remote": f"{self.location}/",
                "filename_encryption": "off",
                "password": self._obscure_passphrase(found),
            }
        for name, options in remotes.items():
            for option, value in options.items():
                found[f"RCLONE_CONFIG_{name}_{option.replace('-', '_')}".upper()] = value
        return found

    def _obscure_passphrase(self, environment: t.Mapping[str, str]) -> str:
        """Return the passphrase in the form that rclone's configuration requires."""
        pipe = subprocess.PIPE
        with programs.Program(
            [self._require_program(), "obscure", "-"], env=environment, stdin=pipe, stdout=pipe, stderr=pipe
        ) as program:
            output, errors = program.communicate(f"{self.settings.passphrase}\n".encode())
        if program.returncode:
            raise self.explain_failure("obscure", errors)
        return output.decode().strip()

    def _require_program(self) -> str:
        """Return the path of rclone, or raise StorageError."""
        program = find_program()
        if not program:
            install = Remedy("To install it", Playbook("site"))
            raise StorageError("rclone is not installed", where=self.location, codes=[STORAGE], remedies=[install])
        return program

    def start(self, *arguments: str, **options: t.Any) -> programs.Program:
        """Start rclone, whose files only this account can read. ``options`` are those of Popen."""
        options = {"stdin": subprocess.DEVNULL, "env": self.environment, "umask": 0o077, **options}
        # rclone then refuses to write. One that lacks the option fails, whereas it would ignore a variable.
        past = [f"--s3-version-at={self.settings.as_of}"] if self.settings.as_of else []
        return programs.Program([self._require_program(), *arguments, *past], **options)

    def run(self, *arguments: str, accepts_missing: bool = False, follow: Follow | None = None) -> bytes:
        """Run rclone and return its output. With ``accepts_missing``, a directory that does not exist gives none.

        ``follow`` is called several times a second meanwhile.
        """
        with self.start(*arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as program:
            try:
                output, errors = self._await_output(program, follow)
            finally:
                program.kill()
        if accepts_missing and program.returncode == _NOT_FOUND:
            return b""
        if program.returncode:
            raise self.explain_failure(arguments[0], errors)
        return output

    def _await_output(self, program: programs.Program, follow: Follow | None) -> tuple[bytes, bytes]:
        """Return the output and the errors of rclone when it ends, and call ``keep_alive`` and ``follow`` meanwhile."""
        while True:
            self.keep_alive()
            if follow:
                follow()
            with contextlib.suppress(subprocess.TimeoutExpired):  # it is still at work
                return program.communicate(timeout=_FOLLOW_S if follow else _KEEP_ALIVE_S)

    def explain_failure(self, command: str, errors: bytes) -> StorageError:
        """Return the error for a failed command, with rclone's last message and without secrets."""
        text = errors.decode("utf-8", "replace")
        secrets = [self.settings.passphrase]
        for options in (*self.settings.remotes.values(), self.settings.environment):
            secrets += [value for option, value in options.items() if _SECRET_OPTION.search(option)]
        for secret in sorted(filter(None, secrets), key=len, reverse=True):
            text = text.replace(secret, "***")
        lines = _REQUEST_IDS.sub("", _URL_SECRETS.sub("", text)).strip().splitlines() or ["no message"]
        start = max((number for number, line in enumerate(lines) if _LOG_PREFIX.match(line)), default=0)
        message = _LOG_PREFIX.sub("", " ".join(line.strip() for line in lines[start:]))
        return StorageError(
            f"rclone {command} has failed: {message[:600]}",
            where=self.location,
            hint="Check that disk or share" if self.settings.is_directory else _CHECK_REMOTE,
            codes=[STORAGE],
        )

    def list_files(self, directory: str) -> dict[str, int]:
        """Map the path of each file below a directory to its size, with no request for each file."""
        return self._list(directory, "--files-only", "--fast-list")

    def list_files_in(self, directory: str, children: t.Sequence[str]) -> dict[str, int]:
        """Do as ``list_files``, but only for these subdirectories, whose names must not have wildcards."""
        if len(children) == 1:
            return self.list_files(f"{directory}/{children[0]}")
        with make_scratch() as scratch:
            (scratch / "rules").write_text("".join(f"/{child}/*\n" for child in children), "utf-8")
            return self._list(directory, "--files-only", "--max-depth=2", f"--include-from={scratch / 'rules'}")

    def list_directories(self, directory: str, depth: int) -> list[str]:
        """List the paths of the directories down to this depth, without listing the content of the deepest."""
        return sorted(self._list(directory, "--dirs-only", f"--max-depth={depth}"))

    def _list(self, directory: str, *selection: str) -> dict[str, int]:
        """Map each path that these options of rclone select to its size, and update ``archived``."""

        def take(entry: dict[str, t.Any]) -> tuple[str, int]:
            """Keep only what is needed of an entry, since there can be hundreds of thousands."""
            path = f"{directory}/{entry['Path']}"
            if entry.get("Tier") in _ARCHIVE_TIERS:
                self.archived.add(path)
            else:
                self.archived.discard(path)
            return path, entry["Size"]

        # Newer versions hide the storage class for most S3 providers. The ! turns that feature on.
        options = ("--recursive", "--no-modtime", "--no-mimetype", "--disable=!GetTier", *selection)
        output = self.run("lsjson", *options, self.remote(f"{directory}/"), accepts_missing=True)
        return dict(json.loads(output or "[]", object_hook=take))

    def remove_if_empty(self, directory: str) -> None:
        """Remove a directory whose files were deleted. Storage that has real directories would go on listing it."""
        with contextlib.suppress(StorageError):  # it is not empty, or has gone with its last file
            self.run("rmdir", self.remote(f"{directory}/"))

    def list_stored_names(self) -> list[str]:
        """List the files and directories at the root as the storage has them, which needs no passphrase."""
        return self.run("lsf", f"{self.location}/", accepts_missing=True).decode("utf-8", "replace").splitlines()

    def is_reachable(self) -> bool:
        """Tell whether the storage answers a listing, without waiting long for a firewall that drops packets."""
        try:
            self.run("lsf", *_IMPATIENT, f"{self.location}/", accepts_missing=True)
        except StorageError:
            return False
        return True

    def list_neighbours(self) -> list[str]:
        """List the files and directories beside the repository; none if that fails, as with a key for one prefix."""
        try:
            names = self.run("lsf", self.location.removesuffix(self.cluster)).decode("utf-8", "replace").splitlines()
        except StorageError:
            return []
        return [name for name in names if name != f"{self.cluster}/"]

    def download(
        self, paths: t.Iterable[str], target: Path, *, decrypts: bool = True, follow: Follow | None = None
    ) -> None:
        """Copy files to the same paths below ``target``. A file that the repository lacks is left out silently.

        ``follow`` may read the files while they grow. rclone then overwrites none, and makes only one attempt.
        """
        source = self.remote() if decrypts else f"{self.location}/"
        options = ("--no-check-dest", "--transfers=8", *(_ONLY_APPEND if follow else ()))
        self._run_on_files(paths, "copy", *options, source, str(target), follow=follow)

    def read(self, path: str) -> bytes | None:
        """Return the content of a small file; None if it does not exist."""
        with make_scratch() as scratch:
            self.download([path], scratch)
            return (scratch / path).read_bytes() if (scratch / path).exists() else None

    def read_part(self, path: str, offset: int, count: int) -> bytes:
        """Return up to ``count`` bytes of a file that was listed, from an offset within it."""
        with self.select_file(path) as selection:
            content = self.run("cat", f"--offset={offset}", f"--count={count}", *selection)
        if count and not content:
            raise self.report_undelivered(path)
        return content

    @contextlib.contextmanager
    def select_file(self, path: str, *, decrypts: bool = True) -> t.Iterator[list[str]]:
        """Yield the arguments by which ``cat`` reads one file. If that is missing, it can succeed without output."""
        root = self.remote() if decrypts else f"{self.location}/"
        if self.settings.remote_type in _PAGED_TYPES:
            with _write_selection([path]) as selection:
                yield [root, selection, *self._choose_lookup(1)]
        else:
            yield [root + path]

    def report_undelivered(self, path: str) -> StorageError:
        """Return the error for a listed file of which rclone has read nothing. That says nothing about its content."""
        problem = f"the storage lists {path}, but does not deliver it"
        return StorageError(problem, where=self.location, hint="Check the storage, and try again", codes=[STORAGE])

    def upload(self, source: Path) -> None:
        """Store all files below ``source`` under the same paths. Links are followed."""
        limit = [f"--bwlimit={self.settings.bandwidth}"] if self.settings.bandwidth else []
        self.run("copy", "--copy-links", "--no-check-dest", "--no-traverse", *limit, str(source), self.remote())
        if self.settings.is_directory:
            self.sync([str(path.relative_to(source)) for path in source.rglob("*") if not path.is_dir()])

    def locate(self, path: str) -> Path:
        """Return the file that has a path of a repository which is a directory."""
        return Path(self.location, path + (ENCRYPTED_SUFFIX if self.settings.passphrase else ""))

    def sync(self, paths: t.Sequence[str]) -> None:
        """Bring files of a repository that is a directory onto its disk, with their names, which rclone does not do."""
        directories = {Path(self.location, parent) for path in paths for parent in Path(path).parents}
        try:
            for path in paths:
                atomic.sync_file(self.locate(path))
            for directory in sorted(directories, reverse=True):
                atomic.sync(directory)
            atomic.sync_parent(self.location)
        except OSError as error:
            problem = f"uploaded files could not be synced: {error.strerror}"
            raise StorageError(problem, where=self.location, hint="Check that disk or share", codes=[STORAGE]) from None

    def write(self, path: str, content: bytes) -> None:
        """Store a small file."""
        with make_scratch() as scratch:
            (scratch / path).parent.mkdir(parents=True, exist_ok=True)
            with blame_file(scratch):
                (scratch / path).write_bytes(content)
            self.upload(scratch)

    def delete(self, paths: t.Iterable[str]) -> None:
        """Delete exactly these files from the repository. Those that do not exist are ignored."""
        self._run_on_files(paths, "delete", self.remote())

    def _run_on_files(self, paths: t.Iterable[str], *arguments: str, follow: Follow | None = None) -> None:
        """Run a command that is limited to these files; do nothing if there is none."""
        paths = list(paths)
        if not paths:
            return
        lookup = self._choose_lookup(len(paths))
        with _write_selection(paths) as selection:
            try:
                self.run(*arguments, *lookup, selection, follow=follow)
            except StorageError:
                if follow or not lookup:
                    raise
                # One failed lookup stops all files, and S3 can answer a limited key with 403 for one that is missing.
                self.run(*arguments, selection)

    def _choose_lookup(self, count: int) -> list[str]:
        """Return the options by which rclone asks for so many files by name; none if it is to list their directory."""
        if self.settings.remote_type not in _PAGED_TYPES or count > _MOST_LOOKUPS:
            return []
        if self.settings.as_of:  # before 1.63, rclone finds an old version only in a listing
            return []
        # If the lookups fail, rclone 1.60 hangs for ever with more than two files for each checker.
        return ["--no-traverse", f"--checkers={max(8, (count + 1) // 2)}"]


@contextlib.contextmanager
def _write_selection(paths: t.Iterable[str]) -> t.Iterator[str]:
    """Yield the option that limits a command to these files."""
    with make_scratch() as scratch:
        with blame_file(scratch):
            (scratch / "files").write_text("".join(f"{path}\n" for path in paths), "utf-8")
        yield f"--files-from-raw={scratch / 'files'}"


@contextlib.contextmanager
def make_scratch() -> t.Iterator[Path]:
    """Yield a private temporary directory for small files, and delete it afterwards."""
    with tempfile.TemporaryDirectory(prefix="eventstore-repository-") as name:
        yield Path(name)
