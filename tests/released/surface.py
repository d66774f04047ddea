"""Lists the names that users' programs can depend on, as the server under test offers them.

Each name is one line of text, as in names.txt."""

import collections
import contextlib
import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile

from tests import harness as server
from tests.engine import engines
from tests.harness import certificates

ENDPOINTS = ('varz', 'connz', 'connz?subs=detail&auth=1', 'connz?state=closed', 'routez?subs=1',
             'subsz?subs=1', 'accountz', 'accstatz', 'healthz', 'gatewayz', 'leafz', 'jsz',
             'workerz', 'eventz', 'servicez', 'trafficz', 'historyz', 'tierz', 'accountz?acc=$G',
             'streamz', 'netz', 'findingz')
# The values of the other labels name workers, peers, connections and services.
ENUMERATED_LABELS = ('what', 'reason', 'result', 'transport')
COMMANDS = ('pub', 'sub', 'req', 'reply', 'services', 'register', 'top', 'lb', 'bench', 'trace',
            'bundle', 'host', 'reload', 'status', 'check')
TAP_ADDRESS = '10.222.0.2'
# A port for leaf nodes, and a gateway to a cluster that does not exist.
LINKS = '''leafnodes { host: "127.0.0.1", port: -1 }
gateway { name: c, host: "127.0.0.1", port: -1, gateways: [{name: d, url: "nats://127.0.0.1:1"}] }
'''


def run_program(*arguments):
    return subprocess.run([os.environ['WIREBIRD_BINARY'], *arguments], capture_output=True,
                          text=True, timeout=server.PATIENCE, check=False)


def flags_in(usage):
    return re.findall(r'(?:^\s+|, ?|\[ )--?([A-Za-z][\w-]*)', usage.stdout + usage.stderr, re.M)


def command_line_names():
    names = {'flag ' + flag for flag in flags_in(run_program('--help'))}
    for command in COMMANDS:
        usage = run_program(command, '--help')
        if usage.returncode == 0:
            names.add('command ' + command)
            names |= {f'command {command} {flag}' for flag in flags_in(usage)}
    return names


def known_fields(block, fields):
    """Returns those fields that the reader knows in a block such as `authorization.users[].`.
    If it does not refuse a misspelt field behind them, none counts as known."""
    text = ', '.join(f'{field}: true' for field in [*fields, 'misspelt'])
    for name in reversed(block.split('.')[:-1]):
        if name in ('gateway', 'leafnodes', 'mqtt'):  # without a port, the block is ignored
            text += ', port: -1'
        text = f'{name[:-2]}: [ {{ {text} }} ]' if '[]' in name else f'{name} {{ {text} }}'
    if block.startswith('accounts.A.jetstream.'):
        text += ', jetstream: true'
    with tempfile.NamedTemporaryFile('w', suffix='.conf') as file:
        file.write(text + '\n')
        file.flush()
        # An installed engine may be too old for the field.
        errors = run_program('-t', '-c', file.name, '--jetstream_engine', 'absent').stderr
    unknown = set(re.findall(r'unknown field (?:name )?\[?"(\w+)"', errors, re.I))
    return set(fields) - unknown if 'misspelt' in unknown else set()


def known_options(names):
    """Returns those of the names, such as `option tls.verify`, that the reader knows."""
    fields = collections.defaultdict(list)
    for name in sorted(names):
        block, field = re.fullmatch(r'option (.*?)([^.]+)', name).groups()
        fields[block].append(field)
    return {f'option {block}{field}' for block in fields
            for field in known_fields(block, fields[block])}


def json_keys(value, path):
    if isinstance(value, dict):
        for key, inner in value.items():
            yield f'{path}.{key}'
            yield from json_keys(inner, f'{path}.{key}')
    elif isinstance(value, list):
        for inner in value:
            yield from json_keys(inner, path + '[]')


def metric_names(text):
    names = {'metric ' + name for name in re.findall(r'^# TYPE (\S+)', text, re.M)}
    for name, labels in re.findall(r'^(\w+)\{(.*)\} ', text, re.M):
        pairs = re.findall(r'(\w+)="([^"]*)"', labels)
        values = [f'{key}="{value}"' for key, value in pairs if key in ENUMERATED_LABELS]
        if values:
            names.add(f'label {name} {",".join(values)}')
    return names


