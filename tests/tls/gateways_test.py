#!/usr/bin/env python3
"""Gateways with TLS and passwords, on both transports, with Wirebird and with nats-server."""

import sys

from tests import harness as server
from tests.tls import lab

HASHED = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW'  # of U*U


def gateway(name, port, more, url='', in_remote=''):
    other = 'west' if name == 'east' else 'east'
    remote = f'{{ name: {other}, url: "{url}"\n{in_remote} }}' if url else ''
    return f'gateway {{ name: {name}, port: {port}\n{more}\ngateways: [{remote}] }}'


def check_requests(one, other):
    for first, second in ((one, other), (other, one)):
        requester, responder = (lab.Client(each).greeted().logged_in() for each in (first, second))
        subject = f'ask.{first.port}'
        responder.command(f'SUB {subject} q 1\r\n')
        requester.command('SUB in 1\r\n')
        server.wait_for('a request', lambda: requester.command(f'PUB {subject} in 0\r\n\r\n')
                        and f'MSG {subject} 1 in 0'.encode() in responder.command(''))
        large = 'PUB in 100000\r\n' + 'x' * 100_000 + '\r\n'
        server.wait_for('a response', lambda: responder.command(large)
                        and b'MSG in 1 100000' in requester.command(''))
        for each in (requester, responder):
            each.close()


def test_tls_and_passwords_on_both_transports():
    secured = lab.block() + f'authorization {{ user: g, password: "{HASHED}", timeout: 60 }}'
    for tap, peer, rules in ((False, lab.ours(), secured), (False, lab.oracle(), secured),
                             (True, lab.newest_oracle() or lab.newer_oracle(), secured),
                             (True, lab.ours(), '')):
        east, west = server.free_port(), server.free_port()
        ours, theirs = (lab.TAP_ADDRESS, '10.222.0.1') if tap else ('localhost', '127.0.0.1')
        # No certificate has the kernel's address on the TAP device.
        trusting = lab.block('insecure: true') if tap and rules else ''
        texts = (gateway('east', east, f'{rules}\nadvertise: "{ours}"',
                         f'nats://g:U*U@{theirs}:{west}', trusting),
                 gateway('west', west, rules, f'nats://g:U*U@{ours}:{east}'))
        with (lab.Server(lab.ours(), texts[0], '--workers', '2', '--cores', 'any', tap=tap) as one,
              lab.Server(peer, texts[1]) as two):
            check_requests(one, two)


def test_wrong_certificates_and_passwords_are_refused():
    login = 'authorization { user: g, password: p, timeout: 60 }'
    east = server.free_port()
    with lab.Server(lab.ours(), gateway('east', east, lab.block() + login)) as ours:
        for password, in_remote, logged_by_us, logged_by_them in (
                ('wrong', '', 'failed: Authentication Failure', 'Authorization Violation'),
                ('p', lab.block(name='stranger'), 'TLS handshake error', ''),
                ('p', lab.block(f'pinned_certs: [{lab.pin("ann")}]'), '', 'not pinned')):
            text = gateway('west', server.free_port(), lab.block(),
                           f'nats://g:{password}@localhost:{east}', in_remote)
            # Usually only the first failure is logged, which on a busy machine may be a timeout.
            with lab.Server(lab.ours(), text + '\nconnect_error_reports: 1') as theirs:
                server.wait_for('the refusal', lambda: logged_by_us in ours.read_log()
                                and logged_by_them in theirs.read_log())
                lab.expect(ours.page('/gatewayz')['inbound_gateways'], {})


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
