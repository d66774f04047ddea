#!/usr/bin/env python3
"""What an operator sees of the network: /netz, the dashboard, the log and captures. Needs root.

    clients in `far` --- up0 --- router (this namespace) --- wire --- server on a TAP device

A server on kernel sockets listens on the router. WIREBIRD_SCREENSHOTS=FOLDER saves the views."""

import contextlib
import functools
import json
import os
import pathlib
import socket
import struct

from tests import harness
from tests.control.capture_test import packets_of
from tests.control.insight.browser import Browser
from tests.control.insight.stage import Steady, by, wait_for_page
from tests.harness import Server, cleanup, expect, wait_for
from tests.net.addresses_test import Network, shell

SERVER, ROUTER, SPARE_ROUTER = '10.222.0.2', '10.222.0.1', '10.222.0.254'
FAR_ROUTER, FAR_CLIENT = '10.224.0.1', '10.224.0.2'
MARKUP = '<img/src=x>'
ARP, ICMP = b'\x08\x06', 1


def start_site(*flags):
    """Returns the server on TAP, whose gateway SPARE_ROUTER does not exist, and the far network."""
    if not harness.is_privileged() or not os.path.exists('/dev/net/tun'):
        raise harness.Skipped('important: a TAP device needs root')
    far = Network()
    far.plug('up0')
    cleanup.callback(shell, 'ip link delete up0; nft flush ruleset')
    with far:
        shell(f'ip address add {FAR_CLIENT}/24 dev up0; ip route add default via {FAR_ROUTER}')
    server = Server(
        harness.WIREBIRD, '--nic', f'tap:wire,route=10.9.0.0/16@{SPARE_ROUTER}', '--no-huge',
        '--ip', f'{SERVER}/24,fd00:222::2/64', '--gateway', ROUTER, '--virtual_ip', '10.222.0.99',
        '--cores', 'any', '-m', '8222', '--name', 'tap', *flags,
        workers=2, wait='ready', listen=False, host=SERVER, port=4222, http_port=8222)
    shell(f'''echo 1 >/proc/sys/net/ipv4/ip_forward; ip address add {FAR_ROUTER}/24 dev up0
              ip address add {ROUTER}/24 dev wire; ip link set wire up''')
    return server, far


def drop(rule):
    """Drops arriving packets, so that their sender learns nothing of it."""
    shell(f'''nft add table ip loss
              nft 'add chain ip loss in {{ type filter hook prerouting priority 0; }}'
              nft 'add rule ip loss in {rule} drop' ''')


def port_of(steady):
    return steady.client.socket.getsockname()[1]


def start_clients(server, far):
    """Returns the ids of a lossy publisher, a lossy reader, and a client that loses one packet."""
    with far:
        reader = Steady(server, 'reader', subscribe=['healthy'])
        publisher = Steady(server, 'publisher' + MARKUP, ['lossy'], each=5, size=4000)
        unlucky = Steady(server, 'unlucky', ['healthy'], each=5, size=4000)
        Steady(server, 'healthy', subscribe=['lossy', 'healthy'])
        drop(f'tcp dport {port_of(reader)} numgen inc mod 20 == 0')
    drop(f'tcp sport {port_of(publisher)} numgen inc mod 20 == 0')
    drop(f'tcp sport {port_of(unlucky)} ip length > 1000 numgen inc mod 1000000000 == 0')
    return [each.client.cid for each in (publisher, reader, unlucky)]


def save(page, name):
    if folder := os.environ.get('WIREBIRD_SCREENSHOTS'):
        page.screenshot(f'{folder}/{name}.png')


