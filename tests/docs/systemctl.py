"""A stand-in for systemctl, for a test that has its own /etc, /run and /var/lib.

It reads units and their drop-in files, and runs their own commands with their user, groups, stop
signal and readiness protocol. Of the sandbox, it applies only the read-only /var/lib."""

import collections
import contextlib
import os
import pathlib
import select
import shlex
import signal
import socket
import subprocess
import sys

UNITS = pathlib.Path('/run/units')  # what packages have installed
LOCAL = pathlib.Path('/etc/systemd/system')
WANTED = LOCAL / 'multi-user.target.wants'
PATIENCE = 100


def settings_of(unit):
    """Returns the list of values of each key. An empty value clears the list."""
    settings = collections.defaultdict(list)
    for file in UNITS / unit, *sorted((LOCAL / f'{unit}.d').glob('*.conf')):
        for line in file.read_text().splitlines():
            key, is_setting, value = line.partition('=')
            if is_setting and not key.startswith('#'):
                settings[key] = [*settings[key], value] if value else []
    return settings


def pid_file(unit):
    return pathlib.Path(f'/run/{unit}.pid')


def is_masked(unit):
    return (LOCAL / unit).is_symlink()


def confined(settings):
    """The words in front of the unit's command."""
    mounts = ''
    if settings['ProtectSystem'] == ['strict']:
        mounts = 'mount -o remount,bind,ro /var/lib; ' + ''.join(
            f'mount --bind {path} {path}; mount -o remount,bind,rw {path}; '
            for path in ' '.join(settings['ReadWritePaths']).split())
    groups = ','.join([settings['Group'][-1], *settings['SupplementaryGroups']])
    return ['unshare', '-m', 'sh', '-ec', mounts + 'exec "$@"', 'sh', 'setpriv', '--reuid',
            settings['User'][-1], '--regid', settings['Group'][-1], '--groups', groups]


def start(unit):
    settings = settings_of(unit)
    for other in settings['Conflicts']:
        stop(other)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notices, \
            open(os.environ['JOURNAL'], 'a', encoding='utf-8') as journal:
        notices.bind(f'\0{unit}')
        process = subprocess.Popen(
            [*confined(settings), *shlex.split(settings['ExecStart'][0])], cwd='/',
            stdout=journal, stderr=journal,
            env={'PATH': '/usr/sbin:/usr/bin', 'NOTIFY_SOCKET': f'@{unit}'})
        pid_file(unit).write_text(str(process.pid))
        ended = os.pidfd_open(process.pid)
        while settings['Type'] == ['notify']:
            if select.select([notices, ended], [], [], PATIENCE)[0] != [notices]:
                sys.exit(f'{unit} has not become ready')
            if b'READY=1' in notices.recv(4096):
                break


def stop(unit):
    if not pid_file(unit).exists():
        return
    settings, pid = settings_of(unit), pid_file(unit).read_text()
    ended = os.pidfd_open(int(pid))
    for command in settings['ExecStop']:
        subprocess.run(shlex.split(command.replace('$MAINPID', pid)), check=True)
    with contextlib.suppress(ProcessLookupError):  # ExecStop may have ended it
        signal.pidfd_send_signal(ended, signal.Signals[['SIGTERM', *settings['KillSignal']][-1]])
    if not select.select([ended], [], [], PATIENCE)[0]:
        sys.exit(f'{unit} has not stopped')
    pid_file(unit).unlink()


def main(*words):
    unit = words[-1] + '.service'
    match words:
        case ('daemon-reload',):
            pass
        case ('mask', _):
            (LOCAL / unit).symlink_to(os.devnull)
        case ('unmask', _):
            (LOCAL / unit).unlink(missing_ok=True)
        case ('enable', '--now', _) if not is_masked(unit):
            (WANTED / unit).touch()
            start(unit)
        case ('disable', '--now', _):
            (WANTED / unit).unlink()
            stop(unit)
        case ('stop', _):
            stop(unit)
        case ('start' | 'restart', _) if not is_masked(unit):
            if words[0] == 'restart':
                stop(unit)
            if not pid_file(unit).exists():
                start(unit)
        case _:
            sys.exit(f'systemctl refuses {words}')


if __name__ == '__main__':
    main(*sys.argv[1:])
