"""Runs the commands without the NATS_ variables and the contexts of the user."""

import os
import subprocess

from tests import harness as server
from tests.harness import nodes
from tests.tls import lab

DONE, FAILED, USAGE, NO_RESPONDERS, TIMEOUT = range(5)


def start(*words, env=None, **how):
    """The command is stopped at the end of the test."""
    clean = {name: value for name, value in os.environ.items()
             if not name.startswith(('NATS_', 'XDG_'))} | {'HOME': str(lab.path_of('empty'))}
    pipes = {'stdin': subprocess.DEVNULL, 'stdout': subprocess.PIPE, 'stderr': subprocess.PIPE}
    child = nodes.cleanup.enter_context(subprocess.Popen(
        [os.path.abspath(nodes.BINARY), *map(str, words)], text=True, env=clean | (env or {}),
        **pipes | how))
    nodes.cleanup.callback(child.close)
    return child


def finish(child, code=DONE):
    """Returns the output and the error output."""
    out, error = child.communicate(timeout=server.PATIENCE)
    assert child.returncode == code, (child.args, child.returncode, out, error)
    return out, error


def run(*words, code=DONE, **how):
    """Returns the output, or the error output of a command that is expected to fail."""
    out, error = finish(start(*words, **how), code)
    return out if code == DONE else error


def file_with(name, content):
    path = lab.path_of(name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return str(path)


def single(text='', binary=nodes.BINARY):
    return nodes.Node(binary, 'single', text, cluster=None)


def url_of(node):
    return f'127.0.0.1:{node.port}'
