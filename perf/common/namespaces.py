# mypy: allow-untyped-calls
"""Network namespaces and virtual devices, which vanish at the end of a processes.scope()."""

import contextlib
import ctypes
import os
import socket
from collections.abc import Iterator

from common import processes
from common.processes import LIBC, Failure
from tests import harness
from tests.nics.bench import prepare_wire

CLONE_NEWNET = 0x40000000
CURRENT = '/proc/thread-self/ns/net'
NO_OFFLOADS = 'rx off tx off sg off tso off gso off gro off'


def require(status: int) -> None:
    if status != 0:
        raise Failure(f'network namespaces need root: {os.strerror(ctypes.get_errno())}')


def create_wire(flags: str = '') -> None:
    """Creates the TAP device of tests/nics. The next scope may need it with other flags."""
    if 'wire' not in dict(socket.if_nameindex()).values():
        prepare_wire(1500, flags)
        harness.cleanup.callback(processes.run, 'ip', 'link', 'del', 'wire')


class Namespace:
    def __init__(self) -> None:
        with open(CURRENT, 'rb') as previous:
            require(LIBC.unshare(CLONE_NEWNET))
            self.descriptor = os.open(CURRENT, os.O_RDONLY)
            require(LIBC.setns(previous.fileno(), CLONE_NEWNET))
        harness.cleanup.callback(os.close, self.descriptor)
        self.run('ip link set lo up')

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """The sockets and processes that the block creates stay in this namespace."""
        with open(CURRENT, 'rb') as previous:
            require(LIBC.setns(self.descriptor, CLONE_NEWNET))
            try:
                yield
            finally:
                require(LIBC.setns(previous.fileno(), CLONE_NEWNET))

    def run(self, *commands: str) -> str:
        with self.entered():
            return ''.join(processes.run(*command.split()) for command in commands)

    def connect(self, device: str, other: 'Namespace', peer: str, offloads: bool = False) -> None:
        """Creates a veth pair."""
        self.run(f'ip link add name {device} type veth peer name {peer} '
                 f'netns /proc/{os.getpid()}/fd/{other.descriptor}')
        for side, name in (self, device), (other, peer):
            side.run(f'ip link set {name} up')
            if not offloads:
                side.run(f'ethtool -K {name} {NO_OFFLOADS}')
