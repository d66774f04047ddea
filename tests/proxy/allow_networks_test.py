#!/usr/bin/env python3
"""`allow_networks` on each listener, on kernel sockets and on our own stack. The allowed peer has
the address that the tests of the PROXY protocol give their balancer."""

import socket
import subprocess

from tests.harness import (PATIENCE, WIREBIRD, Connection, Server, cleanup, connect, expect,
                           folder, free_port, main, wait_for)
from tests.proxy.listeners_test import BALANCER, UPGRADE, exchange, line, serving
from tests.tls import lab

ALLOWED = 'allow_networks: ["::ffff:127.0.0.8/126", "10.222.0.9", "2001:db8::/32"]'
NONE_OF_OURS = 'allow_networks: [192.0.2.0/24]'
MQTT_CONNECT = b'\x10\x0d\0\4MQTT\4\2\0\0\0\1a'
SYN_SENT = 2
AMBIGUOUS = 'it is unclear whether it restricts the client port'


def refusals(server, listener):
    return server.count('worker_disallowed_' + listener)


def expect_refusal(server, tap, port, listener, source=None):
    before = refusals(server, listener)
    with socket.socket() as peer:
        peer.bind((source or '', 0))
        peer.setblocking(False)
        peer.connect_ex((server.host, port))
        wait_for(f'a refusal of {listener}', lambda: refusals(server, listener) > before)
        if tap:
            expect(peer.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0], SYN_SENT)
            expect(server.json_of('/netz')['devices'][0]['half_open'], 0)
        else:
            peer.settimeout(PATIENCE)
            expect(peer.recv(1), b'')


def test_each_listener_has_its_own_list():
    for tap, allowed in BALANCER.items():
        ports = {name: free_port() for name in ('routes', 'gateways', 'leafnodes', 'websocket',
                                                'mqtt')}
        with serving(f"""{ALLOWED}, server_name: a, accounts {{ SYS {{}} }}, system_account: SYS
                     cluster {{ name: c, port: {ports['routes']}, {ALLOWED} }}
                     gateway {{ name: c, port: {ports['gateways']}, {ALLOWED} }}
                     leafnodes {{ port: {ports['leafnodes']}, {ALLOWED} }}
                     websocket {{ port: {ports['websocket']}, no_tls: true, {ALLOWED} }}
                     mqtt {{ port: {ports['mqtt']}, {ALLOWED} }}""", tap) as server:
            for listener, port in (ports | {'clients': server.port}).items():
                expect(refusals(server, listener), 0)
                expect_refusal(server, tap, port, listener)
                # An MQTT server answers a CONNECT of an unknown version without its storage.
                request, end = {'websocket': (UPGRADE, b' 101 '),
                                'mqtt': (MQTT_CONNECT.replace(b'T\4', b'T\7'), b'\x20')
                                }.get(listener, (b'', b'INFO'))
                assert end in exchange((server.host, port), allowed, b'', request, end), listener
            server.wait_for_line('[WRN] mqtt allow_networks has refused ')
            # On our own stack, a repeated SYN may still raise the counters between two requests.
            wait_for('all refusals among the drops', lambda: (
                sum(refusals(server, each) for each in (*ports, 'clients'))
                == sum(server.samples('drops_total', 'what="client",reason="allow_networks"'))
                == sum(each['drops'].get('client.allow_networks', 0)
                       for each in server.json_of('/workerz')['workers'])))


def test_the_tcp_peer_counts_and_not_the_proxy_header():
    for tap, balancer in BALANCER.items():
        port = free_port()
        with serving(f"""proxy_protocol: true, {ALLOWED}
                     websocket {{ port: {port}, no_tls: true, proxy_protocol: true }}
                     leafnodes {{ port: {free_port()}, {ALLOWED} }}
                     mqtt {{ port: {free_port()}, {NONE_OF_OURS} }}""", tap) as server:
            assert b'INFO' in exchange((server.host, server.port), balancer, line('192.0.2.7'))

            def is_upgraded(path, source):
                return b' 101 ' in exchange((server.host, port), source,
                                            line('192.0.2.7') if source else b'',
                                            UPGRADE.replace(b'/', path, 1))

            assert is_upgraded(b'/', None) and is_upgraded(b'/leafnode', balancer)
            assert not is_upgraded(b'/leafnode', None) and not is_upgraded(b'/mqtt', balancer)
            server.counts('worker_disallowed_leafnodes', 1)
            server.counts('worker_disallowed_mqtt', 1)


def test_a_reload_applies_to_new_connections_and_cannot_omit_the_list():
    for tap, other in BALANCER.items():
        with serving('', tap) as server:
            assert 'Access: by address' not in server.read_log()
            client, rest = connect(server), server.file.read_text()
            assert server.reload(rest + ALLOWED)
            for _ in range(3):
                expect_refusal(server, tap, server.port, 'clients')
            client.command('')
            server.wait_for_line('[WRN] allow_networks has refused ')
            assert not server.reload(rest)
            assert server.has_logged('clients could connect from every address, because')
            assert server.reload(rest + NONE_OF_OURS)
            expect_refusal(server, tap, server.port, 'clients', other)
            assert server.reload(rest + 'allow_networks: ["0.0.0.0/0", "::/0"]')
            connect(server)
            assert server.reload(rest)
            expect(server.read_log().count('allow_networks has refused '), 1)


