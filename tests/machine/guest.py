"""A small QEMU guest with virtio NICs and a shell on its serial console. It needs no KVM."""

import os
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile

from tests import harness as server

ROOT = pathlib.Path(__file__).resolve().parents[2]

SLOW = 600.0
MODULES = ('virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci failover '
           'net_failover virtio_net irqbypass vfio_virqfd vfio vfio_iommu_type1 vfio-pci-core '
           'vfio-pci uio uio_pci_generic tls bonding').split()
INIT = f'''#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
for module in {' '.join(MODULES)}; do [ ! -e /$module.ko ] || insmod /$module.ko; done
stty -echo
echo The guest is ready
while read -r line; do eval "$line"; echo "@done $?"; done
'''
KERNEL_OPTIONS = ('console=ttyS0 quiet panic=-1 intel_iommu=on rdinit=/init no_timer_check '
                  'tsc=reliable mitigations=off init_on_alloc=0 cryptomgr.notests')


def output_of(*command, **how):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, **how).stdout


def add_server(root, binary):
    """The server with its libraries, and only the DPDK drivers that it needs here."""
    subprocess.run(['strip', '-o', root / 'bin/wirebird', binary], check=True)
    folder, = pathlib.Path('/usr/lib/x86_64-linux-gnu/dpdk').glob('pmds-*')
    inside = root / folder.relative_to('/')
    inside.mkdir(parents=True)
    drivers = []
    for name in ('bus_pci', 'bus_vdev', 'mempool_ring', 'net_virtio'):
        real, = folder.glob(f'librte_{name}.so.*.*')
        drivers.append('/lib/x86_64-linux-gnu/' + real.stem)
        (inside / real.name).symlink_to(drivers[-1])
    # The dynamic linker may otherwise prefer the C++ runtime in another compiler's directory.
    listed = output_of('env', 'LD_LIBRARY_PATH=/lib/x86_64-linux-gnu', 'ldd', binary, *drivers)
    needed = re.findall(r'/lib[^ :\n]*', listed.decode())
    for library in {*needed, *drivers}:
        copy = root / library.lstrip('/')
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(library, copy)


def make_image(folder, kernel, binary):
    root = folder / 'root'
    for name in ('bin', 'dev', 'proc', 'sys', 'tmp', 'run', 'var/run'):
        (root / name).mkdir(parents=True)
    shutil.copy('/usr/bin/busybox', root / 'bin')
    (root / 'init').write_text(INIT)
    (root / 'init').chmod(0o755)
    for module in kernel.rglob('*.ko'):
        if module.stem in MODULES:
            shutil.copy(module, root)
    if binary:
        add_server(root, binary)
    (folder / 'image').write_bytes(
        output_of('sh', '-c', 'find . | cpio --quiet -o -H newc', cwd=root))


class Guest:
    """`wires`: QEMU's -netdev of each NIC. NIC number N is `nicN`, at address_of(N)."""

    def __init__(self, cleanup, number, wires, binary=None, has_iommu=False):
        server.started.append(self)
        self.log = ''
        folder = pathlib.Path(cleanup.enter_context(tempfile.TemporaryDirectory()))
        kernel = pathlib.Path(output_of(ROOT / 'tools/lib/guest_kernel').decode().strip())
        make_image(folder, kernel, binary)
        self.monitor = str(folder / 'monitor')
        command = ['qemu-system-x86_64', '-machine', 'q35', '-accel', 'tcg', '-m', '1024',
                   '-cpu', 'max,la57=off', '-nodefaults', '-display', 'none', '-no-reboot',
                   '-serial', 'stdio', '-monitor', f'unix:{self.monitor},server=on,wait=off',
                   '-kernel', next(kernel.glob('boot/vmlinuz-*')), '-initrd', folder / 'image',
                   '-append', KERNEL_OPTIONS]
        if has_iommu:
            command += ['-device', 'intel-iommu,intremap=off,aw-bits=48']
        for index, wire in enumerate(wires):
            # LACP aggregates only links that name a speed.
            command += ['-netdev', f'{wire},id=wire{index}', '-device',
                        f'virtio-net-pci,id=nic{index},netdev=wire{index},addr={4 + index},romfile='
                        f',mac=52:54:00:00:{number:02x}:{index + 1:02x},speed=1000,duplex=full'
                        f',disable-legacy=on,iommu_platform={"on" if has_iommu else "off"}']
        self.child = cleanup.enter_context(subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        cleanup.callback(self.child.kill)
        os.set_blocking(self.child.stdout.fileno(), False)

    @staticmethod
    def address_of(index):
        return f'0000:00:{4 + index:02x}.0'

    def read_log(self):
        self.log += (self.child.stdout.read() or b'').decode(errors='replace').replace('\r', '')
        assert self.child.poll() is None, 'QEMU has ended'
        return self.log

    def wait_for(self, pattern, since=0):
        """Waits for a match in the console's output behind offset `since`, and returns it."""
        return server.wait_for(pattern, lambda: re.search(pattern, self.read_log()[since:]), SLOW)

    def run(self, line, exit_code=0):
        """Runs one line in the shell, and returns what the console has shown meanwhile."""
        self.wait_for('The guest is ready')
        since = len(self.read_log())
        self.child.stdin.write(line.encode() + b'\n')
        self.child.stdin.flush()
        assert int(self.wait_for(r'@done (\d+)\n', since)[1]) == exit_code, line
        return self.log[since:]

    def set_link(self, index, is_up):
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.settimeout(SLOW)
            monitor.connect(self.monitor)
            monitor.sendall(f'set_link nic{index} {"on" if is_up else "off"}\n'.encode())
            answer = b''
            while answer.count(b'(qemu) ') < 2:
                piece = monitor.recv(4096)
                assert piece, answer
                answer += piece
