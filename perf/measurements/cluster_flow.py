# mypy: allow-untyped-calls
"""Back-pressure, failover and scaling between Wirebird nodes.

burst    A burst reaches a slow subscriber on another node, beside requests between the two nodes.
         No message may be lost.
frozen   One of three nodes is frozen. Queue requests may be lost for at most 3 s.
scaling  Callgrind counts the instructions of each worker of two nodes in memory.
duplex   Two nodes of 16 workers exchange messages of 8 KiB. The CPU time of the busiest thread is
         compared with that for `connections_per_peer: 1`, in alternating bursts.

The nodes may use all CPUs.
"""

import itertools
import re
import signal
import time
from multiprocessing.connection import Connection

from common import callgrind, percentiles, processes, usage
from common.options import Options, Parser
from common.processes import Failure
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests import harness
from tests.links.burst import read_burst, start_burst

LOSS_SECONDS_MAX = 3
DUPLEX_RATIO_MAX = 0.75


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.program('--program', 'perf/message_path')
    parser.rounds()
    parser.number('--workers', 2)
    parser.number('--megabytes', 300, 5, 'of the burst, and of each duplex direction')
    parser.number('--rates', [5, 20, 200], [20], "the reader's MB/s")
    parser.number('--frozen-seconds', 2.0 * LOSS_SECONDS_MAX, 0.3)
    parser.number('--counted-workers', [2, 8], [2], 'for scaling: 2 or 8')
    parser.rows(PARTS)


@processes.scope()
def requests_beside_burst(options: Options, program: str, rate: int, reader_node: int) -> float:
    """Returns their 99th percentile in milliseconds."""
    def run_burst(pipe: Connection) -> None:
        start_burst(publisher, options.megabytes)
        pipe.send(read_burst(reader, options.megabytes, rate))

    nodes = harness.cluster([program] * 2, workers=options.workers)
    reader, publisher = nodes[reader_node].client().subscribe('burst', 1), nodes[0].client()
    responder = nodes[1].client().subscribe('service')
    requesters = [nodes[0].client().subscribe(f'reply.{i}') for i in range(options.workers)]
    harness.settle([publisher, responder], [reader, responder, *requesters])
    result, times = processes.fork(run_burst), []
    for index, requester in itertools.cycle(enumerate(requesters)):
        began = time.perf_counter()
        requester.publish('service', reply=f'reply.{index}')
        responder.publish(responder.take('service').reply)
        requester.take(f'reply.{index}')
        times.append(time.perf_counter() - began)
        if result.poll(0.001):
            break
    if (share := result.recv()) != 1:
        raise Failure(f'only {share:.0%} of the burst have arrived')
    return 1000 * percentiles.of(times, 0.99)


def burst(options: Options, program: str) -> Figures:
    return {Metric(f'99th percentile of requests beside a {place} reader of {rate} MB/s', 'ms'):
            requests_beside_burst(options, program, rate, node)
            for rate in options.rates for node, place in enumerate(('local', 'remote'))}


@processes.scope()
def frozen(options: Options, program: str) -> Figures:
    nodes = harness.cluster([program] * 3, workers=options.workers)
    members = [node.client().subscribe('work q') for node in nodes]
    publisher, sent = nodes[0].client(), set()
    harness.settle([publisher], members)
    nodes[2].signal(signal.SIGSTOP)
    began = time.monotonic()
    while (elapsed := time.monotonic() - began) < options.frozen_seconds:
        publisher.publish('work', repr(elapsed), 'reply')
        sent.add(elapsed)
        harness.take_arrived(members[:2], 0.002)
        time.sleep(0.002)
    harness.settle([publisher], members[:2])
    lost = sent - {float(message.body) for member in members[:2] for message in member.messages}
    return {Metric('time for which a frozen node takes queue requests', 's',
                   limit=LOSS_SECONDS_MAX): max(lost, default=0)}


@processes.scope()
def count_by_worker(*command: str) -> list[int]:
    """The program excludes its set-up from the profile."""
    profile = harness.folder() / 'profile'
    callgrind.count(*command, profile=profile)
    text = processes.run('callgrind_annotate', '--inclusive=yes', '--auto=no', '--threshold=100',
                         profile)
    found = {int(index): int(count.replace(',', ''))
             for count, index in re.findall(r'^ *([\d,]+) .*as_worker<(\d+)ul>', text, re.M)}
    return [found[index] for index in sorted(found)]


def scaling(options: Options, _server: str) -> Figures:
    program, figures = options.path_of('program'), {}
    messages = int(processes.run(program).split()[0])
    for workers in options.counted_workers:
        name = f'ticks, route of {workers} workers'
        counts = [count / messages for count in count_by_worker(program, name)]
        figures[Metric(f'instructions for a message with {workers} workers')] = sum(counts)
        figures[Metric(f'the busiest of {workers} workers, relative to their mean')] = max(
            max(node) * workers / sum(node) for node in (counts[:workers], counts[workers:]))
    return figures


class DuplexPair:
    """Two nodes, each with six publishers and the subscribers of the other node's six."""

    BODY, BURST = b' 8192\r\n' + bytes(8192) + b'\r\n', 32

    def __init__(self, program: str, setting: str, connections: int) -> None:
        ports = harness.free_port(), harness.free_port()
        self.nodes = [harness.Server(program, workers=16, config=f'''
            cluster {{ name: c, listen: "127.0.0.1:{port}", connections_per_peer: {setting}
                      routes: ["nats://127.0.0.1:{ports[0]}"] }}''') for port in ports]
        harness.wait_for('the connections', lambda: all(
            node.samples('route_connections') == [connections] for node in self.nodes))
        self.publishers = [self.nodes[i % 2].client() for i in range(12)]
        self.readers = [self.nodes[1 - i % 2].client().subscribe(f's{i}') for i in range(12)]
        harness.settle(self.publishers, self.readers)
        self.times_at_start = usage.thread_times(*self.nodes)

    def exchange(self) -> None:
        for index, publisher in enumerate(self.publishers):
            publisher.send((b'PUB s%d' % index + self.BODY) * self.BURST)
        for reader in self.readers * self.BURST:
            reader.take()

    def busiest_nanoseconds(self) -> int:
        return max(total - self.times_at_start.get(thread, 0)
                   for thread, total in usage.thread_times(*self.nodes).items())


@processes.scope()
def duplex(options: Options, program: str) -> Figures:
    single, separate = DuplexPair(program, '1', 1), DuplexPair(program, 'auto', 2)
    for _ in range(0, options.megabytes * 10**6, 6 * DuplexPair.BURST * len(DuplexPair.BODY)):
        single.exchange()
        separate.exchange()
    return {Metric('the busiest thread at 8 KiB, relative to one connection',
                   limit=DUPLEX_RATIO_MAX):
            separate.busiest_nanoseconds() / single.busiest_nanoseconds()}


PARTS = {'burst': burst, 'frozen': frozen, 'scaling': scaling, 'duplex': duplex}


def measure(options: Options) -> Output:
    yield side_by_side(options, [PARTS[name] for name in options.select(PARTS)])
