#!/usr/bin/env python3
"""What a gateway sends, byte by byte, and how it treats peers and files that are wrong."""

import base64
import functools
import hashlib
import json
import socket
import subprocess

from tests import harness as server
from tests.harness import Client, Connection, expect, nodes
from tests.harness.nodes import BINARY, main
from tests.links.supercluster import ACCOUNTS, Site

LOGIN = 'authorization { user: g, password: p, timeout: 60 }'
STREAM_IMPORT = '''authorization { timeout: 60 }, system_account: SYS, accounts { SYS {}
  A { exports: [{stream: deliver}, {service: pull}, {service: "$JS.ACK.>"}, {service: "$JS.FC.>"}] }
  B { users: [{user: b, password: b}]
      imports: [{stream: {account: A, subject: deliver}}, {service: {account: A, subject: pull}},
                {service: {account: A, subject: "$JS.ACK.>"}},
                {service: {account: A, subject: "$JS.FC.>"}}] } }
'''


def hash_of(name):
    digits = '0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz'
    return ''.join(digits[each % 62] for each in hashlib.sha256(name.encode()).digest()[:6])


def info(**more):
    return 'INFO ' + json.dumps({
        'server_id': 'NPEER', 'headers': True, 'gateway': 'west', 'gateway_nrp': True,
        'gateway_iom': True, **more}) + '\r\n'


def connect(**more):
    return 'CONNECT ' + json.dumps({'gateway': 'west', 'user': 'g', 'pass': 'p', **more}) + '\r\n'


class West:
    """Wirebird as the cluster `east`, and the listener of the cluster that it dials."""

    def __init__(self, more='', in_gateway=LOGIN, accounts=ACCOUNTS):
        port = server.free_port()
        self.listener = nodes.cleanup.enter_context(socket.create_server(('127.0.0.1', port)))
        self.listener.settimeout(server.PATIENCE)
        self.ours = Site(BINARY, 'east', {'west': port}, more=accounts + more,
                         in_gateway=in_gateway)

    def accept(self):
        return Connection(self.listener.accept()[0])

    def outbound(self, interest=''):
        """Returns the connection that Wirebird has dialled, which carries its messages."""
        peer = self.accept()
        peer.lines_after(info() + interest)
        return peer

    def dial(self):
        peer = Connection(self.ours.gateway_port)
        peer.info = json.loads(peer.line('INFO')[5:])
        return peer

    def inbound(self):
        peer = self.dial()
        peer.send(connect() + info())
        return peer


def test_handshake_and_interest():
    west = West()
    client = Client(west.ours, 'a')
    client.send('SUB before 1\r\nSUB jobs q 2\r\nSUB jobs q 3\r\n')
    client.flush()
    outbound = west.accept()
    outbound.send(info())
    said = json.loads(outbound.line()[len('CONNECT '):])
    expect([said[key] for key in ('gateway', 'user', 'pass', 'name')],
           ['east', 'g', 'p', client.infos[0]['server_id']])
    expect(json.loads(outbound.line()[5:])['gateway_urls'],
           [f'127.0.0.1:{west.ours.gateway_port}'])
    inbound = west.inbound()
    assert all(inbound.info[key] for key in ('auth_required', 'gateway_iom', 'gateway_nrp'))
    switched, interest = [], set()
    while not {'RS+ A before', 'RS+ A jobs q 1'} <= interest:
        line = inbound.line()
        if line.startswith('RS+'):
            assert switched.count(line.split()[1]) == 2, line
            interest.add(line)
        elif 'gateway_cmd_payload' in line:
            switched.append(base64.b64decode(json.loads(line[5:])['gateway_cmd_payload']).decode())
    client.send('UNSUB 2\r\nSUB after 4\r\nUNSUB 3\r\n')
    expect(inbound.line(('RS+ A after', 'RS- A', 'RS+ A jobs q 2')), 'RS+ A after')
    expect(inbound.line('RS- A'), 'RS- A jobs q')
    assert not any(each.startswith('RS+') for each in outbound.lines_after(''))
    west.ours.wait_for_line('Gateway connection created to cluster "west"')
    west.ours.wait_for_line('Gateway connection created from cluster "west"')


