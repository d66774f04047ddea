#!/usr/bin/env python3
"""Routes over TLS, between wirebirds and with nats-server."""

import sys

from tests import harness as server
from tests.harness import expect
from tests.tls import lab
from tests.tls.lab import Client, Server, block


class Node(Server):
    """A server of a cluster. `to`: host and port of its routes."""

    def __init__(self, binary, tls, *to, **how):
        self.route_port, self.to = server.free_port(), to
        super().__init__(binary, self.text(tls), **how)

    def text(self, tls):
        urls = ', '.join(f'"nats://{host}:{port}"' for host, port in self.to)
        return f'cluster {{name: birds, port: {self.route_port}, routes: [{urls}]\n{tls}}}'

    def at(self, host=None):
        return host or self.host, self.route_port

    def has_routes(self, count):
        server.wait_for(f'{count} routes', lambda: self.page('/routez')['num_routes'] == count)


def exchange_messages(one, other):
    for source, target in ((one, other), (other, one)):
        writer, reader = (Client(each).greeted().logged_in() for each in (source, target))
        reader.command('SUB a 1\r\n')
        server.wait_for('the interest', lambda: writer.command('PUB a 0\r\n\r\n')
                        and b'MSG' in reader.command(''))
        text = '0123456789' * 30_000 + '!'
        writer.send(f'PUB a {len(text)}\r\n{text}\r\n')
        assert reader.read_through(b'!').endswith(text.encode())
        reader.close()  # it would not read the next round, and so delay the shutdown


def test_mixed_cluster_forms_by_name_and_by_gossip():
    tls = block(name='named')  # gossip tells addresses, which the certificate lacks
    with (Node(lab.oracle(), tls) as seed, Node(lab.ours(), tls, seed.at('localhost')) as second):
        second.has_routes(1)
        with Node(lab.ours(), tls, seed.at('localhost')) as third:
            exchange_messages(seed, second)
            exchange_messages(second, third)
        found = []
        for each in (seed, second):
            peer = Client(each, each.route_port).secured(lab.terms('server')).greeted()
            found.append([lab.about_tls(fields)
                          for fields in (peer.info, each.page('/varz')['cluster'])])
        expect(*found)


def test_a_server_that_gossip_names_needs_that_name():
    with Node(lab.oracle(), block()) as seed, Node(lab.ours(), block(), seed.at()) as one:
        one.has_routes(1)
        with Node(lab.oracle(), block(name='named') + 'advertise: localhost', seed.at()):
            one.has_routes(2)


def test_own_tcp_accepts_and_dials():
    with Node(lab.ours(), block(), tap=True) as one:
        with Node(lab.oracle(), block(), one.at()) as other:
            exchange_messages(one, other)
        with Node(lab.oracle(), block()) as other:
            one.to = [other.at('10.222.0.1')]  # the certificate is not for this address
            assert one.reload(one.text(block('insecure: true')))
            exchange_messages(one, other)


def test_insecure_dials_a_server_of_any_name():
    for binary in (lab.oracle(), lab.ours()):
        with (Node(lab.oracle(), block(name='elsewhere')) as other,
              Node(binary, block('insecure: true'), other.at()) as one):
            one.has_routes(1)


def test_a_dialled_server_needs_a_trusted_certificate_for_its_name():
    for name, error in (('stranger', 'unable to get local issuer'),
                        ('elsewhere', 'hostname mismatch')):
        with (Node(lab.oracle(), block(name=name)) as other,
              Node(lab.ours(), block(), other.at('localhost')) as one):
            one.logs('TLS handshake error: certificate verify failed: ' + error)
            one.has_routes(0)
            assert other.reload(other.text(block()))
            one.has_routes(1)


def admits(one, name):
    def attempt():
        peer = Client(one, one.route_port).secured(lab.terms(name)).greeted()
        peer.command(f'CONNECT {{"verbose":false,"name":"{name}","cluster":"birds"}}\r\n')
    return not lab.is_refused(attempt)


def test_peers_are_admitted_as_by_nats_server():
    names = (None, 'stranger', 'named', 'ann', 'bob')
    user = 'authorization {user: "ann@example.org", password: a}'
    for tls, admitted in ((block(), ['named', 'ann', 'bob']),
                          (block(f'pinned_certs: [{lab.pin("bob")}]'), ['bob']),
                          (block('verify_and_map: true') + user, ['ann']),
                          (block('verify_cert_and_check_known_urls: true'), ['named'])):
        for binary in (lab.oracle(), lab.ours()):
            with Node(binary, tls, ('localhost', 1), pages=None) as one:
                one.logs('Listening for route connections')
                expect((binary, [name for name in names if admits(one, name)]), (binary, admitted))


def test_new_certificates_keep_a_route_and_new_pins_close_it():
    with Node(lab.oracle(), block()) as other, Node(lab.ours(), block(), other.at()) as one:
        one.has_routes(1)
        route = one.page('/routez')['routes'][0]['rid']
        assert one.reload(one.text(block(name='renewed')))
        exchange_messages(one, other)
        expect(one.page('/routez')['routes'][0]['rid'], route)
        assert one.reload(one.text(block(f'pinned_certs: [{lab.pin("bob")}]')))
        one.logs('certificate not pinned')
        one.has_routes(0)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
