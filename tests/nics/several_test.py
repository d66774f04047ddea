"""One server with two NICs, each in a network of its own. Needs root."""

import os
import pathlib
import socket
import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, cleanup, expect, folder, free_port,
                           main, settle, wait_for)
from tests.harness.client import connect
from tests.links.route_flow_test import wait_for_connections
from tests.net.dhcp_test import LEASED, LOST_DEVICE, dnsmasq
from tests.nics.bench import deliver, shell

NAMES = 'first', 'wire'
HOSTS = '10.221.0.50', LEASED
PEERS = '10.221.0.1', '10.222.0.1'
TAPS = [f'tap:{name},ip={host}/24' for name, host in zip(NAMES, HOSTS)]


def make_networks(create='ip tuntap add {0} mode tap multi_queue'):
    if os.environ.get('WIREBIRD_TEST_NETWORK') != 'own':
        raise Skipped('important: a TAP device needs root')
    for name, peer in zip(NAMES, PEERS):
        shell(f'{create.format(name)}; ip address add {peer}/24 dev {name}; ip link set {name} up')
        cleanup.callback(shell, f'ip link del {name} 2>/dev/null || true')


def start(nics, *flags, config='', **how):
    port = free_port()
    config += f'\nhttp: "127.0.0.1:{port}"\ndataplane {{ nic: {nics}, no_huge: true }}'
    return Server(WIREBIRD, *flags, config=config, listen=False, http_port=port, **how)


def workers_with(server, metric):
    return {worker for worker, value in enumerate(server.samples(metric)) if value > 0}


def exchange(clients):
    for each in clients:
        each.subscribe('all')
    settle(clients, clients)
    for number, publisher in enumerate(clients):
        publisher.publish('all', str(number))
        expect([each.take('all').body for each in clients], [str(number)] * len(clients))


def serves_both_networks():
    exchange([connect((host, 4222)) for host in HOSTS * 3])
    for host in HOSTS:
        deliver(host, [0, 1448, 200_000], subscribers=3)


def test_each_nic_is_served_by_the_workers_of_its_node():
    cpus = sorted(os.sched_getaffinity(0))[:2]
    if len(cpus) < 2:
        raise Skipped('two NUMA nodes need two CPUs')
    make_networks()
    listed = ','.join(map(str, cpus))
    machine = os.environ | {'HWLOC_SYNTHETIC': f'node:2 core:1 pu:1(indexes={listed})'}
    with start([TAPS[0] + ',node=1', TAPS[1] + ',node=0'], '--cores', listed,
               env=machine) as server:
        def cpus_of_workers():
            threads = {(each / 'comm').read_text().strip(): os.sched_getaffinity(int(each.name))
                       for each in pathlib.Path(f'/proc/{server.child.pid}/task').iterdir()}
            return [threads.get(f'worker {number}') for number in (0, 1)]

        wait_for('the pinned workers', lambda: cpus_of_workers() == [{cpus[1]}, {cpus[0]}])
        deliver(HOSTS[1], [100], subscribers=8)
        expect(wait_for('the counters', lambda: workers_with(server, 'tcp_syns_in_total')), {1})
        serves_both_networks()


def test_unequal_groups_keep_their_metrics_and_a_reload_keeps_the_nics():
    make_networks()
    with start(TAPS, '--cores', 'any', workers=3) as server:
        assert f'{HOSTS[0]} is served by workers 0 to 1' in server.log
        assert f'{HOSTS[1]} is served by worker 2' in server.log
        expect([server.samples('nic_link_up', f'"{name}"') for name in NAMES], [[1], [1]])
        deliver(HOSTS[1], [100])
        wait_for('the counters', lambda: server.samples('port_sent_bytes_total')[2] > 500)
        assert server.reload_with('http:', 'max_payload: 2M, http:')
        assert not server.reload_with(HOSTS[1], '10.222.0.51')
        serves_both_networks()


def test_a_listener_on_one_address_uses_that_nic_alone():
    make_networks()
    with start(TAPS, '--cores', 'any', '-a', HOSTS[1], workers=4), socket.socket() as probe:
        deliver(HOSTS[1], [100], subscribers=8)
        assert probe.connect_ex((HOSTS[0], 4222)) != 0


