"""What /proc says about a process, which may end at any time."""

import pathlib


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


def arguments_of(pid):
    try:
        return pathlib.Path(f'/proc/{pid}/cmdline').read_text().split('\0')
    except OSError:
        return []
