# mypy: allow-untyped-calls
"""What a server costs without traffic and after a burst, and large payloads on several workers.

idle    Sixteen workers have no client.
burst   Eight readers fall behind and catch up, and a client with many subscriptions leaves. A quiet
        client on each worker subscribes and makes round trips while the memory returns.
large   One publisher sends messages of 8 KiB to a subscriber on another of four workers.
"""

import itertools
import re
import time

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import BEFORE_RATIO_MAX, Figures, Metric, side_by_side
from common.tables import Output
from tests.harness import Server

PARTS = ('idle', 'burst', 'large')
BURST_WORKERS, READERS, BODY, BATCH = 3, 8, 'x' * 100_000, 1000


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.load_tool()
    parser.rounds()
    parser.rows(PARTS)
    parser.seconds(8)
    parser.number('--backlog', 400, 5, 'messages of 100 kB for each reader')
    parser.number('--subscriptions', 500_000, 1000)
    parser.number('--wait', 90.0, 0.1, 'seconds after the burst')
    parser.number('--count', 200_000, 2000, 'large messages')


def start(program: str, workers: int, config: str = '') -> Server:
    if 'nats-server' not in program.rpartition('/')[2]:
        config += '\ndataplane { cores: any }'
    return servers.start(program, workers=workers, config=config)


def wake_ups(server: Server) -> int:
    return sum(int(count) for pid in usage.family_of(server) for thread in usage.threads_of(pid)
               for count in re.findall(r'\nvoluntary_ctxt_switches:\s+(\d+)',
                                       usage.read(f'{pid}/task/{thread}/status')))


@processes.scope()
def idle(options: Options, program: str) -> Figures:
    server = start(program, 16)
    time.sleep(options.seconds / 4)
    meter, before = usage.Meter(server), wake_ups(server)
    time.sleep(options.seconds)
    return {Metric('idle, 16 workers: share of a core', '%', limit=1):
            100 * meter.cpu_seconds() / options.seconds,
            Metric('idle, 16 workers: wake-ups a second', limit=250):
            (wake_ups(server) - before) / options.seconds}


@processes.scope()
def burst(options: Options, program: str) -> Figures:
    server = start(program, BURST_WORKERS, 'write_deadline: "10m"')
    quiet = itertools.cycle([server.client() for _ in range(BURST_WORKERS)])
    writer, crowded = server.client(), server.client()
    readers = [server.client().subscribe(f'feed.{i}') for i in range(READERS)]
    meter = usage.Meter(server)
    for first in range(0, options.subscriptions, BATCH):
        crowded.command(''.join(f'SUB idle.{i} {i}\r\n' for i in range(first, first + BATCH)))
    for i in range(options.backlog * READERS):
        writer.publish(f'feed.{i % READERS}', BODY)
    writer.flush()
    peak = meter.added_bytes()
    for reader in readers:
        for _ in range(options.backlog):
            reader.take()
    for each in (*readers, crowded):
        each.close()
    longest, end = 0.0, time.monotonic() + options.wait
    time.sleep(options.wait / 9)
    while (begin := time.monotonic()) < end:
        next(quiet).command(f'SUB inbox.{begin} 1\r\nUNSUB 1\r\n')  # This uses the heap.
        longest = max(longest, time.monotonic() - begin)
        time.sleep(0.002)
    return {Metric('memory of a burst', 'MiB'): peak / usage.MIB,
            Metric(f'the part that is left after {options.wait:g} s', '%', limit=33):
            100 * meter.added_bytes() / peak,
            Metric('longest round trip of a quiet client meanwhile', 'ms'): 1e3 * longest}


@processes.scope()
def large(options: Options, program: str) -> Figures:
    server = start(program, 4)
    meter = usage.Meter(server)
    servers.bench(options, [server], 'throughput', '--size', 8192, '--count', options.count)
    return {Metric('CPU per message of 8 KiB, 4 workers', 'ns', before_target=BEFORE_RATIO_MAX):
            1e9 * meter.cpu_seconds() / options.count}


def measure(options: Options) -> Output:
    parts = {'idle': idle, 'burst': burst, 'large': large}
    yield side_by_side(options, [parts[name] for name in options.select(PARTS, PARTS)])
