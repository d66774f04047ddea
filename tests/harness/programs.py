"""The programs under test and the releases of nats-server. Meson names them in the environment."""

import atexit
import functools
import os
import pathlib
import shutil
import tempfile

from .runner import Skipped
from .waits import Failure

ROOT = pathlib.Path(__file__).resolve().parents[2]
WIREBIRD = os.environ.get('WIREBIRD_BINARY', str(ROOT / 'build/release/control/wirebird'))
PEERS = pathlib.Path(os.environ.get('WIREBIRD_PEERS', ROOT / 'build/peers'))
OLDEST = os.environ.get('WIREBIRD_ORACLE', '/usr/sbin/nats-server')


def reachable(program):
    """The storage engine runs without capabilities, so even as root it cannot start from another
    user's private home directory. Returns the path of a copy in that case."""
    if os.geteuid() != 0 or all(each.st_uid == 0 or each.st_mode & 0o001
                                for each in map(os.stat, program.resolve().parents)):
        return str(program)
    directory = tempfile.mkdtemp(prefix='wirebird-')
    atexit.register(shutil.rmtree, directory)
    os.chmod(directory, 0o755)
    return shutil.copy(program, directory)


NEWER = [reachable(path) for version in ('2.10.27', '2.15.1')
         if os.access(path := PEERS / f'nats-server-{version}', os.X_OK)]


def oldest():
    if not os.access(OLDEST, os.X_OK):
        raise Skipped('important: nats-server 2.9 is missing; run tools/setup peers')
    return OLDEST


def newest():
    if not NEWER or not NEWER[-1].endswith('2.15.1'):
        raise Skipped('important: nats-server 2.15.1 is missing; run tools/setup peers')
    return NEWER[-1]


def require_node(browser=False):
    """Skips a test that needs the JavaScript client, and perhaps Chromium, if one is missing."""
    if not shutil.which('node') or not (ROOT / 'tests/system/node/node_modules/@nats-io').exists():
        raise Skipped('important: the JavaScript client is missing; tools/test downloads it')
    if browser and not shutil.which('chromium'):
        raise Skipped('important: Chromium is not installed')


def on_both(test):
    """Runs test(binary) against nats-server, which shows that it expects the right thing, and
    against Wirebird."""
    @functools.wraps(test)
    def run():
        for binary in newest(), WIREBIRD:
            try:
                test(binary)
            except Skipped:
                raise
            except Exception as error:
                raise Failure(f'with {binary}') from error
    return run
