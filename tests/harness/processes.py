"""What /proc says about a process, which may end at any time."""

import contextlib
import os
import pathlib
import signal


def children_of(pid):
    try:
        text = pathlib.Path(f'/proc/{pid}/task/{pid}/children').read_text()
    except OSError:
        return []
    return [int(word) for word in text.split()]


def status_of(pid):
    """The lines of /proc/PID/status; none if the process has ended."""
    try:
        lines = pathlib.Path(f'/proc/{pid}/status').read_text().splitlines()
    except OSError:
        return {}
    status = {name: value.split() for name, _, value in (each.partition(':') for each in lines)}
    return {} if status['State'][0] == 'Z' and status['Threads'] == ['1'] else status


def resume_if_paused(pid):
    """Sends SIGCONT only to a process that a signal has stopped, or is about to stop.

    The leak check of an exiting process suspends each thread with ptrace. SIGCONT discards the
    signal that ptrace sends for this purpose, and the check then waits for ever."""
    with contextlib.suppress(OSError):
        pending = int(status_of(pid).get('ShdPnd', ['0'])[0], 16)
        if pending & 1 << signal.SIGSTOP - 1 or any(
                status_of(task).get('State', ' ')[0] == 'T'
                for task in os.listdir(f'/proc/{pid}/task')):
            os.kill(pid, signal.SIGCONT)


def arguments_of(pid):
    try:
        return pathlib.Path(f'/proc/{pid}/cmdline').read_text().split('\0')
    except OSError:
        return []


def name_of(pid):
    """The kernel cuts the name to 15 characters. It still has the name of a zombie."""
    try:
        return pathlib.Path(f'/proc/{pid}/comm').read_text(errors='replace').rstrip('\n')
    except OSError:
        return ''


def program_of(pid):
    """The file name of the executable, also if the process was started through a link."""
    try:
        return os.path.basename(os.readlink(f'/proc/{pid}/exe')).removesuffix(' (deleted)')
    except OSError:
        return ''


def descendants_of(pid):
    """Parents come before their children."""
    found = children_of(pid)
    for each in found:
        found.extend(children_of(each))
    return found


def files_appended_by(pid):
    """The paths in /proc of the descriptors that the process has opened for appending."""
    found = []
    with contextlib.suppress(OSError):
        for entry in list(os.scandir(f'/proc/{pid}/fd')):
            with contextlib.suppress(OSError):
                if os.readlink(entry.path).startswith('/'):
                    info = pathlib.Path(f'/proc/{pid}/fdinfo/{entry.name}').read_text()
                    if int(info.split('flags:')[1].split()[0], 8) & os.O_APPEND:
                        found.append(entry.path)
    return found