def wait_for_interest(client, subject):
    """The client's worker may be another one than the gateway's."""
    client.subscribe('probe', 'p')

    def is_known():
        client.publish(subject, '', 'probe')
        client.flush()
        refused, client.messages = client.messages, []
        return not refused

    server.wait_for('interest in ' + subject, is_known)


def test_lines_of_messages_and_the_prefix_of_replies():
    west = West()
    outbound = west.outbound('RS+ A jobs q 1\r\nRS+ A plain\r\nRS+ A known\r\n')
    client = Client(west.ours, 'a')
    wait_for_interest(client, 'known')
    client.publish('jobs', 'hi')
    expect(outbound.line('RMSG A jobs'), 'RMSG A jobs | q 2')  # and no `+` without a reply
    prefix = f'_GR_.{hash_of("east")}.{hash_of(client.infos[0]["server_id"])}.'

    def line_of_request(before):
        client.send(before)
        client.publish('jobs', 'hi', 'in.1')
        return outbound.line('RMSG A jobs')

    server.wait_for('a prefix', lambda: line_of_request('UNSUB i\r\nSUB in.* i\r\n')
                    == f'RMSG A jobs + {prefix}in.1 q 2')
    inbound = west.inbound()
    client.subscribe('>', 'all')
    inbound.send(f'RMSG A {prefix}in.1 2\r\nok\r\nRMSG A in.end 0\r\n\r\n')
    client.take(lambda each: each.subject == 'in.end' and each.sid == 'i')
    expect(sorted((each.subject, each.sid) for each in client.messages if each.body == 'ok'),
           [('in.1', 'all'), ('in.1', 'i')])
    server.wait_for('a bare reply', lambda: line_of_request('') == 'RMSG A jobs + in.1 q 2')

    theirs = f'_GR_.{hash_of("west")}.abcdef.their.inbox'

    def response():
        inbound.send(f'RMSG A ask {theirs} 0\r\n\r\n')
        expect(client.take(lambda each: each.subject == 'ask').reply, 'their.inbox')
        client.publish('their.inbox', 'ok')
        client.publish('plain')
        return outbound.line(('RMSG A _GR_', 'RMSG A plain'))

    server.wait_for('a response with the prefix', lambda: response() == f'RMSG A {theirs} 2')
    ack = '$JS.ACK.s.c.1.1.1.1.0'
    inbound.send(f'RMSG A deliver _GR_.{hash_of("west")}.abcdef.{ack}@stored 0\r\n\r\n')
    expect(client.take(lambda each: each.subject == 'stored').reply, ack)
    assert not any(each.subject.startswith('_GR_') for each in client.messages)


def test_the_subject_of_a_new_consumers_acknowledgement_gets_the_prefix():
    port = server.free_port()
    west = West(f'leafnodes {{ listen: "127.0.0.1:{port}" }}\n')
    outbound = west.outbound('RS+ A deliver\r\n')
    wait_for_interest(Client(west.ours, 'a'), 'deliver')
    storage = Connection(port).greeted()
    storage.send('CONNECT {"name":"edge","user":"a","pass":"a"}\r\n')
    storage.line('LS+ deliver')
    ack = '$JS.ACK.s.c.1.1.1.1.0@stored'

    def reply():
        storage.send(f'LS- >\r\nLS+ >\r\nLMSG deliver {ack} 1\r\na\r\n')
        return outbound.line(('RMSG A deliver $', 'RMSG A deliver _GR_')).split()[3]

    server.wait_for('the prefix', lambda: (got := reply()).startswith('_GR_.') and
                    got.endswith('.' + ack))