def check_losses(page, server, publisher, reader, unlucky):
    def tcp_of(cid):
        return server.json_of(f'/connz?cid={cid}')['connections'][0]['wirebird']['tcp']
    found = wait_for_page(server, '/netz', lambda netz: len(netz['lossy_clients']) >= 2)
    lossy = by('cid', found['lossy_clients'])
    expect(set(lossy), {publisher, reader})
    assert lossy[publisher]['behind_gap_percent'] > lossy[publisher]['retransmitted_percent'] == 0
    assert 2 <= lossy[reader]['retransmitted_percent'] < 20, lossy
    expect(lossy[reader]['behind_gap_percent'], 0)
    assert tcp_of(publisher)['behind_gap'] > 0 and tcp_of(unlucky)['behind_gap'] > 0
    expect(tcp_of(reader)['behind_gap'], 0)
    assert f'behind_gap_total{{cid="{publisher}"}}' in server.text_of('/metrics?tcp=3')

    page.visit(f'http://{server.host}:{server.http_port}/')
    text = page.wait_for_text('#findings', f'publisher{MARKUP} ({FAR_CLIENT}) on', 'behind a gap',
                              f'reader ({FAR_CLIENT}) on', 'is retransmitted')
    expect(text.count('loses packets'), 2)
    save(page, 'overview-' + found['transport'])
    page.click('#findings a', 'publisher')
    page.wait_for_text('main', 'packet loss', 'Segments behind a gap', 'arrives behind a gap')
    name = 'tap' if server.host == SERVER else f'{server.host}:{server.port}'
    page.open('node?id=' + found['server_id'], 'Node ' + name)
    page.wait_for_rows('Clients with packet loss', lambda rows: len(rows) == 2)


def check_gateway_and_node_view(page, server):
    server.wait_for_line(f'[WRN] wire: gateway {SPARE_ROUTER} does not answer')
    page.wait_for_text('main', f'{SERVER}/24', '10.222.0.99/32 (virtual)', 'TIME_WAIT',
                       f'{SPARE_ROUTER} unreachable', f'{ROUTER} reachable')
    page.wait_for_rows('IP routes',
                       lambda rows: ['0.0.0.0/0', ROUTER, 'configured', 'wire'] in rows)
    page.wait_for_rows('Neighbours', lambda rows: ROUTER in [row[0] for row in rows])
    for width in 375, 1400:
        page.resize(width, 900)
        page.wait('[all("img").length, errors, document.documentElement.scrollWidth <= innerWidth]',
                  lambda state: state == [0, [], True])
        save(page, f'node-{width}')
    page.open('overview', 'Overview')
    page.wait_for_text('#findings', f'Gateway {SPARE_ROUTER} of tap has not answered on wire')
    expect(server.samples('silent_ip_gateways'), [1])
    shell(f'ip address add {SPARE_ROUTER}/24 dev wire')
    server.wait_for_line(f'wire: gateway {SPARE_ROUTER} answers again')
    page.wait('all("#findings")[0].textContent', lambda text: SPARE_ROUTER not in text)
    wait_for('the metric', lambda: server.samples('silent_ip_gateways') == [0])
    expect(server.read_log().count(f'gateway {SPARE_ROUTER} '), 2)


def test_the_dashboard_names_lossy_clients_on_both_transports_and_a_silent_gateway():
    on_tap, far = start_site()
    on_sockets = Server(host=FAR_ROUTER, workers=1)
    clients = {server: start_clients(server, far) for server in (on_tap, on_sockets)}
    page = cleanup.enter_context(contextlib.closing(Browser()))
    check_losses(page, on_sockets, *clients[on_sockets])
    page.wait_for_text('main', 'This node uses kernel sockets')
    expect(on_sockets.json_of('/netz')['devices'], [])
    check_losses(page, on_tap, *clients[on_tap])
    check_gateway_and_node_view(page, on_tap)


def send_syn(source, port):
    """From an address that no host has, so that the connection stays half open."""
    addresses = socket.inet_aton(source) + socket.inet_aton(SERVER)
    tcp = struct.pack('!HHIIBBHHH', port, 4222, 1, 0, 0x50, 2, 1000, 0, 0)
    total = sum(struct.unpack('!14H', addresses + tcp)) + 6 + len(tcp)
    tcp = tcp[:16] + struct.pack('!H', 0xffff - total % 0xffff) + tcp[18:]
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
        raw.sendto(struct.pack('!BxH4xBBxx', 0x45, 40, 64, 6) + addresses + tcp, (SERVER, 0))


