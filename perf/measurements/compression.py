# mypy: allow-untyped-calls
"""Bytes and CPU time of JSON messages on a compressed leaf connection.

A publisher at the leaf node sends bursts to a subscriber at the hub, and a relay between the
servers counts the bytes. The CPU time is that of both servers.
"""

import functools

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests import harness
from tests.links.relay import Relay, json_messages

MODES = ('off', 's2_fast', 's2_better', 's2_best', 'ws_compression')


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.rounds()
    parser.number('--bursts', 100, 2, 'for each figure')
    parser.number('--burst', 1000, about='messages in each')
    parser.rows(MODES)


def configurations(mode: str, port: int, dialled: int) -> tuple[str, str]:
    """Returns those of the hub and of the leaf node."""
    listen = f'listen: "127.0.0.1:{port}"'
    if mode == 'ws_compression':
        return (f'leafnodes {{ listen: "127.0.0.1:-1" }}\n'
                f'websocket {{ {listen}, no_tls: true, compression: true }}',
                f'leafnodes {{ remotes: [{{ url: "ws://127.0.0.1:{dialled}", {mode}: true }}] }}')
    return (f'leafnodes {{ {listen}, compression: {mode} }}',
            f'leafnodes {{ remotes: [{{url: "nats://127.0.0.1:{dialled}", compression: {mode}}}]}}')


@processes.scope()
def transfer(mode: str, bursts: list[bytes], options: Options, program: str) -> Figures:
    processes.use_generator_cpu()  # for the relay's threads
    relay = Relay(harness.free_port())
    nodes = [servers.start(program, config=config)
             for config in configurations(mode, relay.target_port, relay.port)]
    subscriber, publisher = (node.client() for node in nodes)
    harness.settle([publisher], [subscriber])
    harness.settle([publisher], [subscriber.subscribe('data')])
    sent, meter, count = relay.counts['up'], usage.Meter(*nodes), options.bursts * options.burst
    for burst in bursts:
        publisher.send(burst)
        received = subscriber.read_through(burst[burst.rindex(b'\n{'):])
        harness.expect(received.count(b'MSG data '), options.burst)
    return {Metric(f'`{mode}`: size of a message', 'B'): (relay.counts['up'] - sent) / count,
            Metric(f'`{mode}`: CPU time', 'µs'): 1e6 * meter.cpu_seconds() / count}


def measure(options: Options) -> Output:
    lines = [f'PUB data {len(body)}\r\n{body}\r\n'.encode()
             for body in json_messages(options.bursts * options.burst)]
    bursts = [b''.join(lines[at:at + options.burst]) for at in range(0, len(lines), options.burst)]
    yield side_by_side(options, [functools.partial(transfer, mode, bursts)
                                 for mode in options.select(MODES, brief=['s2_fast', 'ws'])])
