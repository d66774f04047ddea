#!/usr/bin/env -S PYTHONPATH=. python3
"""The appliance with a storage engine in QEMU: a stream outlasts a power cut and a new image.

Usage: tools/appliance --engine newest --output FILE
       WIREBIRD_IMAGE=FILE tests/machine/appliance_engine.py
"""

import os
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.machine.appliance import OUTSIDE, SLOW, STATIC, Appliance, cleanup

CONFIGURATION = '''http_port: 8222
dataplane { idle: adaptive }
jetstream { store_dir: "/var/lib/wirebird", sync_interval: always }
'''


def boot(name, disk):
    machine = Appliance(
        name, STATIC, '', f'wirebird.ip={STATIC}/24',
        f'-device virtio-blk-pci,drive=disk,bootindex=0 -drive id=store,file={disk},format=raw,'
        'if=none -device virtio-blk-pci,drive=store '
        '-device virtio-net-pci,netdev=lan,mac=02:00:00:00:00:02,romfile=', CONFIGURATION)
    machine.wait_until_ready()
    client = server.connect((STATIC, 4222))
    client.command('SUB reply 1\r\n')
    return machine, client


def test_a_stream_outlasts_a_power_cut_and_a_new_image():
    if os.geteuid() != 0:
        raise server.Skipped('important: the bridge and its TAP devices need root')
    disk = cleanup.enter_context(tempfile.TemporaryDirectory()) + '/store'
    subprocess.run(['sh', '-ec', f'/usr/sbin/mkfs.ext4 -q -L wirebird-store {disk} 256M; '
                    'ip link add lan type bridge; ip link set lan up; '
                    f'ip address add {OUTSIDE}/24 dev lan'], check=True)
    machine, client = boot('first', disk)
    client.send('PUB $JS.API.STREAM.CREATE.S reply 12\r\n{"name":"S"}\r\n')
    client.read_through(b'"did_create":true')
    client.send('PUB S reply 1\r\nx\r\n')
    client.read_through(b'"seq":1')
    machine.qemu.kill()
    machine.qemu.wait(SLOW)
    machine, _ = boot('second', disk)
    assert machine.page('/jsz')['messages'] == 1


if __name__ == '__main__':
    with cleanup:
        sys.exit(server.run(globals(), sys.argv[1:]))
