"""What keeps page faults and system calls off the packet path, and the metrics that show them."""

import os
import pathlib
import re
import resource
import socket

from tests.harness import WIREBIRD, Server, expect, folder, main, wait_for
from tests.nics.bench import IPV4, MAC, running, shell


def worker_of(server):
    """Returns the directory of the first worker's thread in /proc."""
    tasks = pathlib.Path(f'/proc/{server.child.pid}/task')
    return wait_for('the worker', lambda: next(
        (task for task in tasks.iterdir() if (task / 'comm').read_text() == 'worker 0\n'), None))


def page_faults(thread):
    fields = (thread / 'stat').read_text().rpartition(')')[2].split()
    return int(fields[7]) + int(fields[9])


def add_subscriptions(server):
    server.client().command(''.join(f'SUB subject.{i} {i}\r\n' for i in range(100_000)))


def build_backlog(server):
    server.client().subscribe('unread')
    server.client().command(f'PUB unread 8000\r\n{"x" * 8000}\r\n' * 4000)


def test_prefault_spares_the_worker_its_page_faults():
    with Server(config='dataplane { prefault: 96MB }, write_deadline: "1h"', workers=1) as server:
        assert 'with 96 MiB of arena and 96 MiB of heap for each worker' in server.log
        thread = worker_of(server)
        before = page_faults(thread)
        add_subscriptions(server)
        build_backlog(server)
        # These loads touch over 12,000 pages.
        assert page_faults(thread) - before < 500, page_faults(thread) - before
        exported = wait_for('the metric', lambda: sum(server.samples('worker_page_faults_total')))
        assert exported <= page_faults(thread)
        expect(len(server.samples('worker_preemptions_total')), 1)


def test_prefault_stays_within_the_budget_and_names_the_limit_of_locked_memory():
    limited = ['setpriv', '--bounding-set=-ipc_lock,-sys_resource'] if os.geteuid() == 0 else []
    server = Server(*limited, WIREBIRD, '-a', '127.0.0.1', '-p', '-1', '--workers', '2',
                    '--memory_limit', '256MB', '--prefault', '100GB', listen=False, wait='ready',
                    preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_MEMLOCK, (0, 0)))
    arena, heap = re.search(r'with (\d+) MiB of arena and (\d+) MiB', server.log).groups()
    assert 2 * (int(arena) + int(heap)) <= 256, server.log
    assert re.search(r'prefault: cannot lock .* LimitMEMLOCK', server.log), server.log


def test_a_spinning_worker_serves_jetstream_through_the_socket_watcher():
    with running('ice', more=['--idle', 'spin', '-js', '-sd', str(folder())]) as bench:
        bench.text_of('/healthz')
        client = bench.client()
        assert 'error' not in client.request('$JS.API.STREAM.CREATE.s', '{"name":"s"}').json
        for sequence in range(1, 100):
            expect(client.request('s', 'stored').json['seq'], sequence)


def test_an_overflowing_receive_ring_is_named():
    with running('ice', workers=2) as bench, socket.socket(type=socket.SOCK_DGRAM) as flood:
        def status():
            return next(iter(bench.json_of('/tierz')['nodes']), {}).get('status', {})

        def overflows():
            for _ in range(200):
                flood.sendto(b'x', (IPV4, 9))
            return bench.has_logged(' missed')

        assert 'ring_overflow' not in wait_for('the status', status)
        shell(f'ip neigh replace {IPV4} lladdr {MAC} dev wire')
        bench.command('stall receive')
        wait_for('the overflow', overflows)
        bench.command('resume receive')
        full = wait_for('the depth', lambda: [
            i for i in (0, 1) if bench.metric('receive_ring_frames', f'worker="{i}"') > 1000])
        wait_for('the report', lambda: [status().get('ring_overflow', {}).get('worker')] == full)


if __name__ == '__main__':
    main(globals())
