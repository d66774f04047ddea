# mypy: allow-untyped-calls
"""How exactly a rate limit holds, and what the limited user costs another one.

A user with a limit of 10,000 messages per second publishes as fast as it can, while another user
runs the load tool on the same worker. Runs with and without the limited user take turns. The exit
code is 1 if its rate is off by more than 2 % in a round.
"""

import contextlib
import math
import socket
import threading
import time

from common import processes, rounds, servers
from common.options import WIREBIRD, Options, Parser
from common.servers import Server
from common.tables import Output, Table, digits, number

RATE, RATE_TOLERANCE = 10_000, 0.02
PAYLOAD_BYTES = 128
CONFIGURATION = f'''authorization {{ users: [
  {{user: free, password: free}}
  {{user: limited, password: limited, rate_limit: {{msgs_per_sec: {RATE}}}}}
] }}
'''


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.load_tool()
    parser.rounds(13)
    parser.seconds(1)


class Flood:
    """The limited user publishes to itself until stop()."""

    def __init__(self, server: Server) -> None:
        self.client = server.client('limited').subscribe('limited', 1).socket
        self.arrivals: list[tuple[float, int]] = []
        self.threads = [threading.Thread(target=each) for each in (self.write, self.read)]
        for thread in self.threads:
            thread.start()

    def write(self) -> None:
        batch = 1000 * (b'PUB limited %d\r\n%s\r\n' % (PAYLOAD_BYTES, b'x' * PAYLOAD_BYTES))
        with contextlib.suppress(OSError):
            while True:
                self.client.sendall(batch)

    def read(self) -> None:
        with contextlib.suppress(OSError):
            while piece := self.client.recv(1 << 20):
                self.arrivals.append((time.monotonic(), piece.count(b'M')))

    def stop(self) -> float:
        """Returns the rate without the first quarter, which has the saved burst."""
        self.client.shutdown(socket.SHUT_RDWR)
        for thread in self.threads:
            thread.join()
        steady = self.arrivals[len(self.arrivals) // 4:]
        seconds = steady[-1][0] - steady[0][0] if steady else 0
        return rounds.ratio(sum(count for _, count in steady[1:]), seconds)


@processes.scope()
def run(options: Options, has_flood: bool) -> tuple[float, float]:
    """Returns the rates of the free and of the limited user."""
    server = servers.start(options.path_of('binary'), config=CONFIGURATION)
    flood = Flood(server) if has_flood else None
    report = servers.bench(options, [server], 'throughput', '--size', PAYLOAD_BYTES,
                           '--login', 'free:free', seconds=options.seconds)
    return report['delivered_per_second'], flood.stop() if flood else math.nan


def measure(options: Options) -> Output:
    alone, beside = rounds.alternate(options.rounds, {'alone': False, 'beside': True},
                                     lambda has_flood: run(options, has_flood)).values()
    limited = [rate for _, rate in beside]
    shares = [100 * rounds.ratio(kept, whole) for (whole, _), (kept, _) in zip(alone, beside)]
    options.check(all(abs(rate / RATE - 1) <= RATE_TOLERANCE for rate in limited),
                  f'the limited rate was {digits(min(limited))} to {digits(max(limited))}')
    yield Table(('Measurement', WIREBIRD), [
        (f'rate of a user limited to {RATE:,} messages per second', digits(rounds.median(limited))),
        ('share of its rate that another user keeps meanwhile',
         f'{number(rounds.median(shares), "%")}; {min(shares):.0f} to {max(shares):.0f} % in '
         'single rounds')])
