#!/usr/bin/env python3
"""Leaf connections with TLS and over WebSocket, in both roles and on both transports."""

import os
import sys

from tests import harness as server
from tests.tls import lab
from tests.tls.gateways_test import check_requests

LOGIN = 'authorization { user: l, password: p, timeout: 60 }'


def spoke_of(url, more=''):
    return ('connect_error_reports: 1\n'  # on a busy machine the first failure may be a timeout
            f'leafnodes {{ remotes: [{{ url: "{url}", first_info_timeout: "60s"\n{more} }}] }}')


def roles(*peers):
    return [(lab.ours(), lab.ours()), *((lab.ours(), each) for each in peers if each),
            *((each, lab.ours()) for each in peers if each)]


def check_pair(binaries, of_hub, of_spoke):
    if binaries[1] == lab.oracle():
        of_spoke = of_spoke.replace('first_info_timeout: "60s"', '')
    with lab.Server(binaries[0], of_hub) as hub, lab.Server(binaries[1], of_spoke) as spoke:
        check_requests(hub, spoke)


def test_tls_after_and_before_info():
    for first, peer in (('', lab.oracle()), ('handshake_first: true', lab.newest_oracle())):
        for binaries in roles(peer):
            port = server.free_port()
            check_pair(binaries,
                       f'leafnodes {{ port: {port}, {LOGIN}\n{lab.block("verify: true", first)} }}',
                       spoke_of(f'tls://l:p@localhost:{port}', lab.block(first, name='ann')))


def test_websocket_with_and_without_tls_and_masks():
    for scheme, peer, more in (('ws', lab.oracle(), ''), ('wss', lab.newest_oracle(), ''),
                               ('ws', lab.newest_oracle(), 'ws_no_masking: true')):
        path = '' if peer == lab.oracle() else '/in/front/'  # 2.9.10 puts it behind /leafnode
        for binaries in roles(peer):
            port = server.free_port()
            listener, trust = (lab.block(), lab.block(name=None)) if scheme == 'wss' else (
                'no_tls: true', '')
            check_pair(binaries,
                       f'ws {{ port: {port}\n{listener} }}\nleafnodes {{ port: -1, {LOGIN} }}',
                       spoke_of(f'{scheme}://l:p@localhost:{port}{path}', f'{more}\n{trust}'))


def test_both_roles_on_the_own_stack():
    peer, flags = lab.newest_oracle() or lab.ours(), ('--workers', '2', '--cores', 'any')
    for tls, trust in (('', ''), (lab.block(), lab.block('insecure: true')),
                       ('compression: s2_fast', 'compression: s2_fast')):
        port = server.free_port()
        hub = f'leafnodes {{ port: {port}, {LOGIN}\n{tls} }}'
        with (lab.Server(lab.ours(), hub, *flags, tap=True) as ours,
              lab.Server(peer, spoke_of(f'nats://l:p@{lab.TAP_ADDRESS}:{port}', trust)) as theirs):
            check_requests(ours, theirs)
        with (lab.Server(peer, hub) as theirs,
              lab.Server(lab.ours(), spoke_of(f'nats://l:p@10.222.0.1:{port}', trust), *flags,
                         tap=True) as ours):
            check_requests(ours, theirs)


def test_a_certificate_names_the_user_and_wrong_ones_are_refused():
    port = server.free_port()
    hub = (f'accounts {{ A {{}} }}\nleaf {{ port: {port}\n{lab.block("verify_and_map: true")}\n'
           'authorization { timeout: 60, users: [{user: "CN=ann", account: A}] } }')
    with lab.Server(lab.ours(), hub) as ours:
        url = f'nats://localhost:{port}'
        for in_remote, logged in ((lab.block(name='server'), 'Authorization Violation'),
                                  ('', 'TLS handshake error'),  # an unknown authority
                                  (lab.block(f'pinned_certs: [{lab.pin("ann")}]'), 'not pinned')):
            with lab.Server(lab.ours(), spoke_of(url, in_remote)) as spoke:
                spoke.logs(logged)
                lab.expect(ours.page('/leafz')['leafnodes'], 0)
        with lab.Server(lab.ours(), spoke_of(url, lab.block(name='ann'))):
            leaves = server.wait_for('the leaf node', lambda: ours.page('/leafz')['leafs'])
            lab.expect(leaves[0]['account'], 'A')


@server.on_both
def test_a_remote_without_ca_file_trusts_the_authorities_of_the_system(binary):
    address = f'127.0.0.1:{server.free_port()}'
    hub = server.Server(config=f'leafnodes {{ listen: "{address}", {lab.block()} }}')
    for scheme, more in ('nats', ''), ('tls', 'tls { timeout: 60 }'):
        spoke = server.Server(binary, config=spoke_of(f'{scheme}://{address}', more),
                              env=os.environ | {'SSL_CERT_FILE': lab.pair('ca')[0]})
        server.settle([hub.client()], [spoke.client()])


def test_websocket_needs_the_block_leafnodes():
    port = server.free_port()
    with (lab.Server(lab.ours(), f'websocket {{ port: {port}, no_tls: true }}'),
          lab.Server(lab.ours(), spoke_of(f'ws://127.0.0.1:{port}')) as spoke):
        spoke.logs('status 404')


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
