# SPDX-License-Identifier: GPL-3.0-or-later
# The functions that plugin_utils/windows/migration.py calls. They only read.

function EsHashPart($path, $start, $count) {
    EsOpen $path {
        $null = $file.Seek($start, 'Begin')
        $bytes = (New-Object IO.BinaryReader($file)).ReadBytes($count)
        'ES1:HASH:' + [Convert]::ToBase64String([Security.Cryptography.SHA256]::Create().ComputeHash($bytes))
    }
}

# Each line of the file is an HTTP request in Base64. It has a password, which must not be in the text of a script.
# A plain socket uses no proxy, and gives an error status as it is. The node closes it after its answer.
function EsAsk($path, $ip, $port, $milliseconds, $longest) {
    $rows = [IO.File]::ReadAllLines($path) | ForEach-Object {
        $link = [Net.Sockets.TcpClient]::new($ip, $port)
        try {
            $link.set_ReceiveTimeout($milliseconds)
            $bytes = [Convert]::FromBase64String($_)
            $link.GetStream().Write($bytes, 0, $bytes.Length)
            [Convert]::ToBase64String((New-Object IO.BinaryReader($link.GetStream())).ReadBytes($longest))
        }
        finally { $link.Close() }
    }
    'ES1:ANSWERS:' + ($rows -join '|')
}