def test_netz_lists_the_state_of_all_workers():
    server, _ = start_site()

    def device_with(condition, query=''):
        return wait_for_page(server, '/netz' + query,
                             lambda netz: any(map(condition, netz['devices'])))['devices'][0]
    absent = [f'10.222.0.{host}' for host in range(10, 210)]
    for address in absent:
        send_syn(address, 1000)
    device = device_with(lambda device: device['half_open'] == len(absent))
    expect([device[key] for key in ('name', 'mtu', 'workers')], ['wire', 1500, 2])
    expect(device['mac'], json.loads(shell(f'ip -j neighbour show {SERVER}'))[0]['lladdr'])
    expect({each['address']: each['kind'] for each in device['addresses']},
           {f'{SERVER}/24': 'own', 'fd00:222::2/64': 'own', '10.222.0.99/32': 'virtual'})
    expect({each['network']: (each.get('gateway'), each['origin']) for each in device['routes']},
           {'0.0.0.0/0': (ROUTER, 'configured'), '10.9.0.0/16': (SPARE_ROUTER, 'configured'),
            '10.222.0.0/24': (None, 'connected'), 'fd00:222::/64': (None, 'connected')})

    device = device_with(lambda device: device['neighbours'][0]['state'] == 'unreachable')
    expect([each['ip'] for each in device['neighbours']], [*absent, ROUTER])
    expect(device['neighbours'][-1]['mac'], json.loads(shell('ip -j link show wire'))[0]['address'])
    part = device_with(bool, '?offset=198&limit=2')
    expect((part['total_neighbours'], [each['ip'] for each in part['neighbours']]),
           (201, absent[198:]))
    expect(device_with(bool, '?offset=9999')['neighbours'], [])
    expect(server.json_of('/netz?limit=99999')['limit'], 4096)
    expect(server.get('/netz?limit=x').status, 400)

    with socket.create_connection((SERVER, 8222), harness.PATIENCE) as closed_by_server:
        closed_by_server.sendall(b'GET /healthz HTTP/1.0\r\n\r\n')
        while closed_by_server.recv(4096):
            pass
    device_with(lambda device: device['time_wait'] > 0)

    with socket.socket(socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_ICMPV6) as raw:
        shell('ip address add fe80::1/64 dev wire nodad')
        wire = socket.if_nametoindex('wire')
        raw.bind(('fe80::1', 0, 0, wire))
        raw.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_MULTICAST_HOPS, 255)
        raw.sendto(struct.pack('!B5xH8x', 134, 600), ('ff02::1', 0, 0, wire))
    device_with(lambda device: 'fe80::1' in by('ip', device['gateways']) and {
        'network': '::/0', 'gateway': 'fe80::1', 'origin': 'advertised'} in device['routes'])


def test_the_capture_of_a_far_client_has_the_icmp_error_and_the_arp_of_its_router():
    folder = harness.folder()
    server, far = start_site('--control_socket', str(folder / 'admin'),
                             '--capture_dir', str(folder))
    shell(f'ip route add {FAR_CLIENT} dev up0 mtu lock 1000')
    wait_for('the control socket', (folder / 'admin').exists)
    status, body = harness.ask(harness.UnixConnection(str(folder / 'admin')), 'POST',
                               f'/capture?address={FAR_CLIENT}&port=4222&seconds=3600')
    expect(status, 202)
    file = pathlib.Path(json.loads(body)['file'])

    def has_frame(condition):
        return any(condition(frame) for _, frame, _ in packets_of(file.read_bytes()))

    def arp_arrives():
        shell('ip neighbour flush dev wire')
        with far:
            server.client().close()
        return has_frame(lambda frame: frame[12:14] == ARP and frame[21] == 1
                         and frame[28:32] == socket.inet_aton(ROUTER))
    wait_for('the question of the router', arp_arrives)
    send_syn('10.222.0.77', 1000)
    with far:
        client = server.client().subscribe('large')
    client.publish('large', 'x' * 5000)
    expect(len(client.take().body), 5000)
    wait_for('the ICMP error', functools.partial(
        has_frame, lambda frame: frame[12:14] != ARP and frame[23] == ICMP))
    pair = {socket.inet_aton(SERVER), socket.inet_aton(ROUTER)}
    assert not has_frame(lambda frame: frame[12:14] == ARP
                         and not {frame[28:32], frame[38:42]} <= pair)


if __name__ == '__main__':
    harness.main(globals())
