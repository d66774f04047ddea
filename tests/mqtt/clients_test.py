"""Mosquitto's clients, Paho and MQTT.js on both transports: plain, with TLS and over WebSocket."""

import os
import subprocess
import time

from tests.harness import PATIENCE, Skipped, certificates, expect, is_privileged, main, on_both
from tests.harness.programs import ROOT
from tests.mqtt import mosquitto
from tests.mqtt.brokers import Broker, accounts, exchange, wait_until_offline

USERS = accounts('rate_limit: {msgs_per_sec: 50}')


def listeners():
    return {}, {'mqtt': certificates.block(), 'websocket': certificates.block()}


def run_mosquitto(server, *flags):
    session = '-c', '-i', 'mosquitto', '-q', '2', *flags
    expect(mosquitto.receive(server, 'orders/+', *session, '-E').returncode, 0)
    wait_until_offline(server.client('a'), 'mosquitto')
    for qos in '12':
        assert mosquitto.publish(server, 'orders/1', qos, '-q', qos, *flags)
    expect(mosquitto.receive(server, 'other', *session, '-C', '2').stdout, '1\n2\n')
    assert mosquitto.publish(server, 'state', 'retained', '-r', *flags)
    server.wait_for_retained('state', {'state': 'retained'}, user='a')
    expect(mosquitto.receive(server, 'state', '-C', '1', *flags).stdout, 'retained\n')
    watcher = server.client('a').subscribe('will')
    mosquitto.subscriber(server, 't', '--will-topic', 'will', '--will-payload', 'x', *flags).kill()
    expect(watcher.take().body, 'x')
    assert 'not authorised' in mosquitto.receive(server, 't', *flags, '-P', 'wrong').stderr
    if not server.is_ours:
        return
    assert mosquitto.publish(server, 'five', 'x', '-r', '-V', '5', '-D', 'publish', 'user-property',
                             'k', 'v', '-D', 'publish', 'content-type', 'a/b', *flags)
    expect(mosquitto.receive(server, 'five', '-V', '5', '-C', '1', '-F', '%P %C %p', *flags).stdout,
           'k:v a/b x\n')


def run_clients(*servers):
    scripts, ca, urls = ROOT / 'tests/system/node', certificates.pair('ca')[0], []
    if not (scripts / 'node_modules/mqtt').exists():
        raise Skipped('important: run `npm ci` in tests/system/node (tools/test does)')
    for server in servers:
        secure = 's' if server.tls[False] else ''
        run_mosquitto(server, '-u', 'a', '-P', 'a', *(['--cafile', ca] if secure else []))
        exchange(server.device(user='a'), server.device(user='a', web=True), 'x' * 900_000)
        urls += (f'mqtt{secure}://{server.host}:{server.mqtt_port}',
                 f'ws{secure}://{server.host}:{server.web_port}/mqtt')
    commands = [['node', scripts / 'mqtt.mjs', '4']]
    if servers[0].is_ours:
        commands += (['node', scripts / 'mqtt.mjs', '5'],
                     ['/usr/bin/python3', ROOT / 'tests/mqtt/paho_client.py'])
    for command in commands:
        done = subprocess.run([*command, ca, *urls], capture_output=True, text=True,
                              timeout=2 * PATIENCE, check=False)
        assert (done.returncode, done.stdout) == (0, 'passed\n'), done.stderr[:2000]


@on_both
def test_on_kernel_sockets(binary):
    run_clients(Broker(binary, accounts(), websocket='no_tls: true, compression: true', workers=1),
                Broker(binary, accounts(), **listeners()[1], workers=4))


def test_on_the_own_stack():
    if not is_privileged() or 'WIREBIRD_HAVE_PORT' not in os.environ:
        raise Skipped('a TAP device needs root and a build with DPDK')
    host = certificates.TAP_ADDRESS
    for blocks in listeners():
        with Broker(more=USERS, **blocks, host=host, port=4222, listen=False, wait='ready',
                    flags=['--nic', 'tap:wbmqtt', '--ip', host + '/24', '--no-huge']) as server:
            for command in 'address add 10.222.0.1/24 dev wbmqtt', 'link set wbmqtt up':
                subprocess.run(['ip', *command.split()], check=True)
            run_clients(server)
            limited, began = server.device(user='u'), time.monotonic()
            for _ in range(20):
                limited.publish('t', 'x', 1)
            assert time.monotonic() - began > 0.2


if __name__ == '__main__':
    main(globals())
