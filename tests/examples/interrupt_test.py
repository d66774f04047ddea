#!/usr/bin/env python3
"""Ctrl-C in the middle of a walk-through leaves no process and no file. Argument: the runner."""

import os
import pathlib
import signal
import subprocess
import sys


def descendants(process):
    children = pathlib.Path(f'/proc/{process}/task/{process}/children').read_text().split()
    return [each for child in children for each in (child, *descendants(child))]


def main(runner):
    with subprocess.Popen([sys.executable, runner, 'swarm', '--sockets', '--stay'], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          start_new_session=True) as story:
        next(line for line in story.stdout if line.startswith('client:'))
        started = descendants(story.pid)
        assert len(started) >= 4, started  # the story, dnsmasq, a node and its control
        os.killpg(story.pid, signal.SIGINT)
        assert story.wait(60) == 128 + signal.SIGINT, story.returncode
    paths = ['/run/lab', '/run/netns/node1', *(f'/proc/{each}' for each in started)]
    assert not any(map(os.path.exists, paths)), paths


if __name__ == '__main__':
    if os.geteuid() != 0:
        print('important: the examples need root')
        sys.exit(77)  # skipped
    main(sys.argv[1])
