"""Servers with a storage engine, and the little of the JetStream API that the tests need."""

import json
import os
import re
import signal
import subprocess
import uuid

from tests import harness as server
from tests.harness import Client, folder, nodes, repeat
from tests.harness.processes import arguments_of, children_of

OLDEST = nodes.OLDEST
NEWEST = nodes.NEWER[-1] if nodes.NEWER else ''
NO_PEERS = 10005  # the leader of a new cluster has not heard from enough servers yet
NOT_ENABLED = 10039
STILL_STORING = 10158  # the answer to a repeated publish while the first one is being replicated


def script(text):
    """Returns the path of a shell script that lasts until the end of the test."""
    path = folder() / 'script'
    path.write_text('#!/bin/sh\n' + text + '\n')
    path.chmod(0o755)
    return str(path)


def pretending(program, version):
    return script(f'case "$1" in -v|--version) echo "nats-server: v{version}";;\n'
                  f'*) exec {program} "$@";; esac')


def for_raft(program):
    """On a busy machine, a race at the start of nats-server 2.10 can leave its Raft groups unable
    to send. The race needs a second Go thread."""
    return script(f'GOMAXPROCS=1 exec {program} "$@"') if '-2.10.' in program else program


def settings(store, engine=NEWEST, inside=''):
    return f'jetstream {{ store_dir: "{store}"\n{inside} }}\njetstream_engine: "{engine}"\n'


def load_at_start(store, *accounts):
    """Makes nats-server load these accounts from its resolver before it has routes. Otherwise a
    route's subscription and a client can load an account at the same time, and the server then
    refuses logins or JetStream calls. It loads each account whose directory is not empty."""
    for each in accounts:
        (store / 'jetstream' / each / 'load').mkdir(parents=True, exist_ok=True)


class Node(nodes.Node):
    """Wirebird with an engine. It has no cluster unless `cluster` names one."""

    def __init__(self, more='', engine=NEWEST, store=None, inside='', name='n1', cluster=None,
                 binary=nodes.BINARY, **how):
        self.store = store or folder()
        self.own_settings = settings(self.store, for_raft(engine) if cluster else engine, inside)
        super().__init__(binary, name, self.own_settings + more, cluster=cluster, **how)

    def keeper(self):
        return self.child_named('wirebird-keeper')

    def engine(self):
        """The keeper has other children: its spare, and the checks of a configuration."""
        return next((pid for pid in children_of(self.keeper())
                     if '--config' in arguments_of(pid) and '-t' not in arguments_of(pid)), None)

    def state(self):
        return self.get('/varz').json['wirebird']['engine']

    def metrics(self):
        """The engine's samples, by name and labels."""
        found = re.findall(r'^wirebird_engine_(\S+) (\d+)$', self.get('/metrics').body, re.M)
        return {name: int(value) for name, value in found}

    def wait_for_restart(self, count=1):
        server.wait_for('the next engine', lambda: (
            (state := self.state())['ready'] and state['restarts'] >= count))

    def reload(self, more, outcome='Reloaded the storage engine'):
        before = self.read_log().count(outcome)
        self.file.write_text(f'server_name: n1\n{self.own_settings}{more}')
        self.child.send_signal(signal.SIGHUP)
        server.wait_for(outcome, lambda: self.read_log().count(outcome) > before)


def wait_for_leader(servers):
    """A new cluster drops API requests until its first election, which takes several seconds."""
    for each in servers:
        server.wait_for('a leader', lambda node=each: re.search(
            'new .*metadata leader', node.read_log()), 2 * server.PATIENCE)


def cluster(count, more='', engine=NEWEST, user=None, **how):
    """Returns when a leader knows all engines, as the stream PROBE of `user` shows."""
    ports = [server.free_port() for _ in range(count)]
    all_nodes = [Node(more, engine, name=f'n{number + 1}', cluster='c', routes=ports,
                      route_port=port, is_healthy=False, **how)
                 for number, port in enumerate(ports)]
    for each in all_nodes:
        server.wait_for('a healthy node', lambda node=each: node.get('/healthz').status == 200)
    session = Client(all_nodes[0], user)
    insist(session, 'STREAM.CREATE.PROBE', name='PROBE', storage='memory', num_replicas=count)
    return all_nodes