def test_an_answer_to_jetstream_keeps_its_prefix_through_an_import():
    """The other cluster has announced no interest in the answers, so only the prefix leads on."""
    port = server.free_port()
    west = West(f'leafnodes {{ listen: "127.0.0.1:{port}" }}\n', accounts=STREAM_IMPORT)
    outbound, inbound = west.outbound('RS+ A pull\r\nRS+ B end\r\n'), west.inbound()
    site = server.Server(
        config=f'leafnodes {{ remotes: [{{url: "nats://b:b@127.0.0.1:{port}"}}] }}', workers=2)
    prefix = f'_GR_.{hash_of("west")}.abcdef.'

    def pushed(_):
        return 'deliver'

    def pulled(client):
        client.publish('pull', '', 'deliver')
        return outbound.line('HMSG A pull').split()[3]

    def is_routed(client, request, answer, suffix):
        inbound.send(f'RMSG A {request(client)} {prefix}{answer}{suffix} 0\r\n\r\n')
        expect(client.take(lambda each: each.reply.startswith('$JS.')).reply, answer)
        client.publish(answer)
        client.publish('end')
        return any(each.startswith(f'HMSG A {prefix}{answer} ')
                   for each in outbound.lines_through('RMSG B end'))

    ack = '$JS.ACK.s.c.1.1.1.1.0'
    cases = (pushed, ack, '@stored'), (pushed, '$JS.FC.s.c.1', ''), (pulled, ack, '@stored')
    for client in Client(west.ours, 'b'), site.client():
        server.settle([Client(west.ours, 'b')], [client.subscribe('deliver')])
        wait_for_interest(client, 'end')
        client.publish('end', 'last')
        outbound.line('last')
        for case in cases:
            # A server forgets a prefix after 2 s, for which a busy machine may pause.
            server.retry(f'the answer {case[1]}', functools.partial(is_routed, client, *case), 5)
        client.close()


def test_a_message_from_a_gateway_goes_to_no_other_and_an_unknown_account_blocks_nothing():
    west = West()
    outbound = west.outbound('RS+ UNKNOWN a\r\nRS+ A x\r\nRS+ A x q 1\r\nRS+ A end\r\n')
    client = Client(west.ours, 'a')
    wait_for_interest(client, 'end')
    client.subscribe('x')
    west.inbound().send('RMSG UNKNOWN a 1\r\nu\r\nRMSG A x | q 1\r\nx\r\n')
    expect(client.take().body, 'x')
    client.publish('end', 'now')
    assert not any(each.startswith('RMSG A x') for each in outbound.lines_through('now'))


def test_before_its_login_a_peer_can_only_send_connect():
    west = West()
    client = Client(west.ours, 'a')
    client.subscribe('>')
    message = 'RMSG A a 1\r\nx\r\n'
    for text in ('PING\r\n', info(), 'RS+ A a\r\n', message, connect() + message,
                 connect(**{'pass': 'wrong'}) + info() + message, connect() + connect(),
                 connect(user='') + info() + message, 'CONNECT {\r\n' + info() + message,
                 'CONNECT {"name":"' + 'x' * 200_000):
        peer = west.dial()
        peer.send(text)
        answer = peer.rest().decode()
        assert 'RS+' not in answer and 'PONG' not in answer, (text[:80], answer)
    client.flush()
    expect(client.messages, [])
    west.ours.wait_for_line('Gateway from 127.0.0.1 failed: Authentication Failure')


def test_wrong_peers_are_told_why():
    west = West(in_gateway='reject_unknown_cluster: true, authorization { timeout: 60 }')
    for text, error in (
            ('CONNECT {"lang":"py"}\r\n', 'attempted to connect to gateway port'),
            (connect(gateway='north'), 'Connection to gateway "north" rejected'),
            (connect(gateway='east'), 'Connection to gateway "east" rejected'),
            (connect(gateway="a'\r\nb"), 'Connection to gateway "a???b" rejected'),
            (connect() + info(gateway_iom=False), 'need interest-only mode'),
            (connect() + 'INFO {"gateway":1}\r\n', 'malformed INFO')):
        peer = west.dial()
        peer.send(text)
        assert error in peer.rest().decode(), error
        west.ours.wait_for_line(error)

    def answer_to_a_wrong_name():
        peer = west.accept()  # Wirebird may have given up on this one meanwhile
        peer.send(info(gateway='north'))
        return peer.rest().decode()

    answer = server.wait_for('an answer', answer_to_a_wrong_name)
    assert 'wanted to connect to "west", this is "north"' in answer and 'CONNECT' not in answer


