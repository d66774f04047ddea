#!/usr/bin/env python3
"""AF_XDP for a user other than root, with no more than the documented capabilities."""

import contextlib
import os
import socket
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.control.start_test import copy_of_programs

OURS = '10.222.0.2'
CAPABILITIES = ['net_admin', 'net_raw', 'bpf', 'ipc_lock']


def shell(script):
    subprocess.run(['sh', '-ec', script], check=True, stdout=subprocess.DEVNULL)


class Unprivileged(server.Server):
    """wirebird as `daemon` in a network namespace of its own, at the far end of a veth pair."""

    def __init__(self, command, is_shared):
        script = f"""ip link add wire type veth peer name far netns {os.getpid()}
                     ip link set lo up; ip link set wire up
                     {f'ip address add {OURS}/24 dev wire' if is_shared else ''}
                     exec "$@" --nic af_xdp:wire --ip {OURS}/24 --no-huge --workers 1 -m 8222"""
        super().__init__('unshare', '-n', 'sh', '-ec', script, 'sh', *command, wait=None,
                         listen=False)


@contextlib.contextmanager
def started(capabilities, is_shared=False):
    with tempfile.TemporaryDirectory() as folder:
        granted = ','.join(['-all', *('+' + name for name in capabilities)])
        one = Unprivileged(['prlimit', '--memlock=1048576', 'setpriv', '--reuid=daemon',
                            '--regid=daemon', '--clear-groups', '--inh-caps=' + granted,
                            '--ambient-caps=' + granted, copy_of_programs(folder)], is_shared)
        try:
            yield one
        finally:
            one.close()
            # The kernel removes a namespace's devices some time after its last process has ended.
            subprocess.run(['ip', 'link', 'delete', 'far'], capture_output=True, check=False)


def test_documented_capabilities_are_enough():
    for is_shared in False, True:
        with started(CAPABILITIES, is_shared) as one:
            server.wait_for('the server to be ready', one.is_ready)
            assert 'through wire: AF_XDP' in one.log, one.log
            shell('ethtool -K far tx off; ip address add 10.222.0.1/24 dev far; ip link set far up')
            client = server.connect((OURS, 4222))
            assert b'MSG a 1 2\r\nhi' in client.command('SUB a 1\r\nPUB a 2\r\nhi\r\n')
            client.close()
            with socket.create_connection((OURS, 8222), server.PATIENCE) as page:
                page.sendall(b'GET /healthz HTTP/1.0\r\n\r\n')
                assert b' 200 ' in page.makefile('rb').readline()
            assert one.stop() == 0, one.log


def test_each_missing_capability_is_named_with_its_remedy():
    for missing in CAPABILITIES:
        with started([name for name in CAPABILITIES if name != missing]) as one:
            assert one.child.wait(server.PATIENCE) != 0
            wanted = (['grant CAP_IPC_LOCK', '1024 KiB', 'LimitMEMLOCK'] if missing == 'ipc_lock'
                      else [f'it takes CAP_{missing.upper()};', 'AmbientCapabilities'])
            assert all(text in one.read_log() for text in wanted), one.log


if __name__ == '__main__':
    if not server.is_privileged():
        print('important: only root can grant capabilities')
        sys.exit(77)
    sys.exit(server.run(globals(), sys.argv[1:]))
