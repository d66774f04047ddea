"""Linux hosts in the server's own network, up to thousands of them. Needs root.

WIREBIRD_HOSTS sets their number, up to 16,000."""

import ipaddress
import os
import resource
import socket
import struct
from pathlib import Path

from tests.harness import PATIENCE, WIREBIRD, Connection, Server, cleanup, expect, main, wait_for
from tests.nics.bench import IPV4, flush_neighbours, prepare_wire, shell

HOSTS = int(os.environ.get('WIREBIRD_HOSTS', 1500))
CLIENTS, SCANNERS = ipaddress.ip_network('10.227.64.0/18'), ipaddress.ip_network('10.227.128.0/17')
SCANNED = 22_000  # more than the table holds
SCANNER_MAC = bytes.fromhex('020000000009')


def checksum(data):
    return struct.pack('!H', 0xffff - int.from_bytes(data, 'big') % 0xffff)


def scan_frames(server_mac, source):
    """An ARP request and a SYN, whose answer makes the server use the new neighbour."""
    ethernet, target = server_mac + SCANNER_MAC, socket.inet_aton(IPV4)
    arp = struct.pack('!HHBBH6s4s6x4s', 1, 0x800, 6, 4, 1, SCANNER_MAC, source, target)
    ip = struct.pack('!BxH4xBB', 0x45, 40, 64, 6)
    ip += checksum(ip + source + target) + source + target
    tcp = struct.pack('!HHIIBBH', 1000, 4222, 1, 0, 0x50, 2, 1000)
    tcp += checksum(source + target + struct.pack('!HH', 6, 20) + tcp) + bytes(2)
    return ethernet + b'\x08\x06' + arp, ethernet + b'\x08\x00' + ip + tcp


def test_a_message_reaches_all_hosts_after_a_scan_without_a_new_resolution():
    prepare_wire(1500, 'multi_queue')
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    shell(f'ip route add local {CLIENTS} dev wire')
    with Server(WIREBIRD, '--nic', 'tap:wire', '--ip', IPV4 + '/16', '--no-huge', '--cores', 'any',
                host=IPV4, port=4222, workers=1) as server:
        publisher, clients = server.client(), []
        for number in range(HOSTS):
            source = str(CLIENTS[number]), 0
            clients.append(Connection(socket.create_connection((IPV4, 4222), PATIENCE, source)))
            clients[-1].command('CONNECT {"verbose":false}\r\nSUB news 1\r\n')
        wire = cleanup.enter_context(socket.socket(socket.AF_PACKET, socket.SOCK_RAW))
        wire.bind(('wire', 0))
        server_mac = bytes.fromhex(Path('/proc/net/arp').read_text().split()[-3].replace(':', ''))
        for number in range(SCANNED):
            for each in scan_frames(server_mac, SCANNERS[number].packed):
                wire.send(each)
            if number % 200 == 0:
                publisher.flush()
        wait_for('a full table', lambda: sum(server.samples('net_neighbours_evicted_total')) > 0)
        shell('echo 8 >/proc/sys/net/ipv4/conf/wire/arp_ignore')  # Linux stops answering ARP
        publisher.publish('news', 'hello')
        for each in clients:
            each.read_through(b'hello')


def test_the_previous_mac_address_of_a_tap_device_is_not_learnt():
    """The server changes that address, and its queues may deliver ARP requests in any order."""
    prepare_wire(1500, 'multi_queue')
    shell('ip link set wire address 02:00:00:00:01:01')
    Path('/proc/sys/net/ipv4/conf/wire/arp_ignore').write_text('0')
    early = cleanup.enter_context(socket.socket(type=socket.SOCK_DGRAM))
    early.setblocking(False)

    def is_ready_after_an_arp_request():
        flush_neighbours('wire')
        early.sendto(b'', (IPV4, 9))
        return server.is_ready()

    with Server(WIREBIRD, '--nic', 'tap:wire', '--ip', IPV4 + '/24', '--no-huge', '--cores', 'any',
                host=IPV4, port=4222, workers=1, wait=None) as server:
        wait_for('the server', is_ready_after_an_arp_request)
        wait_for('the counters', lambda: server.samples('net_neighbours_learnt_total')[0])
        expect(server.samples('net_neighbours_moved_total'), [0])


if __name__ == '__main__':
    main(globals())
