# mypy: allow-untyped-calls
"""What the monitoring endpoints cost a worker with 10,000 clients.

Each endpoint is polled at a steady rate. The shares of the core come from the worker's counters.
"Busy" includes accepting and relaying the requests, and "listing" is its part for copying lists.
"""

import concurrent.futures
import time

from common import percentiles, processes
from common.options import Options, Parser
from common.processes import Failure
from common.servers import Server
from common.tables import Output, Row, Table, number, series

NONE = 'none'
ENDPOINTS = (NONE, '/healthz', '/varz', '/metrics', '/connz', '/connz?limit=16&sort=msgs_to',
             '/subsz?subs=1&limit=16')


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.seconds(10)
    parser.number('--connections', 10_000, 100)
    parser.number('--subscriptions', 10, about='of each connection')
    parser.number('--polls', 50, about='per second')


def read_clocks(server: Server) -> tuple[int, int, int]:
    worker = server.json_of('/workerz')['workers'][0]
    return time.monotonic_ns(), worker['busy_ns'], worker['listing_ns']


def request_ms(server: Server, endpoint: str) -> float:
    began = time.monotonic()
    if (status := server.get(endpoint).status) != 200:
        raise Failure(f'{endpoint} has answered with status {status}')
    return 1000 * (time.monotonic() - began)


def poll(options: Options, server: Server, endpoint: str) -> Row:
    before, began, requests = read_clocks(server), time.monotonic(), []
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        for index in range(int(options.polls * options.seconds)):
            time.sleep(max(0, began + index / options.polls - time.monotonic()))
            if endpoint != NONE:
                requests.append(pool.submit(request_ms, server, endpoint))
    elapsed, busy, listing = (now - then for now, then in zip(read_clocks(server), before))
    times = [request.result() for request in requests]
    return (endpoint, number(100 * busy / elapsed, '%'), number(100 * listing / elapsed, '%'),
            series(percentiles.of(times, each) for each in (0.5, 0.99)) if times else '')


def measure(options: Options) -> Output:
    with processes.scope():
        # With all CPUs, wirebird-control does not interrupt the worker, whose clock is read here.
        server = Server(options.path_of('binary'), config='ping_interval: "1h"', workers=1)
        for i in range(options.connections):
            server.client(name=f'client {i}').command(
                ''.join(f'SUB held.{i}.{k} {k}\r\n' for k in range(options.subscriptions))
                + f'PUB held.{i}.0 2\r\nhi\r\n' * (i % 7))
        rows = [poll(options, server, endpoint) for endpoint in ENDPOINTS]
    yield Table(('Endpoint', 'Busy', 'Listing', 'Response in ms, median / p99'), rows)
