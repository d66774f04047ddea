"""File systems in memory that lose power, stall or fail. Their tests start with main()."""

import contextlib
import os
import select
import shutil
import subprocess
import sys

from tests.engine import engines
from tests.harness import Skipped, cleanup, folder, is_privileged, wait_for

# A process of its own cuts sooner after the event than a thread of the test would.
CUTTER = '''
import ctypes, fcntl, os, select, struct, sys
aim, *disks = sys.argv[1:]
SHUTDOWN, WITHOUT_JOURNAL, IN_MOVED_TO, IN_DELETE = 0x8004587D, 2, 0x80, 0x200
roots = [os.open(each, os.O_RDONLY) for each in disks]
neighbours = [os.open(each + '/neighbour', os.O_CREAT | os.O_WRONLY) for each in disks]
if not sys.stdin.readline():
    sys.exit()
if aim not in ('', 'now'):
    libc = ctypes.CDLL(None)
    events = libc.inotify_init()
    libc.inotify_add_watch(events, aim.encode(), IN_MOVED_TO | IN_DELETE)
    while events in select.select([events, 0], [], [])[0]:
        if b'.blk\\0' in os.read(events, 65536):
            break
for each in neighbours if aim else ():
    os.fchmod(each, 0o600)
    os.fsync(each)
os.write(1, b'!')
for each in roots:
    fcntl.ioctl(each, SHUTDOWN, struct.pack('I', WITHOUT_JOURNAL))
'''
# This process thaws the file system even if the test is killed.
FREEZER = '''
import fcntl, os, sys
FREEZE, THAW = 0xC0045877, 0xC0045878
root = os.open(sys.argv[1], os.O_RDONLY)
fcntl.ioctl(root, FREEZE, 0)
print(flush=True)
sys.stdin.read()
fcntl.ioctl(root, THAW, 0)
'''
MKFS_OPTIONS = {'ext4': ['-m0', '-E', 'lazy_itable_init=0,lazy_journal_init=0'], 'xfs': []}


def run(*words):
    return subprocess.run([str(each) for each in words], check=True, text=True,
                          stdout=subprocess.PIPE).stdout.strip()


class Disk:
    """A file system at `path`. Its image is in memory, or in the Disk `within`."""

    def __init__(self, kind='ext4', size='2G', within=None, options=()):
        if not is_privileged() or not shutil.which('mkfs.' + kind):
            raise Skipped(f'important: a disk needs root and mkfs.{kind}')
        if within:
            self.image = within.path / 'image'
        else:
            memory = os.memfd_create('disk')
            cleanup.callback(os.close, memory)
            self.image = f'/proc/{os.getpid()}/fd/{memory}'
        self.path = folder()
        self.store = self.path / 'store'
        run('truncate', '-s', size, self.image)
        run('mkfs.' + kind, '-q', *MKFS_OPTIONS[kind], *options, self.image)
        self.mount()
        cleanup.callback(subprocess.run, ['umount', '-l', self.path], check=False)

    def mount(self):
        device = run('losetup', '--find', '--show', self.image)
        try:
            run('mount', device, self.path)
        finally:
            run('losetup', '--detach', device)  # takes effect at the unmount

    def sync(self):
        run('sync', '-f', self.path)

    def restore_power(self):
        """No process may use the disk any more."""
        wait_for('the unmount', lambda: subprocess.run(
            ['umount', self.path], check=False, stderr=subprocess.DEVNULL).returncode == 0)
        self.mount()

    def blocks_of(self, stream):
        return self.store / 'jetstream/$G/streams' / stream / 'msgs'


class UnreliableDisk(Disk):
    """Its device can stall, and fails once it holds `room`. The page cache goes on working."""

    def __init__(self, room='1G'):
        self.device = Disk(size=room, options=['-O', '^has_journal'])
        super().__init__(size='800M', within=self.device, options=['-J', 'size=16'])

    @contextlib.contextmanager
    def stalled(self):
        self.sync()
        with subprocess.Popen([sys.executable, '-Sc', FREEZER, self.device.path],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              start_new_session=True) as freezer:
            assert freezer.stdout.readline()
            yield


class PowerCut:
    """Cuts the power of the disks after trigger(). `aim`: the directory in which a block has to be
    removed or replaced first, or 'now' if that has happened."""

    def __init__(self, disks, aim=''):
        self.cutter = cleanup.enter_context(subprocess.Popen(
            [sys.executable, '-Sc', CUTTER, aim, *(each.path for each in disks)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))

    def trigger(self):
        os.write(self.cutter.stdin.fileno(), b'\n')

    def has_begun(self):
        """What has arrived before this is false was sent while the power was on."""
        return bool(select.select([self.cutter.stdout], [], [], 0)[0])

    def wait(self):
        assert self.cutter.wait() == 0


def main(tests):
    """Other tests must not see these mounts."""
    if is_privileged() and not os.environ.get('WIREBIRD_TEST_MOUNTS'):
        os.environ['WIREBIRD_TEST_MOUNTS'] = 'own'
        os.execvp('unshare', ['unshare', '--mount', sys.executable, *sys.orig_argv[1:]])
    engines.main(tests)
