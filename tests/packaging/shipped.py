"""What the tests of the installation, the package and the image share."""

import atexit
import contextlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile

from tests import harness as server

ROOT = pathlib.Path(__file__).resolve().parents[2]


def build():
    return pathlib.Path(os.environ['WIREBIRD_BUILD']).resolve()


def temporary_folder():
    """One that every user can enter, and that is removed when the test program ends."""
    folder = pathlib.Path(tempfile.mkdtemp())
    folder.chmod(0o755)
    atexit.register(shutil.rmtree, folder)
    return folder


def require(*programs, root=False):
    for program in programs:
        if not shutil.which(program):
            raise server.Skipped(f'important: {program} is not installed')
    if root and not server.is_privileged():
        raise server.Skipped('important: this test needs root')


def attempt(*command, timeout=600, **how):
    """Runs a command, with standard error in its output."""
    return subprocess.run([str(word) for word in command], check=False, text=True, timeout=timeout,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, **how)


def output(*command, **how):
    done = attempt(*command, **how)
    assert done.returncode == 0, f'{command}: exit code {done.returncode}\n{done.stdout}'
    return done.stdout


def made_by(tool, *arguments):
    """The file that tools/package or tools/image makes of the build."""
    printed = output(ROOT / 'tools' / tool, '--build', build(), '--output', temporary_folder(),
                     *arguments)
    return pathlib.Path(printed.splitlines()[-1])


@contextlib.contextmanager
def running(*command, **how):
    with subprocess.Popen([str(word) for word in command], text=True, stdin=subprocess.DEVNULL,
                          **how) as process:
        try:
            yield process
        finally:
            process.kill()


def info_of(port, host='127.0.0.1'):
    """The INFO of the server at this address, or None if none answers."""
    try:
        with socket.create_connection((host, port), server.PATIENCE) as connection:
            line = connection.makefile('rb').readline()
    except OSError:
        return None
    return json.loads(line.removeprefix(b'INFO ')) if line else None


def is_wirebird(info):
    return info['go'].startswith('wirebird-')


def assert_sub_receives_from_pub(wirebird, *flags):
    """`wirebird` is the command that starts the program."""
    with running(*wirebird, 'sub', *flags, '--count', '1', 'greetings',
                 stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as subscriber:
        def has_arrived():
            output(*wirebird, 'pub', *flags, 'greetings', 'hello')
            return subscriber.poll() is not None
        server.wait_for('the message', has_arrived)
        assert subscriber.stdout.read() == 'greetings hello\n'


def commands_of(*wirebird):
    """The commands that the server's --help names."""
    listed = output(*wirebird, '--help').partition('Commands, each with --help:\n')[2]
    names = [line.split()[0] for line in listed.partition('\n\n')[0].splitlines()]
    assert {'pub', 'bench'} <= set(names), names
    return names