def test_the_access_line_names_open_listeners_and_other_connections_pass():
    path, hub_port = folder() / 'socket', free_port()
    with serving(f'leafnodes {{ port: {hub_port} }}') as hub, serving(f"""{NONE_OF_OURS}
            unix_socket {{ path: "{path}" }}, services {{ gateway: "127.0.0.1:{free_port()}" }}
            websocket {{ port: {free_port()}, no_tls: true }}
            leafnodes {{ port: {free_port()}, {NONE_OF_OURS}
                         remotes: [{{url: "nats://127.0.0.1:{hub_port}"}}] }}""") as server:
        assert server.has_logged(
            'Access: by address: clients from 192.0.2.0/24; leaf nodes from 192.0.2.0/24; '
            'WebSocket clients from every address; http gateway from every address; '
            'monitoring pages from every address\n')
        wait_for('the dialled connection', lambda: hub.json_of('/leafz')['leafnodes'] == 1)
        local = cleanup.enter_context(socket.socket(socket.AF_UNIX))
        local.settimeout(PATIENCE)
        local.connect(str(path))
        Connection(local).greeted()


def check(config, flag='--effective'):
    file = folder() / 'conf'
    file.write_text(config)
    ended = subprocess.run([WIREBIRD, '-c', file, flag], text=True, capture_output=True,
                           timeout=PATIENCE, check=False)
    return ended.stdout + ended.stderr


def test_an_empty_or_invalid_list_is_an_error():
    for block in ('@', 'cluster { port: 1, @ }', 'gateway { name: a, port: 1, @ }',
                  'leafnodes { port: 1, @ }', 'websocket { port: 1, no_tls: true, @ }',
                  'cluster { port: 2 }, mqtt { port: 1, @ }'):
        for networks, error in (('[]', 'allow_networks is empty'), ('""', 'is not of the form'),
                                ('[10.0.0.0/33]', '"10.0.0.0/33" is not of the form')):
            shown = check(block.replace('@', 'allow_networks: ' + networks))
            assert error in shown, (block, shown)


def test_a_variable_with_the_exact_name_cannot_leave_the_client_port_open():
    part = folder() / 'part.conf'
    part.write_text(NONE_OF_OURS)
    for config in (NONE_OF_OURS, f'{NONE_OF_OURS}, ignore_unsupported: true',
                   f'include "../{part.parent.name}/part.conf"',
                   'ALLOW_NETWORKS = [192.0.2.0/24], allow_networks: $ALLOW_NETWORKS'):
        for use in 'monitor_allow: $allow_networks', 'monitor_allow: [$allow_networks, "::1"]':
            shown = check(f'{config}\n{use}', '-t')
            assert AMBIGUOUS in shown and 'is valid' not in shown, shown
    ambiguous = f'{NONE_OF_OURS}, monitor_allow: $allow_networks'
    refused = Server(config=ambiguous, wait=None)
    assert refused.wait_for_end() == 1 and AMBIGUOUS in refused.log, refused.log
    running = Server(config='')
    assert not running.reload(ambiguous) and running.has_logged(AMBIGUOUS)


def test_both_remedies_of_the_refusal_work():
    shared = 'NETWORKS = [192.0.2.0/24], monitor_allow: $NETWORKS\n'
    assert 'is open to the network' in check(shared, '-t')
    assert 'clients from 192.0.2.0/24' in check(shared + 'allow_networks: $NETWORKS', '-t')


def test_an_older_file_may_have_a_variable_with_another_spelling():
    for name in 'ALLOW_NETWORKS', 'Allow_Networks':
        with lab.Server(WIREBIRD, f'{name} = [192.0.2.0/24], monitor_allow: ${name}') as server:
            assert server.has_logged('allow_networks is used as a variable')
            connect(server)


def test_the_check_names_the_networks_of_a_restricted_port():
    for config in (NONE_OF_OURS, f'{NONE_OF_OURS}, authorization {{ token: t }}',
                   'ALLOW_NETWORKS = [192.0.2.0/24], allow_networks: $ALLOW_NETWORKS',
                   f'{NONE_OF_OURS}, ALLOW_NETWORKS: $allow_networks',
                   f'{NONE_OF_OURS}, cluster {{ port: 1, allow_networks: $allow_networks }}'):
        shown = check(config, '-t')
        assert 'Access: by address: clients from 192.0.2.0/24' in shown, shown
        assert 'variable' not in shown and 'open to the network' not in shown, shown
        assert shown.endswith(' is valid\n'), shown
    assert 'routes from 192.0.2.0/24' in shown, shown


if __name__ == '__main__':
    main(globals())