def plain_server(program, store, inside='', more=''):
    """nats-server alone."""
    return nodes.Node(program, 'n1', f'jetstream {{ store_dir: "{store}"\n{inside} }}\n{more}',
                      cluster=None)


def refusal(text, *flags, binary=nodes.BINARY, **how):
    """Returns the log of a start that must fail."""
    done = subprocess.run([binary, '-a', '127.0.0.1', '-p', '-1', '--workers', '1', '-c',
                           nodes.configuration(text), *flags], capture_output=True, text=True,
                          timeout=server.PATIENCE, check=False, **how)
    assert done.returncode == 1 and 'Server is ready' not in done.stderr, done
    return done.stderr


def api(session, subject, headers='', prefix='$JS.API', **body):
    """Returns the response as JSON, or None if there is no responder."""
    answer = session.request(f'{prefix}.{subject}', json.dumps(body) if body else '', headers)
    return None if answer.headers.startswith('NATS/1.0 503') else json.loads(answer.body)


def call(session, subject, **how):
    answer = api(session, subject, **how)
    assert answer and 'error' not in answer, (subject, answer)
    return answer


def insist(session, subject, despite=(), **body):
    """For a cluster that is still forming. `despite`: the codes of further transient errors."""
    repeat(session, '$JS.API.' + subject, lambda each: each.body and '"error"' not in each.body,
           json.dumps(body) if body else '', despite=(NO_PEERS, *despite))


def add_stream(session, name, **config):
    return call(session, 'STREAM.CREATE.' + name, name=name, **config)


def wait_for_direct_gets(servers, name):
    """For a stream with a replica on each server. A follower answers only once it is current."""
    for node in servers:
        server.wait_for('all replicas to answer direct gets', lambda node=node: len({
            route['remote_id'] for route in node.routes() for each in
            route.get('subscriptions_list', []) if f'DIRECT.GET.{name}' in each
        }) == len(servers) - 1)


def wait_for_response_paths(servers):
    """For a cluster in which each server has handled an API call. nats-server subscribes to the
    responses only at its first call. If a third server responds before it has read that
    subscription, the response is lost."""
    for node in servers:
        server.wait_for('the interest in responses', lambda node=node: len({
            route['remote_id'] for route in node.routes() for each in
            route.get('subscriptions_list', []) if each.startswith('_R_.')
        }) == len(servers) - 1)


def store_message(session, subject, body='x'):
    """Returns its sequence number."""
    answer = session.request(subject, body)
    assert '"seq"' in answer.body and '"error"' not in answer.body, answer
    return json.loads(answer.body)['seq']


def store_when_heard(session, subject, body='x'):
    """For a stream on another server, whose interest or leader may be missing for a moment."""
    answer = repeat(session, subject, lambda each: each.body and '"error"' not in each.body, body,
                    f'Nats-Msg-Id: {uuid.uuid4()}\r\n', despite=[STILL_STORING])
    return json.loads(answer.body)['seq']


def read_stream(session, name, prefix='$JS.API'):
    """Returns all payloads, fetched by a pull consumer."""
    count = call(session, 'STREAM.INFO.' + name, prefix=prefix)['state']['messages']
    consumer = call(session, 'CONSUMER.CREATE.' + name, prefix=prefix, stream_name=name,
                    config={'ack_policy': 'none'})['name']
    inbox = f'_INBOX.read.{consumer}'
    session.subscribe(inbox, consumer)

    def take():
        return session.take(lambda message: message.sid == consumer)

    def first():
        """In a cluster, a new consumer's interest may arrive after the response that names it."""
        session.publish(f'{prefix}.CONSUMER.MSG.NEXT.{name}.{consumer}', str(count), inbox)
        message = take()
        return [] if message.headers.startswith('NATS/1.0 503') else [message.body]
    if count == 0:
        return []
    return (server.retry('the first fetch', first, 300, 0.1)
            + [take().body for _ in range(count - 1)])


def is_root():
    return os.geteuid() == 0


def require_root():
    if not is_root():
        raise server.Skipped('important: only root can change its user')


main = nodes.main
