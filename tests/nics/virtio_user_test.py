"""DPDK's virtio driver against a virtual switch that comes and goes. Needs root."""

import os
import pathlib
import random
import re
import signal
import socket
import struct
import subprocess

from tests.harness import PATIENCE, WIREBIRD, Server, cleanup, expect, folder, main, wait_for
from tests.nics.bench import IPV4, IPV6, OUR_IPV4, deliver, prepare_wire

SIZES = [0, 1400, 1448, 2000, 2048, 4096, 65_000, 65_536, 1_000_000]


def switch(path, *words):
    peer = Server(os.environ['WIREBIRD_VHOST_SWITCH'], path, 'wire', *words, wait=None,
                  listen=False)
    peer.wait_for_line('The switch is ready')
    return peer


def start(nic, workers=1, wait='healthy'):
    return Server(WIREBIRD, '--nic', 'virtio_user:' + nic, '--ip', f'{IPV4}/24,{IPV6}/64', '-m',
                  '8222', '--cores', 'any', workers=workers, wait=wait, listen=False, host=IPV4,
                  port=4222, http_port=8222)


def new_path(mtu=1500):
    prepare_wire(mtu)
    return str(folder() / 'vhost')


def wait_for_counts(server, *names):
    for name in names:
        wait_for(name, lambda: sum(server.samples(f'port_{name}_total')) > 0)


def text_of(file):
    try:
        return file.read_text()
    except OSError:  # the descriptor was closed
        return ''


def refusal(nic):
    server = start(nic, wait=None)
    expect(server.wait_for_end(), 1)
    return server.log


def test_large_segments_pass_both_ways_and_leave_without_a_copy():
    path = new_path()
    switch(path)
    for host in (IPV4, IPV6):
        with start(path) as server:
            assert 'interrupts, MTU 1500, offloads: rx tx tso lro' in server.log
            deliver(host, SIZES, subscribers=3)
            wait_for_counts(server, 'sent_large', 'received_large', 'sent_zero_copy_bytes')


def test_small_rings_jumbo_frames_and_fewer_queues_than_workers():
    path = new_path(9000)
    switch(path)
    with start(path + ',queues=2,rx_ring=256,tx_ring=128,mtu=9000,mac=02:00:00:00:00:2A',
               workers=3) as server:
        assert '2 queues for 3 workers' in server.log
        deliver(IPV4, SIZES, subscribers=8)
        assert '02:00:00:00:00:2a' in pathlib.Path('/proc/net/arp').read_text()


def test_connections_survive_a_switch_that_is_killed_under_load():
    for option, words in (('', ()), (',server', ('connect',))):
        path = new_path()
        with start(path + option, wait=None) as server:
            wait_for('the socket', lambda: not option or os.path.exists(path))
            peer = switch(path, *words)
            server.wait_for_line('Server is ready')
            reader, writer = server.client().subscribe('a'), server.client()
            for restart in (1, 2):
                bodies = [random.randbytes(100_000).hex() for _ in range(20)]
                for body in bodies:
                    writer.send(f'PUB a {len(body)}\r\n{body}\r\n')
                peer.kill()
                server.wait_for_line('link is down', restart)
                peer = switch(path, *words)
                assert [reader.take().body for _ in bodies] == bodies
                server.wait_for_line('link is up', restart)
        peer.kill()
        expect(os.path.exists(path), not option)


def test_the_load_tool_is_a_peer_and_gets_every_byte():
    path = new_path()
    with start(path + ',server', wait=None):
        wait_for('the socket', lambda: os.path.exists(path))
        for mode in ('verify --max-size 5000 --subscribers 2 --connections 8',
                     'throughput --size 100k --subscribers 3 --count 200'):
            subprocess.run([WIREBIRD, 'bench', *mode.split(), '--server', IPV4 + ':4222', '--nic',
                            f'vdev:net_vhost0,iface={path},client=1,tso=1,peer_offloads',
                            '--ip', OUR_IPV4 + '/24'], check=True, timeout=4 * PATIENCE)


def test_a_later_switch_must_have_the_offloads_of_the_first():
    path = new_path()
    peer = switch(path)
    with start(path) as server:
        peer.kill()
        peer = switch(path, 'no_offloads')
        server.wait_for_line('the peer lacks features')
    with start(path) as server:
        assert 'offloads: none' in server.log
        deliver(IPV4, SIZES)
        peer.kill()
        peer = switch(path)
        deliver(IPV4, SIZES)
        peer.signal(signal.SIGSTOP)  # the server ends all the same


def test_a_peer_that_is_no_switch_does_no_harm():
    path = new_path()
    peer = switch(path)
    with start(path) as server:
        peer.kill()
        os.unlink(path)
        with socket.create_server(path, family=socket.AF_UNIX) as listener:
            listener.settimeout(PATIENCE)
            for answer in (b'HTTP/1.1 400 Bad Request\r\n', struct.pack('<IIIQ', 99, 5, 8, 0)):
                cleanup.enter_context(listener.accept()[0]).sendall(answer)
            server.wait_for_line('does not answer as a vhost-user back end')
        switch(path)
        deliver(IPV4, [100_000])


def test_only_a_dead_socket_is_replaced():
    path = new_path()
    pathlib.Path(path).write_text('kept')
    assert 'that file is not a socket' in refusal(path + ',server')
    os.unlink(path)
    peer = switch(path)
    assert 'Address already in use' in refusal(path + ',server')
    peer.kill()
    switch(path, 'connect')
    with start(path + ',server'):
        assert 'in use by another server' in refusal(path)


def test_an_idle_worker_sleeps_on_the_interrupt():
    path = new_path()
    switch(path)
    with start(path) as server:
        own = pathlib.Path(f'/proc/{server.child.pid}')

        def interrupts():
            """The driver never reads its eventfd, which an epoll instance watches for edges."""
            texts = ''.join(map(text_of, own.glob('fdinfo/*')))
            watched = re.findall(r'tfd: +(\d+) events: 8', texts)
            texts = ''.join(text_of(own / 'fdinfo' / number) for number in watched)
            return sum(int(count, 16) for count in re.findall(r'eventfd-count: +(\w+)', texts))

        client, before = server.client(), interrupts()
        wait_for('interrupts', lambda: (client.flush(), interrupts())[1] > before + 5)


if __name__ == '__main__':
    main(globals())
