# mypy: allow-untyped-calls
"""CPU time of a message across a leaf connection and across a gateway.

One publisher at the dialling server sends to one subscriber at the other. The time is that of both
servers. Compression is off.
"""

import functools

from common import processes, servers, usage
from common.options import Options, Parser
from common.rounds import Figures, Metric, side_by_side
from common.tables import Output
from tests import harness

LINKS = {  # the configurations of the listening and of the dialling server
    'from a leaf node to its hub': (
        'leafnodes { listen: "127.0.0.1:%(port)d", compression: off }',
        'leafnodes { remotes: [{ url: "nats://127.0.0.1:%(port)d", compression: off }] }'),
    'across a gateway': (
        'gateway { name: east, listen: "127.0.0.1:%(port)d" }',
        'gateway { name: west, listen: "127.0.0.1:%(other)d", '
        'gateways: [{ name: east, url: "nats://127.0.0.1:%(port)d" }] }'),
}


def add_options(parser: Parser) -> None:
    parser.servers()
    parser.load_tool()
    parser.rounds()
    parser.number('--size', 128, about='of payloads, in bytes')
    parser.number('--count', 2_000_000, 10_000, 'messages for each figure')


@processes.scope()
def transfer(link: str, options: Options, program: str) -> Figures:
    ports = {'port': harness.free_port(), 'other': harness.free_port()}
    listener, dialler = (servers.start(program, config=text % ports) for text in LINKS[link])
    harness.settle([dialler.client()], [listener.client()])
    meter = usage.Meter(listener, dialler)
    servers.bench(options, [listener], 'throughput', '--publish-to', servers.address_of(dialler),
                  '--size', options.size, '--count', options.count)
    return {Metric(f'CPU per message {link}', 'ns'): 1e9 * meter.cpu_seconds() / options.count}


def measure(options: Options) -> Output:
    yield side_by_side(options, [functools.partial(transfer, link) for link in LINKS])
