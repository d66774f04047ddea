#!/usr/bin/env python3
"""The installed arm64 package on an arm64 kernel. tools/soak arm64 runs this in the guest."""

import os
import pathlib
import platform

from tests.harness import Server, certificates, cluster, expect, main, settle, wait_for
from tests.harness.processes import children_of, status_of
from tests.packaging.shipped import assert_sub_receives_from_pub, output

INSTALLED = '/usr/bin/wirebird'


def assert_messages_arrive(publisher, *subscribers):
    """The sizes lie around those of the vector code and of shared blocks."""
    for each in subscribers:
        each.subscribe('größe.>')
    settle([publisher], subscribers)
    sent = [(f'größe.{"x" * (size % 40 + 1)}', 'é' * size) for size in (*range(80), 2048, 200_000)]
    for subject, body in sent:
        publisher.publish(subject, body)
    for each in subscribers:
        for wanted in sent:
            message = each.take(lambda found: found.subject.startswith('größe.'))
            expect((message.subject, message.body), wanted)


def test_the_package_carries_a_message_with_its_user_and_configuration():
    expect(platform.machine(), 'aarch64')
    expect(output('dpkg-query', '-W', '-f', '${Architecture} ${Status}', 'wirebird'),
           'arm64 install ok installed')
    with Server(INSTALLED, '--config', '/etc/wirebird/wirebird.conf', listen=False, wait='ready',
                user='wirebird', group='wirebird'):
        assert_sub_receives_from_pub([INSTALLED])


def test_control_serves_its_endpoints_within_its_seccomp_filters():
    with Server(INSTALLED, '--catalogue', workers=2) as server:
        assert_messages_arrive(server.client(), server.client(), server.client())
        wait_for('the catalogue', lambda: server.json_of('/servicez').get('catalogue'))
        for target in '/varz', '/connz?subs=1', '/subsz', '/routez', '/metrics', '/':
            assert server.text_of(target)
        control = server.child_named('wirebird-control')
        services, = children_of(control)
        for process in control, services:
            for thread in pathlib.Path(f'/proc/{process}/task').iterdir():
                expect(status_of(thread.name)['Seccomp'], ['2'])
    assert 'system call' not in server.log, server.log


def test_messages_cross_tls_and_a_route():
    servers = cluster([INSTALLED] * 2, certificates.block('timeout: 30'))
    assert_messages_arrive(*(each.client(tls=certificates.context()) for each in servers))
    for each in servers:
        assert 'system call' not in each.read_log(), each.log


def test_messages_cross_dpdk_and_the_own_stack():
    with Server(INSTALLED, '--nic', 'tap:wb0', '--ip', '10.222.0.2/24', listen=False, wait='ready',
                host='10.222.0.2', port=4222) as server:
        output('ip', 'address', 'add', '10.222.0.1/24', 'dev', 'wb0')
        output('ip', 'link', 'set', 'wb0', 'up')
        assert_messages_arrive(server.client(), server.client())


def test_the_files_of_the_image_carry_a_message():
    root = os.environ['WIREBIRD_IMAGE']
    for name in 'dev', 'proc', 'sys':
        output('mount', '--bind', f'/{name}', f'{root}/{name}')
    inside = ['chroot', '--userspec=10001:10001', root, '/usr/local/bin/wirebird']
    with Server(*inside, '--config', '/etc/nats/nats-server.conf', listen=False, http_port=8222):
        assert_sub_receives_from_pub(inside)
        output(*inside[:-1], '/usr/local/bin/healthcheck')


if __name__ == '__main__':
    main(globals())