def test_links_leave_through_the_nic_that_reaches_their_peer():
    make_networks()
    beyond_gateway = '10.223.0.1'
    sources = {PEERS[0]: HOSTS[0], PEERS[1]: HOSTS[1], beyond_gateway: HOSTS[1],
               '10.224.1.1': HOSTS[0], '10.224.2.1': HOSTS[1]}
    nics = [f'{TAPS[0]},route=10.224.0.0/16@{PEERS[0]}',
            f'{TAPS[1]},route=10.224.2.0/24@{PEERS[1]},gateway={PEERS[1]}']
    capture = cleanup.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM,
                                                  socket.htons(3)))
    capture.settimeout(PATIENCE)
    missing = {(peer, port) for peer in sources for port in range(7001, 7005)}
    urls = [f'nats://{peer}:{port}' for peer, port in sorted(missing)]
    with start(nics, '--cores', 'any', workers=4,
               wait='ready', config=f'cluster {{ name: c, port: 6222, routes: {urls} }}'):
        for _ in range(1000):
            packet = capture.recv(100)
            source, peer = map(socket.inet_ntoa, (packet[12:16], packet[16:20]))
            if packet[0] == 0x45 and packet[9] == socket.IPPROTO_TCP and peer in sources:
                expect(source, sources[peer])
                missing.discard((peer, int.from_bytes(packet[22:24], 'big')))
            if not missing:
                break
        assert not missing


def test_a_route_keeps_its_connections_on_one_nic_and_advertises_both():
    make_networks()
    cluster = 'cluster {{ name: c, connections_per_peer: 4, listen: "{}:6222", routes: [{}] }}'
    for ours, theirs in ((f'"nats://{PEERS[1]}:6222"', ''), ('', f'"nats://{HOSTS[1]}:6222"')):
        with start(TAPS, '--cores', 'any', workers=4, wait='ready',
                   config=cluster.format('0.0.0.0', ours)) as server, \
                Server(config=cluster.format(PEERS[1], theirs), workers=1) as peer:
            expect(sorted(wait_for_connections(server, 4)), [2, 2, 3, 3])
            exchange([peer.client(), *(connect((host, 4222)) for host in HOSTS)])
            wait_for('both addresses', lambda: {f'{host}:4222' for host in HOSTS}
                     <= set(peer.json_of('/varz').get('connect_urls', [])))


def test_a_route_over_kernel_sockets_uses_the_workers_of_both_nics():
    make_networks()
    cluster = 'cluster {{ name: c, connections_per_peer: 4, listen: "127.0.0.1:{}", routes: {} }}'
    for ours, theirs in ((['nats://127.0.0.1:6223'], []), ([], ['nats://127.0.0.1:6222'])):
        with start(TAPS, '--cores', 'any', workers=4, wait='ready',
                   config=cluster.format(6222, ours)) as server, \
                Server(config=cluster.format(6223, theirs), workers=1):
            expect(sorted(wait_for_connections(server, 4)), [0, 1, 2, 3])


def spoke_without_storage(nics, hubs):
    return start(nics, '--cores', 'any', workers=4, wait='ready', config=f"""
        accounts {{ A {{}}, B {{}} }}
        jetstream {{ enabled: false, domain: hub }}
        leafnodes {{ remotes: [{{ url: "nats://{hubs[0]}:7422", account: A }},
                               {{ url: "nats://{hubs[1]}:7422", account: B }}] }}""")


def test_the_remotes_of_a_spoke_without_storage_share_a_worker():
    make_networks()
    hubs = [Server(config=f'leafnodes {{ listen: "{peer}:7422" }}', workers=1) for peer in PEERS]
    with spoke_without_storage(TAPS, PEERS):
        sources = {wait_for('the spoke', lambda: hub.json_of('/leafz')['leafs'])[0]['ip']
                   for hub in hubs}
        # The worker reaches the other NIC's network through the kernel.
        expect(len(sources & set(HOSTS)), 1)


def test_a_spoke_warns_if_no_worker_reaches_all_of_its_remotes():
    make_networks()
    nics = [f'{TAPS[i]},route=10.224.{i}.0/24@{PEERS[i]}' for i in (0, 1)]
    with spoke_without_storage(nics, ['10.224.0.1', '10.224.1.1']) as server:
        server.wait_for_line('The NIC of the other leaf remotes has no route to 10.224.')