class Node(server.Server):
    """A server with two workers, and one closed and one open client."""

    def __init__(self, cleanup, host, configuration, *flags):
        port, http_port = server.free_port(), server.free_port()
        self.cleanup = cleanup
        super().__init__(server.WIREBIRD, '-p', str(port), '-m', str(http_port), *flags,
                         config=configuration, workers=2, wait='ready', listen=False, host=host,
                         port=port, http_port=http_port)

    def is_healthy(self):
        assert self.child.poll() is None, 'the server has exited'
        try:
            return self.get('/healthz').status == 200
        except (OSError, http.client.HTTPException):
            return False

    def connect_clients(self, preamble=b''):
        server.wait_for('the server', self.is_healthy)
        for stays in (False, True):
            client = socket.create_connection((self.host, self.port), server.PATIENCE)
            client.sendall(preamble + b'CONNECT {"verbose":false,"name":"n","lang":"l",'
                           b'"version":"1"}\r\nSUB a 1\r\nSUB a g 2\r\nPUB a 1\r\nx\r\nPING\r\n')
            with client.makefile('rb') as lines:
                assert b'PONG\r\n' in lines
            if stays:
                self.cleanup.callback(client.close)
            else:
                client.close()

    def metrics(self):
        return self.get('/metrics?tcp=1').body

    def names(self):
        names = metric_names(self.metrics())
        for endpoint in ENDPOINTS:
            answer = self.get('/' + endpoint)
            if answer.status == 200:
                names |= set(json_keys(answer.json, '/' + endpoint.split('?')[0] + ' '))
        return names


def add_consumer(node):
    with contextlib.closing(node.client()) as client:
        engines.insist(client, 'STREAM.CREATE.S', name='S')
        engines.insist(client, 'CONSUMER.DURABLE.CREATE.S.C', stream_name='S',
                       config={'durable_name': 'C', 'ack_policy': 'explicit'})


def start_nodes(cleanup):
    """Starts servers that between them use every transport and every feature with metrics."""
    if not shutil.which('nats-server', path=os.environ['PATH'] + ':/usr/sbin'):
        raise server.Skipped('important: the storage engine needs nats-server')
    if not server.is_privileged():
        raise server.Skipped('important: a TAP device needs root')
    route = f'127.0.0.1:{server.free_port()}'
    gateway = f'127.0.0.1:{server.free_port()}'
    secure = f'websocket {{ host: "127.0.0.1", port: -1, {certificates.block()} }}\n'
    first = Node(cleanup, '127.0.0.1', f'cluster {{ name: c, listen: "{route}" }}\n'
                 f'services {{ gateway: "{gateway}" }}\n{LINKS}{secure}', '-a', '127.0.0.1')
    second = Node(cleanup, '127.0.0.1', 'proxy_protocol: true\ncluster { name: c, listen: '
                  f'"127.0.0.1:{server.free_port()}", routes: ["nats://{route}"] }}\n{LINKS}',
                  '-a', '127.0.0.1')
    tap = Node(cleanup, TAP_ADDRESS, '', '--nic', 'tap:wbnames', '--ip', TAP_ADDRESS + '/24',
               '--no-huge')
    subprocess.run(['ip', 'address', 'add', '10.222.0.1/24', 'dev', 'wbnames'], check=True)
    subprocess.run(['ip', 'link', 'set', 'wbnames', 'up'], check=True)
    store = cleanup.enter_context(tempfile.TemporaryDirectory())
    streams = Node(cleanup, '127.0.0.1', '', '-a', '127.0.0.1', '-js', '-sd', store)
    add_consumer(streams)
    first.connect_clients()
    second.connect_clients(b'PROXY TCP4 127.0.0.9 127.0.0.1 1000 4222\r\n')
    tap.connect_clients()
    stats = {'name': 'echo', 'id': 'one', 'version': '1.0.0',
             'endpoints': [{'name': 'say', 'subject': 'echo.say'}]}
    service = subprocess.Popen([os.environ['WIREBIRD_BINARY'], 'reply', '-s',
                                f'127.0.0.1:{first.port}', '$SRV.>', json.dumps(stats)],
                               stdout=subprocess.DEVNULL)
    cleanup.callback(service.close)
    client = cleanup.enter_context(contextlib.closing(streams.client())).subscribe('work')
    client.publish('work', reply='answer')
    client.publish(client.take().reply)
    server.wait_for('a response time', lambda: 'service_response_p99' in streams.metrics())
    for name in ('route_in_msgs_total', 'service_instances', 'http_gateway_connections',
                 'gateway_up', 'leafnodes'):
        server.wait_for(name, lambda name=name: '# TYPE wirebird_' + name in first.metrics())
    return first, second, tap, streams
