"""Short runs of the loads of perf/ice, which judge counts and no time. Needs root."""

import os

from common import cli, processes, servers
from comparison import ice
from tests import harness

OPTIONS = cli.parser_of('dpdk_table').read(['--brief', '--build', os.environ['WIREBIRD_BUILD']])
OPTIONS.seconds = 0.02
PROGRAM = OPTIONS.path_of('binary')
RELAY = 'relay senders=600'
LOADS = [RELAY, 'fan-in senders=50', 'requests senders=20 tls=1', 'ticks senders=2',
         'pairs senders=2 size=1024 quiet=1', 'fan-out readers=300',
         'fan-out senders=2 readers=300 window=3', 'lone size=64']


def test_every_load_arrives_whole_on_both_transports():
    for load in LOADS:
        for run in ice.on_rings, ice.on_sockets:
            assert run.__wrapped__(OPTIONS, load, PROGRAM)['ns'] > 0  # the test has its own scope


def test_bare_forwarding_returns_a_packet_for_each_message():
    figures = ice.on_rings.__wrapped__(OPTIONS, f'{RELAY} bare=1 ms=100', PROGRAM)
    assert 0.9 < figures['packets_out'] < 1.1, figures


def test_callgrind_counts_the_worker_and_not_the_model():
    figures = ice.counted.__wrapped__(OPTIONS, 'pairs size=1400 bare=1', PROGRAM, None)
    assert 100 < figures['instructions'] < 700 and figures['misses'] > 0, figures


def test_a_surplus_message_fails_the_run():
    server = servers.start(PROGRAM, workers=1)
    generator = processes.Background(OPTIONS.path_of('socket_load'), server.port, 'relay ms=20')
    generator.read_line('paused')
    server.client().command('PUB dev.0.100000 0\r\n\r\n')
    output, _ = generator.child.communicate(timeout=harness.PATIENCE)
    assert generator.child.returncode == 1 and 'bytes too many' in output, output


if __name__ == '__main__':
    harness.main(globals())