def test_the_second_nic_has_a_lease_and_its_loss_ends_the_server():
    make_networks()
    cleanup.enter_context(dnsmasq())
    server = start([TAPS[0], 'tap:wire,ip=dhcp'], '--cores', 'any', workers=4)
    serves_both_networks()
    shell('ip link del wire')
    expect(server.wait_for_end(), LOST_DEVICE)
    assert 'wire is gone' in server.log


def test_two_af_xdp_interfaces():
    make_networks('ip link add {0} type veth peer name {0}_end; ip link set {0}_end up')
    nics = [f'af_xdp:{name}_end,ip={host}/24' for name, host in zip(NAMES, HOSTS)]
    for name in NAMES:
        shell(f'ip link set {name} gso_max_segs 1')
    with start(nics, '--cores', 'any', '--trust-rx-checksum', workers=4):
        serves_both_networks()


def test_two_virtio_user_devices():
    make_networks('ip tuntap add {0} mode tap')
    nics = []
    for name, host in zip(NAMES, HOSTS):
        path = str(folder() / 'vhost')
        Server(os.environ['WIREBIRD_VHOST_SWITCH'], path, name, wait=None,
               listen=False).wait_for_line('The switch is ready')
        nics.append(f'virtio_user:{path},ip={host}/24')
    with start(nics, '--cores', 'any', workers=2):
        serves_both_networks()


def run(*words):
    done = subprocess.run([WIREBIRD, *words], capture_output=True, text=True, timeout=PATIENCE)
    return done.returncode, done.stdout + done.stderr


def test_a_repeated_flag_adds_only_a_device_with_an_address():
    file = folder() / 'server.conf'
    file.write_text('dataplane { nic: ["tap:old0,ip=10.1.0.2/24", "tap:old1,ip=10.2.0.2/24"] }')
    _, both = run('-c', file, '--nic', TAPS[0], '--nic', TAPS[1], '--effective')
    assert TAPS[0] in both and TAPS[1] in both and 'tap:old' not in both, both
    file.write_text(both)
    expect(run('-c', file, '--effective'), (0, both))
    _, last = run('--nic', 'tap:a', '--nic', 'tap:b', '--ip', '10.1.0.2/24', '--effective')
    assert 'tap:b' in last and 'tap:a' not in last, last


def test_invalid_lists_are_refused_with_their_cause():
    file = folder() / 'server.conf'
    for second, flags, cause in (
            ('tap:b', [], 'tap:b: each device needs an address'),
            ('', [], 'empty device'),
            ('tap:b,ip=10.2.0.2', [], 'not of the form ADDRESS/LENGTH'),
            ('tap:b,ip=224.0.0.1/24', [], 'TAP device b: the interface address'),
            (f'tap:b,ip={HOSTS[0]}/16', [], 'two devices have the address'),
            ('tap:first,ip=10.2.0.2/24', [], 'first is named twice'),
            (TAPS[1] + ',ip=dhcp', [], 'only the first address'),
            (f'{TAPS[1]},gateway={PEERS[0]}', [], 'not in the network'),
            (TAPS[1] + f',gateway={PEERS[1]}' * 2, [], 'one address of IPv4 and one of IPv6'),
            (TAPS[1] + ',node=-1', [], 'the number of a NUMA node'),
            (TAPS[1] + ',mtu=1', [], 'mtu is a number'),
            (TAPS[1], ['--ip', '10.3.0.2/24'], 'either ip= or --ip'),
            (TAPS[1], ['--workers', '1'], 'at least as many workers'),
            (TAPS[1], ['-a', '10.3.0.2'], ' or '.join(HOSTS))):
        file.write_text(f'dataplane {{ nic: {[TAPS[0], second]} }}')
        code, text = run('-t', '-c', file, *flags)
        assert code == 1 and cause in text, (second, text)
    code, text = run('--nic', TAPS[0] + ',node=999', '--topology')
    assert code == 1 and 'no CPU on NUMA node 999' in text, text


if __name__ == '__main__':
    main(globals())
