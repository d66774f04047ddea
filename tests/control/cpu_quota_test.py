#!/usr/bin/env python3
"""The default of `idle` under a CPU quota. The server reads control groups that the test has
written, so both versions are covered on any host, and nothing is throttled."""

import os
import re
import subprocess

from tests.harness import PATIENCE, WIREBIRD, Server, Skipped, expect, folder, is_privileged, main

NOTICE = 'so idle defaults to sleep'
PERIOD = 100_000
# The line of /proc/self/cgroup and the end of the line of /proc/self/mountinfo, by version.
HIERARCHIES = {1: ('1:cpu,cpuacct', 'cgroup cgroup rw,cpu,cpuacct'),
               2: ('0:', 'cgroup2 cgroup2 rw')}
NIC = ['--ip', '192.0.2.1/24', '--nic']


class Container:
    """`program` runs the server in the group /pod/server, with `cpus` CPUs in its affinity."""

    def __init__(self, version=2, cpus=2):
        if not is_privileged():
            raise Skipped('important: only root can mount over /proc in a private namespace')
        allowed = sorted(os.sched_getaffinity(0))[:cpus]
        if len(allowed) < cpus:
            raise Skipped(f'important: the test needs {cpus} CPUs')
        self.version, self.root = version, folder()
        (self.root / 'pod/server').mkdir(parents=True)
        hierarchy, mount = HIERARCHIES[version]
        (self.root / 'cgroup').write_text(f'{hierarchy}:/pod/server\n')
        (self.root / 'mountinfo').write_text(f'30 23 0:26 / {self.root} rw - {mount}\n')
        mounts = ''.join(f'mount --bind "{self.root}/{name}" /proc/$$/{name} && '
                         for name in ('cgroup', 'mountinfo'))
        self.program = self.root / 'wirebird-in-container'
        self.program.write_text(
            f"""#!/bin/sh\nexec taskset -c {','.join(map(str, allowed))} unshare --mount """
            f"""sh -c '{mounts}exec "$0" "$@"' "{WIREBIRD}" "$@"\n""")
        self.program.chmod(0o700)

    def limit(self, processors, group='pod/server'):
        """None removes the quota."""
        quota, files = processors and int(processors * PERIOD), self.root / group
        if self.version == 2:
            (files / 'cpu.max').write_text(f'{quota or "max"} {PERIOD}\n')
        else:
            (files / 'cpu.cfs_quota_us').write_text(f'{quota or -1}\n')
            (files / 'cpu.cfs_period_us').write_text(f'{PERIOD}\n')
        return self

    def idle(self, *flags):
        printed = subprocess.check_output([self.program, *flags, '--effective'], text=True,
                                          timeout=PATIENCE)
        return re.search(r'idle: "(\w+)"', printed)[1]


def test_the_default_follows_quota_workers_and_affinity():
    written = folder() / 'conf'
    written.write_text('dataplane { idle: adaptive }')
    for quota, cpus, flags, idle in (
            (None, 2, [], 'adaptive'), (0.5, 2, [], 'sleep'), (1, 2, [], 'sleep'),
            (0.5, 1, [], 'sleep'), (1.5, 2, [], 'adaptive'), (2, 2, [], 'adaptive'),
            (1.5, 2, ['--workers', '2'], 'sleep'), (0.5, 2, [*NIC, 'tap:a'], 'sleep'),
            # A pod with exclusive cores has a quota of as many CPUs.
            (1, 1, [], 'adaptive'), (2, 2, ['--workers', '4'], 'adaptive'),
            (0.5, 2, ['--idle', 'spin'], 'spin'), (0.5, 2, ['-c', written], 'adaptive'),
            (0.5, 2, [*NIC, 'pci:0000:01:00.0'], 'spin'),
            (0.5, 2, [*NIC, 'pci:0000:01:00.0,interrupts'], 'adaptive')):
        row = quota, cpus, flags
        expect((row, Container(cpus=cpus).limit(quota).idle(*flags)), (row, idle))


def test_a_quota_counts_in_both_versions_and_on_a_parent_group():
    for version in HIERARCHIES:
        container = Container(version)
        expect(container.limit(0.5).idle(), 'sleep')
        expect(container.limit(None).limit(4, 'pod').idle(), 'adaptive')
        expect(container.limit(0.5, 'pod').idle(), 'sleep')


def test_the_log_says_so_once_and_a_reload_keeps_the_default_of_the_start():
    for before, after, idle in (0.5, None, 'sleep'), (None, 0.5, 'adaptive'):
        container = Container().limit(before)
        # One worker is pinned, so the main thread's affinity is narrower after the start.
        server = Server(container.program, config='', workers=1)
        assert server.reload('ping_max: 3')
        container.limit(after)
        assert server.reload('ping_max: 4')
        assert server.reload(f'dataplane {{ idle: {idle} }}')
        assert not server.reload('dataplane { idle: spin }')
        assert server.has_logged(f'(--idle {idle})')
        expect(server.log.count(NOTICE), int(idle == 'sleep'))


def test_a_written_sleep_gets_no_notice_and_may_be_removed():
    server = Server(Container().limit(0.5).program, config='dataplane { idle: sleep }')
    assert server.reload('')
    assert not server.has_logged(NOTICE)


if __name__ == '__main__':
    main(globals())
