#!/usr/bin/env python3
"""The shipped unit under this machine's systemd, which boots in a container with an empty root."""

import json
import os
import pathlib
import signal
import subprocess
import urllib.request

from tests.engine import engines
from tests.harness import PATIENCE, cleanup, connect, expect, folder, main, newest, wait_for
from tests.packaging import shipped

PROGRAMS = '/srv/wirebird'
CONFIGURATION = '''listen: "127.0.0.1:4222", http: "127.0.0.1:8222", dataplane { workers: 1 }
jetstream { store_dir: "/var/lib/wirebird" }, jetstream_engine: "/srv/nats-server"
log_file: "/srv/log/wirebird.log"'''


def remove_cgroup(group):
    wait_for('an empty cgroup', lambda: not any(
        each.read_text() for each in group.rglob('cgroup.procs')))
    for directory, _, _ in os.walk(group, topdown=False):
        os.rmdir(directory)


def own_cgroups(name):
    """systemd-nspawn divides the group in which it runs, also in systemd's older hierarchy."""
    own, groups = pathlib.Path('/proc/self/cgroup').read_text(), []
    for prefix, selection in ('0::/', ['cgroup2']), ('systemd:/', ['cgroup', '-O', 'name=systemd']):
        if mount := shipped.attempt('findmnt', '-nfo', 'TARGET', '-t', *selection).stdout.strip():
            groups.append(pathlib.Path(mount, own.partition(prefix)[2].partition('\n')[0], name))
            groups[-1].mkdir()
            cleanup.callback(remove_cgroup, groups[-1])
    return groups


def boot(edit=lambda unit: unit):
    """Returns the result of /jsz once the unit has stored a message, and the server's log."""
    shipped.require('systemd-nspawn', root=True)
    files = folder()
    groups = own_cgroups(files.name)
    unit = (shipped.ROOT / 'tools/packaging/wirebird.service.in').read_text()
    (files / 'wirebird.service').write_text(
        edit(unit).replace('@bindir@', PROGRAMS) + '[Service]\nReadWritePaths=/srv/log\n')
    (files / 'wirebird.conf').write_text(CONFIGURATION)
    (files / 'users.conf').write_text('u wirebird\n')
    (files / 'log').mkdir()
    (files / 'log').chmod(0o777)
    mounts = {files / 'wirebird.service': '/etc/systemd/system/wirebird.service',
              files / 'wirebird.conf': '/etc/wirebird/wirebird.conf',
              files / 'users.conf': '/etc/sysusers.d/wirebird.conf',
              shipped.build() / 'control': PROGRAMS, newest(): '/srv/nats-server'}
    # The build may use the C++ runtime of its compiler.
    linked = shipped.output('ldd', shipped.build() / 'control/wirebird')
    libraries = [word for word in linked.split()
                 if word.startswith('/') and not word.startswith(('/lib', '/usr'))]
    mounts |= {os.path.dirname(each): os.path.dirname(each) for each in libraries}
    machine = cleanup.enter_context(subprocess.Popen(
        ['systemd-nspawn', '--quiet', '--directory=/', '--volatile=yes', '--register=no',
         '--keep-unit', '--console=passive', f'--machine=wirebird-{os.getpid()}',
         f'--bind={files}/log:/srv/log',
         *(f'--bind-ro={outside}:{inside}' for outside, inside in mounts.items()), '--boot', '--',
         '--unit=wirebird.service', 'systemd.firstboot=off'],
        stdout=subprocess.DEVNULL,
        preexec_fn=lambda: [(each / 'cgroup.procs').write_text('0') for each in groups]))
    cleanup.callback(machine.send_signal, signal.SIGTERM)  # an orderly shutdown
    log = files / 'log/wirebird.log'
    wait_for('the service', lambda: machine.poll() is not None or (
        log.exists() and 'Server is ready' in log.read_text()), 2 * PATIENCE)
    client = connect(4222)
    engines.add_stream(client, 'S')
    engines.call(client, 'STREAM.PURGE.S')
    expect(engines.store_message(client, 'S'), 1)
    client.close()
    with urllib.request.urlopen('http://127.0.0.1:8222/jsz', timeout=PATIENCE) as response:
        return json.load(response)['wirebird']['durability'], log.read_text()


def test_the_unit_admits_the_barrier():
    durability, log = boot()
    expect([durability['mode'], durability['barrier']], ['group_commit', True])
    assert durability['syncs'] > 0 and 'Group commit' not in log, (durability, log)


def test_a_unit_that_forbids_seccomp_holds_without_the_barrier():
    durability, log = boot(lambda unit: unit.replace('@system-service seccomp', '@system-service'))
    expect([durability['mode'], durability['barrier']], ['group_commit', False])
    assert durability['syncs'] > 0 and 'no barrier' in log, (durability, log)


if __name__ == '__main__':
    main(globals())
