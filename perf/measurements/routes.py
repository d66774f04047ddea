# mypy: allow-untyped-calls
"""What a route costs a message, and how a server learns a million subjects of a peer.

messages  A publisher and a subscriber use one server, and then two. The CPU time is that of all
          servers. By default, the nats-server is the one on the PATH.
subjects  A client of one Wirebird subscribes. The other one learns the subjects, and forgets them
          when the first is killed.
"""

import functools
import os
import shutil
import time

from common import processes, rounds, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.servers import Server
from common.tables import Output
from tests import harness

PARTS = ('messages', 'subjects')
BATCH = 10_000
IDLE_SHARE = 0.3  # Polling /workerz keeps a worker less busy than this, and removing subjects more.


def sizes(text: str) -> list[int]:
    return [int(word) for word in text.split(',')]


def add_options(parser: Parser) -> None:
    parser.servers()
    if installed := shutil.which('nats-server'):
        parser.set_defaults(nats_server=installed)
    parser.load_tool()
    parser.rounds()
    parser.seconds(2)
    parser.add_argument('--sizes', type=sizes, default='16,128,1024', help='default %(default)s')
    parser.add_argument('--in-groups', action='store_true', help='the subscriber is a queue member')
    parser.number('--subjects', 1_000_000, 20_000)
    parser.rows(PARTS)


@processes.scope()
def messages(size: int, count: int, options: Options, program: str) -> Figures:
    nodes = servers.cluster(program, count)
    meter = usage.Meter(*nodes)
    report = servers.bench(options, nodes[-1:], 'throughput', '--size', size, '--publish-to',
                           servers.address_of(nodes[0]),
                           *(['--in-groups'] if options.in_groups else []), seconds=options.seconds)
    label = f'{size} B {"across a route" if count > 1 else "on one server"}'
    return {Metric(f'{label}: messages per second', more_is_better=True):
            report['delivered_per_second'],
            Metric(f'{label}: CPU per message', 'ns'):
                rounds.ratio(1e9 * meter.cpu_seconds(), report['delivered'])}


def wait_until_idle(node: Server) -> None:
    def busy_ns() -> int:
        return sum(worker['busy_ns'] for worker in node.json_of('/workerz')['workers'])

    def is_idle() -> bool:
        began, before = time.monotonic_ns(), busy_ns()
        time.sleep(0.05)
        return busy_ns() - before < IDLE_SHARE * (time.monotonic_ns() - began)

    harness.wait_for('an idle worker', is_idle)


@processes.scope()
def subjects(options: Options, program: str) -> Figures:
    source, learner = servers.cluster(program, 2)
    for _, thread in usage.thread_times(source):
        os.sched_setaffinity(thread, {processes.GENERATOR_CPU})
    client, numbers = source.client(), range(options.subjects)
    meter, began = usage.Meter(learner), time.monotonic()
    for first in numbers[::BATCH]:
        client.send(''.join(f'SUB subject.{i} {i}\r\n' for i in numbers[first:first + BATCH]))
    harness.wait_for('all subjects', lambda: len(numbers) <= sum(
        route['subscriptions'] for route in learner.json_of('/routez')['routes']))
    seconds = time.monotonic() - began
    figures = {Metric(f'learning {len(numbers):,} subjects of a peer', 's'): seconds,
               Metric('memory for each of them', 'B'): meter.added_bytes() / len(numbers)}
    wait_until_idle(learner)
    began = time.monotonic()
    source.kill()
    wait_until_idle(learner)
    return figures | {Metric('forgetting them', 's'): time.monotonic() - began}


def measure(options: Options) -> Output:
    parts = options.select(PARTS)
    if 'messages' in parts:
        yield side_by_side(options, [functools.partial(messages, size, count)
                                     for size in options.sample(options.sizes) for count in (1, 2)])
    if 'subjects' in parts:
        yield side_by_side(options, [subjects], with_peer=False)