def test_a_malformed_line_closes_that_link_alone():
    west = West()
    good, client = west.inbound(), Client(west.ours, 'a')
    client.subscribe('a')
    for line in ('NONSENSE', 'RMSG A a', 'RMSG A a -1', 'RMSG A a r q 1', 'RS+', 'HMSG A a 9 3',
                 'RMSG A a 1\r\nxyz'):
        bad = west.inbound()
        bad.lines_after('')
        bad.send(line + '\r\n')
        bad.rest()
        good.send('RMSG A a 2\r\nok\r\n')
        expect(client.take().body, 'ok')
    west.ours.wait_for_line('Gateway connection closed: Protocol Violation')
    for subject in ('_GR_.', '_GR_.a.b.c', '_GR_.aaaaaa.bbbbbb.', '_GR_.aaaaaa.bbbbbb.a'):
        good.send(f'RMSG A {subject} 0\r\n\r\nRMSG A a {subject} 2\r\nok\r\n')
        expect(client.take().body, 'ok')


def test_silent_peers_are_closed_and_dialled_again():
    west = West('ping_interval: "200ms", ping_max: 2\n')
    expect(west.accept().rest(), b'')  # it never sends INFO

    def is_closed_as_stale():
        peer = west.accept()
        peer.send(info())
        return "-ERR 'Stale Connection'" in peer.rest().decode()

    server.wait_for('a stale connection', is_closed_as_stale)
    assert "-ERR 'Stale Connection'" in west.inbound().rest().decode()


def test_a_gateway_that_reads_nothing_stalls_no_client():
    west = West('max_pending: 4MB, write_deadline: "1s"\n')
    west.outbound('RS+ A bulk\r\n')
    publisher, other = Client(west.ours, 'a'), Client(west.ours, 'a')
    wait_for_interest(publisher, 'bulk')
    other.subscribe('local')

    def is_closed():
        for _ in range(20):
            publisher.publish('bulk', 'x' * 50_000)
        publisher.publish('local')
        other.take()
        return 'Gateway connection closed: Slow Consumer' in west.ours.read_log()

    server.wait_for('the end of the gateway', is_closed)
    west.outbound()


def test_gossip_has_a_limit():
    west = West()
    closed = f'127.0.0.1:{server.free_port()}'
    west.outbound(''.join(info(gateway=f'c{i}', gateway_cmd=1, gateway_urls=[closed])
                          for i in range(400)) + info(gateway_urls=[closed]))
    server.wait_for('attempts', lambda: west.ours.read_log().count('connect to gateway "c') >= 50)
    assert 'gateway "c200"' not in west.ours.read_log()


def test_errors_of_the_configuration():
    for text, error in (
            ('gateway { name: a }', 'has no port specified'),
            ('gateway { port: 7222 }', 'gateway has no name'),
            ('gateway { name: "a b", port: 7222 }', 'cannot contain spaces'),
            ('gateway { name: a, port: 7222 }, cluster { name: b }', 'cluster name conflicts'),
            ('gateway { name: a, port: 7222, gateways: [{name: b}] }', '"b" has no URL'),
            ('gateway { name: a, port: 7222, gateways: [{url: "nats://b:1"}] }', 'has no name'),
            ('gateway { name: a, port: 7222, gateways: b }', 'to be an array'),
            ('gateway { name: a, port: 7222, nonsense: 1 }', 'unknown field "nonsense"'),
            ('gateway { name: a, port: 7222, authorization { token: t } }', 'support tokens'),
            ('gateway { name: a, port: 7222, tls { cert_file: no, key_file: no } }', 'tls'),
            ('gateway { name: a, port: 7222, tls { cert_file: "c", key_file: "k", ca_file: a } }',
             'X509')):
        for more, code in (('', 1), ('\nignore_unsupported: true', 0)):
            done = subprocess.run([BINARY, '-t', '-c', nodes.configuration(text + more)],
                                  capture_output=True, text=True, check=False)
            assert done.returncode == code and (code == 0 or error in done.stderr), (text, done)


if __name__ == '__main__':
    main(globals())
