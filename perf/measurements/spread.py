# mypy: allow-untyped-calls
"""The workers that busy publishers use when they start in turn.

Quiet clients connect before and between the publishers, so taking turns is not enough. The fake NIC
of tests/nics has an RSS table. It needs root. The exit code is 1 if more than one worker stays
without a publisher.
"""

import os
import random
import time

from common import namespaces, processes
from common.options import WIREBIRD, Options, Parser
from common.servers import Server
from common.tables import Output, Row, Table
from tests import harness
from tests.nics.bench import IPV4, running

BATCH_SECONDS = 0.02
TRANSPORTS = ('sockets', 'TAP', 'a fake NIC')


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.program('--fake-nic', 'tests/nics/libfake_nic.so')
    parser.number('--workers', 16, 2, 'and as many publishers')
    parser.number('--rate', 50_000, about="of each publisher's messages")
    parser.number('--pause', 0.3, about='seconds between publishers')
    parser.number('--quiet', 500, 10, 'clients that connect first', allows_zero=True)
    parser.number('--seed', 1)
    parser.rows(TRANSPORTS)


def start(options: Options, transport: str) -> Server:
    program = options.path_of('binary')
    if transport == 'sockets':
        return Server(program, workers=options.workers)
    namespaces.create_wire('multi_queue' if transport == 'TAP' else '')
    if transport == 'TAP':
        return Server(program, '--nic', 'tap:wire', '--ip', f'{IPV4}/24', host=IPV4,
                      workers=options.workers)
    os.environ['WIREBIRD_BINARY'] = program
    server: Server = harness.cleanup.enter_context(
        running('ice', workers=options.workers, library=options.path_of('fake_nic')))
    return server


@processes.scope()
def row(options: Options, transport: str) -> Row:
    def publish_for(seconds: float) -> None:
        for _ in range(round(seconds / BATCH_SECONDS)):
            time.sleep(BATCH_SECONDS)
            for publisher in publishers:
                publisher.send(b'PUB load 0\r\n\r\n' * batch)

    server, choices = start(options, transport), random.Random(options.seed)
    batch = max(1, int(options.rate * BATCH_SECONDS))
    publishers: list[harness.Client] = []
    for index in range(options.workers):
        for _ in range(choices.randrange(4) + (0 if index else options.quiet)):
            server.client()
        publishers.append(server.client())
        publish_for(options.pause)
    publish_for(0.5)  # until the counters show the last publisher
    used = sum(worker['in_msgs'] >= batch for worker in server.json_of('/workerz')['workers'])
    options.check(used >= options.workers - 1, f'the workers in use on {transport}')
    return (f'workers that {options.workers} busy publishers use on {transport}',
            f'{used} of {options.workers}')


def measure(options: Options) -> Output:
    yield Table(('Measurement', WIREBIRD),
                (row(options, transport) for transport in options.select(TRANSPORTS)))
