"""The server under `chrt`. Needs two CPUs and the right to use real-time priority."""

import contextlib
import glob
import os
import shlex
import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, expect, folder, is_privileged, main,
                           wait_for)
from tests.harness.processes import descendants_of, name_of

CPUS = sorted(os.sched_getaffinity(0))[:2]
FIRST, SECOND = CPUS[0], CPUS[-1]
WARNING = 'gives up its real-time priority'
POLICIES = {'--fifo': os.SCHED_FIFO, '--rr': os.SCHED_RR}
# Like RestrictRealtime in the systemd unit, this refuses each change to a real-time policy.
RESTRICTED = ('prlimit', '--rtprio=0', 'setpriv', '--bounding-set=-sys_nice',
              '--inh-caps=-sys_nice')


def real_time(cpus, policy='--fifo', wrapper=()):
    """The words that start the server. The kernel kills it if a thread spins for two minutes."""
    if len(CPUS) < 2 or not is_privileged() or subprocess.call(['chrt', policy, '1', 'true']):
        raise Skipped('important: needs two CPUs, and root with real-time priority')
    return ('prlimit', '--rttime=120000000', 'taskset', '-c', ','.join(map(str, cpus)),
            'chrt', policy, '1', *wrapper, WIREBIRD)


def start(cpus, *flags, policy='--fifo', wrapper=()):
    program = folder() / 'wirebird-in-real-time'
    program.write_text(f'#!/bin/sh\nexec {shlex.join(real_time(cpus, policy, wrapper))} "$@"\n')
    program.chmod(0o700)
    return Server(program, *flags, config='')


def threads_of(server):
    """Returns (policy, CPUs) of each worker, and of all other threads, the children's included."""
    workers, others = [], []
    for process in server.child.pid, *descendants_of(server.child.pid):
        for thread in map(int, glob.glob('*', root_dir=f'/proc/{process}/task')):
            is_worker = name_of(thread).startswith('worker ')
            with contextlib.suppress(ProcessLookupError):  # such as the thread of a reload
                (workers if is_worker else others).append(
                    (os.sched_getscheduler(thread), os.sched_getaffinity(thread)))
    return workers, others


def expect_served(server):
    client = server.client().subscribe('news')
    client.publish('news', 'hello')
    expect(client.take().body, 'hello')
    assert server.reload('ping_max: 3')


def test_a_spinning_worker_keeps_its_priority_and_leaves_the_other_cpu_to_all_others():
    with start(CPUS, '--cores', str(SECOND), '--idle', 'spin', '--prefault', '1MB') as server:
        expect_served(server)
        killed = server.kill_child('wirebird-control')
        wait_for('a new wirebird-control',
                 lambda: server.child_named('wirebird-control') not in (None, killed))
        server.wait_for_status('/healthz')
        workers, others = threads_of(server)
        expect(workers, [(os.SCHED_FIFO, {SECOND})])
        expect({tuple(cpus) for _, cpus in others}, {(FIRST,)})
        # Another server reads the topology without running on the worker's CPU.
        subprocess.run([*real_time(CPUS), '--topology'], stdout=subprocess.DEVNULL, check=True,
                       timeout=PATIENCE)
        assert not server.has_logged(WARNING)


def test_workers_that_would_spin_on_every_cpu_lose_the_priority_with_a_warning():
    for cpus, policy, flags in (
            ([SECOND], '--fifo', ['--idle', 'spin']),
            ([SECOND], '--fifo', ['--idle', 'spin', '--cores', str(SECOND)]),
            (CPUS, '--rr', ['--idle', 'spin', '--cores', f'{FIRST},{SECOND}']),
            (CPUS, '--fifo', ['--idle', 'spin', '--cores', 'any', '--workers', '2'])):
        with start(cpus, *flags, policy=policy) as server:
            expect_served(server)
            expect(server.read_log().count(WARNING), 1)
            workers, others = threads_of(server)
            assert not {each for each, _ in workers + others} & set(POLICIES.values()), flags


def test_adaptive_workers_on_every_cpu_keep_the_priority_and_take_turns_with_other_threads():
    with start([SECOND], '--idle', 'adaptive', '--cores', str(SECOND)) as server:
        expect_served(server)
        expect(server.read_log().count('keeps its real-time priority, but under SCHED_RR'), 1)
        workers, others = threads_of(server)
        expect({each for each, _ in workers + others}, {os.SCHED_RR})


def test_adaptive_workers_that_may_not_change_to_round_robin_lose_the_priority():
    for policy, kept in ('--fifo', os.SCHED_OTHER), ('--rr', os.SCHED_RR):
        with start([SECOND], '--idle', 'adaptive', policy=policy, wrapper=RESTRICTED) as server:
            expect_served(server)
            expect(server.has_logged(WARNING), kept == os.SCHED_OTHER)
            workers, others = threads_of(server)
            expect({each for each, _ in workers + others} & {kept, *POLICIES.values()}, {kept})


def test_the_priority_stays_beside_a_free_cpu_and_for_workers_that_sleep():
    for cpus, policy, flags in (
            (CPUS, '--fifo', ['--idle', 'spin', '--cores', 'any', '--workers', '1']),
            (CPUS, '--rr', ['--idle', 'adaptive']),
            ([SECOND], '--fifo', ['--idle', 'sleep'])):
        with start(cpus, *flags, policy=policy) as server:
            expect_served(server)
            assert not server.has_logged(WARNING)
            expect({each for each, _ in threads_of(server)[0]}, {POLICIES[policy]})


def test_sleeping_workers_of_a_nic_stop_on_one_cpu():
    with Server(*real_time([SECOND]), '--nic', 'tap:wire', '--ip', '10.227.0.2/24', '--no-huge',
                '--workers', '2', '--idle', 'sleep', listen=False, wait='ready') as server:
        expect(server.log.count(WARNING), 0)


if __name__ == '__main__':
    main(globals())
