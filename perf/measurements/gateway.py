# mypy: allow-untyped-calls
"""Requests per second through the HTTP gateway, beside nginx.

Each proxy has one CPU. wrk and the services, which are another nginx, share a second one. nginx
keeps its connections to the services, chooses by least_conn, adds the same fields and writes no
log. The requests to a subject go to as many processes of `wirebird reply`.
"""

import os
import re
import subprocess

from common import processes, rounds, servers
from common.options import Options, Parser
from common.processes import Background, Failure
from common.tables import Output, Table, number
from tests import harness
from tests.control.services import stage

BODY = 'x' * 128
TRACE_HEADER = f'traceparent: 00-{"1" * 32}-{"1" * 16}-01'
PROXY = '''
upstream web { least_conn; keepalive 1024; keepalive_requests 1000000000; %s }
server { listen 127.0.0.1:%d; location /web/ {
  proxy_pass http://web/; proxy_http_version 1.1; proxy_set_header Connection "";
  proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
  proxy_set_header X-Forwarded-Prefix /web; } }
'''


def add_options(parser: Parser) -> None:
    parser.servers(peer=False, before=False)
    parser.rounds(5)
    parser.number('--seconds', 3, 1, 'of each run; wrk takes only whole numbers')
    parser.number('--services', 3, 1)
    parser.number('--connections', 64, 1)


def start_nginx(blocks: str) -> Background:
    folder = stage.folder()
    (folder / 'conf').write_text(
        f'daemon off; master_process off; pid {folder}/pid; events {{ worker_connections 8192; }}\n'
        f'http {{ access_log off; keepalive_requests 1000000000; {blocks} }}')
    nginx = Background('/usr/sbin/nginx', '-e', 'stderr', '-c', folder / 'conf', stdout=None)
    harness.wait_for('nginx', (folder / 'pid').exists)
    return nginx


def start(options: Options) -> dict[str, str]:
    """Returns the URL of each path."""
    program = os.environ['WIREBIRD_BINARY'] = options.path_of('binary')
    addresses = [f'127.0.0.1:{harness.free_port()}' for _ in range(options.services)]
    port = harness.free_port()
    with processes.on_server_cpu():
        node = stage.Node()
        start_nginx(PROXY % (''.join(f'server {each};' for each in addresses), port))
    start_nginx(''.join(f'server {{ listen {each}; return 200 {BODY}; }}' for each in addresses))
    for index, address in enumerate(addresses):
        stage.announce(node, 'web', f'web{index}', address=address)
        Background(program, 'reply', 'subject', BODY, '--server', servers.address_of(node),
                   stdout=subprocess.DEVNULL)
    for service in 'web', 'subject':
        node.await_instances(service, options.services)
    return {'HTTP gateway to HTTP services': f'http://127.0.0.1:{node.gateway}/web/',
            'HTTP gateway to a subject': f'http://127.0.0.1:{node.gateway}/subject',
            'nginx to the same services': f'http://127.0.0.1:{port}/web/'}


def rate_of(options: Options, url: str) -> float:
    text = processes.run('wrk', '-t1', f'-c{options.connections}', f'-d{options.seconds}', url,
                         '-H', TRACE_HEADER)
    if 'Non-2xx' in text or 'Socket errors' in text:
        raise Failure('requests have failed:\n' + text)
    return float(re.findall(r'Requests/sec:\s*(\S+)', text)[0])


def measure(options: Options) -> Output:
    with processes.scope():
        rates = rounds.alternate(options.rounds, start(options), lambda url: rate_of(options, url))
    yield Table(('Path', 'Requests per second'),
                [(name, number(rounds.median(runs))) for name, runs in rates.items()])
