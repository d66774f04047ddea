"""The programs under test and the releases of nats-server. Meson names them in the environment."""

import functools
import os
import pathlib

from .runner import Skipped
from .waits import Failure

ROOT = pathlib.Path(__file__).resolve().parents[2]
WIREBIRD = os.environ.get('WIREBIRD_BINARY', str(ROOT / 'build/test/control/wirebird'))
PEERS = pathlib.Path(os.environ.get('WIREBIRD_PEERS', ROOT / 'build/peers'))
OLDEST = os.environ.get('WIREBIRD_ORACLE', '/usr/sbin/nats-server')
NEWER = [str(path) for version in ('2.10.27', '2.15.1')
         if os.access(path := PEERS / f'nats-server-{version}', os.X_OK)]


def newest():
    if not NEWER or not NEWER[-1].endswith('2.15.1'):
        raise Skipped('important: nats-server 2.15.1 is missing; run tools/setup peers')
    return NEWER[-1]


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
