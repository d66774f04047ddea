#!/usr/bin/env python3
"""How the storage engine is found, checked, confined and shown."""

import contextlib
import json
import os
import pathlib
import pwd
import re
import shutil
import socket
import subprocess

from tests import harness as server
from tests.engine import engines
from tests.engine.engines import (NEWEST, OLDEST, Node, add_stream, api, call, refusal, settings,
                                  store_message)
from tests.harness import Client, folder, nodes
from tests.harness.nodes import SYSTEM
from tests.harness.processes import status_of

TWO_ACCOUNTS = '''accounts { A { users: [{user: a, password: a}], jetstream: true }
                             B { users: [{user: b, password: b}], jetstream: true } }'''


def version_of(program):
    return subprocess.check_output([program, '--version'], text=True).split('v')[-1].strip()


def listeners_of(pid):
    table = subprocess.check_output(['ss', '-Hltnp'], text=True).splitlines()
    return [each.split()[3] for each in table if f'pid={pid},' in each]


def configuration_of(pid):
    arguments = engines.arguments_of(pid)
    return pathlib.Path(arguments[arguments.index('--config') + 1].replace('self', str(pid)))


def test_it_looks_like_one_server():
    for engine in OLDEST, NEWEST:
        node = Node(f'accounts {{ {SYSTEM} }}\nsystem_account: SYS', engine, inside='domain: here')
        session = Client(node)
        info = session.infos[0]
        assert (info['jetstream'], info['domain'], info['server_name']) == (True, 'here', 'n1')
        assert info['version'] == version_of(engine) and 'connect_urls' not in info
        assert ('api_lvl' in info) == (engine == NEWEST)
        add_stream(session, 'S')
        store_message(session, 'S')
        assert call(session, 'INFO', prefix='$JS.here.API')['streams'] == 1

        jsz = node.get('/jsz?streams=true&config=true').json
        assert (jsz['server_id'], jsz['messages']) == (info['server_id'], 1)
        assert jsz['account_details'][0]['stream_detail'][0]['config']['name'] == 'S'
        assert node.get('/jsz?limit=x').status == 400
        # /varz leaves out the part of an engine that needs more than 2 s.
        varz = server.wait_for('the engine in /varz', lambda shown=node: (
            (page := shown.get('/varz').json)['jetstream'] and page))
        assert varz['jetstream']['config']['store_dir'] == f'{node.store}/jetstream'
        assert (varz['connections'], varz['leafnodes'], varz['routes']) == (1, 0, 0)
        assert node.get('/leafz').json['leafnodes'] == 0
        for probe in '', '?js-server-only=true', '?js-enabled-only=true':
            assert node.get('/healthz' + probe).json == {'status': 'ok'}
        assert node.read_log().count('Server is ready') == 1
        assert 'engine: Starting JetStream' in node.log, node.log
        assert ('security advisories' in node.log) == (engine == OLDEST)
        assert 'default_js_domain' not in node.log and 'default domain' not in node.log, node.log

        operator = Client(node, 'sys')
        operator.subscribe('replies')
        operator.publish('$SYS.REQ.SERVER.PING.VARZ', '', 'replies')
        assert operator.event('replies')['server']['jetstream']
        # The engine handles requests in order, so its answer would have come by now.
        assert operator.ask(f'SERVER.{info["server_id"]}.JSZ')['data']['messages'] == 1
        assert operator.ask('SERVER.PING.JSZ')['data']['streams'] == 1
        assert not operator.messages

        add_stream(session, 'SYS', subjects=['*.REQ.ACCOUNT.>'], no_ack=True)
        for count in 1, 2:
            session.subscribe('once', 'once')
            session.publish('$SYS.REQ.ACCOUNT.PING.CONNZ', '', 'once')
            session.publish('other.REQ.ACCOUNT.PING')
            assert session.event('once')['server']['id'] == info['server_id']
            server.wait_for('the message', lambda to=session, wanted=count: call(
                to, 'STREAM.INFO.SYS')['state']['messages'] == wanted)
        assert not session.messages
    assert node.get('/healthz?account=$G&stream=MISSING').status == 404


def test_metrics_show_its_storage_and_its_api():
    for engine in OLDEST, NEWEST:
        node = Node('', engine, inside='max_file_store: 7000000, max_memory_store: 3000000')
        session = Client(node)
        add_stream(session, 'F')
        add_stream(session, 'M', storage='memory')
        store_message(session, 'F', 'x' * 5000)
        store_message(session, 'M', 'x' * 1000)
        assert 'error' in api(session, 'STREAM.INFO.MISSING')
        shown = server.wait_for('the error', lambda at=node: (
            (found := at.metrics()).get('api_errors_total') == 1 and found))
        assert 5000 < shown.pop('stored_bytes{storage="file"}') < 5100
        assert 1000 < shown.pop('stored_bytes{storage="memory"}') < 1100
        assert shown.pop('resident_memory_bytes') > 0
        assert shown == {'up': 1, 'restarts_total': 0, 'disk_full': 0, 'api_requests_total': 3,
                         'api_errors_total': 1, 'store_limit_bytes{storage="file"}': 7000000,
                         'store_limit_bytes{storage="memory"}': 3000000}


def test_it_is_not_ready_before_a_slow_engine_but_serves_core_traffic():
    gate = folder() / 'gate'
    os.mkfifo(gate)
    slow = engines.script(f'[ "$1" != --config ] || read -r _ < {gate}\nexec {NEWEST} "$@"')
    node = server.Server(config=settings(folder(), slow), workers=1, wait=None)
    server.wait_for('the listener', lambda: node.has_logged('Listening for client connections'),
                    2 * server.PATIENCE)
    session = Client(node)
    session.subscribe('core')
    session.publish('core', 'delivered')
    assert session.take().body == 'delivered' and api(session, 'INFO') is None
    assert node.get('/healthz').status == 503
    assert not node.is_ready()
    gate.write_text('go\n')
    server.wait_for('readiness', node.is_ready)
    add_stream(session, 'S')


def test_the_helm_charts_probes_pass_without_a_leader():
    ports = [server.free_port() for _ in range(3)]
    node = Node(cluster='c', routes=ports, route_port=ports[0], is_healthy=False)
    for probe in 'js-server-only', 'js-enabled-only':
        server.wait_for(probe, lambda asked=probe: node.get(f'/healthz?{asked}=true').status == 200)
    assert node.get('/healthz').status == 503


def test_flags_alone_start_it():
    store = folder()
    node = server.Server(nodes.BINARY, '-js', '-sd', str(store), '--workers', '1')
    nodes.cleanup.callback(node.stop)
    add_stream(Client(node), 'S')
    assert (store / 'jetstream/$G/streams/S').is_dir()


def test_accounts_without_jetstream_are_pointed_out():
    node = Node(TWO_ACCOUNTS.replace(', jetstream: true', ''))
    assert 'No account may use JetStream' in node.read_log()


def answer_to(port, text):
    """Tries again if a pause of the machine has let the time for the login pass."""
    def attempt():
        with contextlib.suppress(ConnectionError), \
                socket.create_connection(('127.0.0.1', port), server.PATIENCE) as connection:
            stream = connection.makefile('rb')
            connection.sendall(text.encode())
            # A node without peers sends no INFO on the engine's route.
            answer = next((line for line in stream if not line.startswith(b'INFO ')), b'').decode()
            return 'Timeout' not in answer and answer
        return None
    return server.wait_for('an answer', attempt)


def test_the_engine_gets_a_timer_slack_unless_it_inherits_one_or_syncs_each_write():
    engines.require_root()  # to read the value of another process
    own = pathlib.Path('/proc/self/timerslack_ns')
    nodes.cleanup.callback(own.write_text, own.read_text())
    for inherited, wanted in (50_000, 1_000_000), (70_000, 70_000):
        own.write_text(str(inherited))
        with Node(workers=1) as node:
            found = pathlib.Path(f'/proc/{node.engine()}/timerslack_ns').read_text()
            server.expect(int(found), wanted)
    own.write_text('50000')
    for setting, wanted in ('sync: Always', 50_000), ('sync_interval: "1s"', 1_000_000):
        with Node(inside=setting, workers=1) as node:
            found = pathlib.Path(f'/proc/{node.engine()}/timerslack_ns').read_text()
            server.expect(int(found), wanted)


def test_each_listener_needs_a_login_and_the_secret_is_private_and_new():
    secrets = set()
    for engine, cluster in (OLDEST, None), (NEWEST, None), (OLDEST, 'c'):
        node = Node('', engine, cluster=cluster, is_healthy=False)
        file = configuration_of(node.engine())
        assert file.stat().st_mode & 0o777 == 0o600
        secret, link_port = re.search(r':(\w{20,})@127.0.0.1:(\d+)', file.read_text()).groups()
        secrets.add(secret)
        for pid in node.child.pid, node.keeper(), node.engine():
            for part in 'cmdline', 'environ':
                assert secret.encode() not in pathlib.Path(f'/proc/{pid}/{part}').read_bytes()
        assert secret not in node.read_log() + node.get('/varz').body + node.get('/jsz').body
        # nats-server opens its route port after it has said that it is ready.
        count = 2 if cluster else 1
        addresses = server.wait_for('the listeners', lambda pid=node.engine(), wanted=count: (
            len(found := listeners_of(pid)) >= wanted and found))
        assert len(addresses) == count, addresses
        assert f'127.0.0.1:{link_port}' in listeners_of(node.child.pid)
        for address in *addresses, '127.0.0.1:' + link_port:
            host, port = address.split(':')
            assert host == '127.0.0.1'
            for login in {}, {'user': '$G', 'pass': secret[:-1] + '?'}:
                connect = 'CONNECT ' + json.dumps({'verbose': False, **login}) + '\r\nPING\r\n'
                assert 'Authorization Violation' in answer_to(int(port), connect), address
        assert 'Authorization Violation' in answer_to(int(link_port), 'LS+ >\r\n')
    assert len(secrets) == 3


def test_it_runs_as_the_stores_owner_without_privileges_and_off_the_workers_cpu():
    engines.require_root()
    owner = pwd.getpwnam('daemon')
    store = folder()
    os.chown(store, owner.pw_uid, owner.pw_gid)
    cpus = sorted(os.sched_getaffinity(0))
    node = Node(f'user: nobody\ndataplane {{ cores: "{cpus[-1]}" }}', OLDEST, store, workers=1)
    of_root = Node('', OLDEST)
    node.kill_child(node.engine())
    node.wait_for_restart()
    for pid, uid in (node.engine(), owner.pw_uid), (node.keeper(), owner.pw_uid), \
            (of_root.engine(), 0):
        status = status_of(pid)
        assert set(status['Uid']) == {str(uid)} and status['NoNewPrivs'] == ['1'], status
        assert all(int(status[each][0], 16) == 0 for each in ('CapEff', 'CapPrm', 'CapAmb'))
    assert len(cpus) == 1 or cpus[-1] not in os.sched_getaffinity(node.engine())
    add_stream(Client(node), 'S')
    assert (store / 'jetstream/$G/streams/S/meta.inf').stat().st_uid == owner.pw_uid


def test_a_missing_engine_ends_the_start_unless_it_is_ignored():
    text = settings(folder(), folder() / 'none')
    error = refusal(text)
    assert re.search('jetstream_engine names /.*/none, which was not found', error), error
    assert 'apt install' not in error  # Debian's nats-server has security advisories
    node = nodes.Node(nodes.BINARY, 'n1', text + 'ignore_unsupported: true', cluster=None)
    assert re.search(r'WRN.*which was not found.*ignored', node.read_log())
    session = Client(node)
    assert 'jetstream' not in session.infos[0] and api(session, 'INFO') is None
    assert node.get('/jsz').json['disabled']


def test_wirebird_does_not_start_itself():
    link = folder() / 'nats-server'
    link.symlink_to(nodes.BINARY)
    wrapper = engines.script(f'exec {link} "$@"')
    assert 'which is not one' in refusal(settings(folder(), link))
    assert 'this is Wirebird' in refusal(settings(folder(), wrapper))
    real = folder() / 'nats-server'
    real.symlink_to(NEWEST)
    shutil.copy(wrapper, pathlib.Path(wrapper).with_name('nats-server'))
    path = ':'.join(str(pathlib.Path(each).parent) for each in (link, wrapper, real))
    node = server.Server(str(link), '-js', '-sd', str(folder()), '--workers', '1',
                         env=os.environ | {'PATH': path})
    nodes.cleanup.callback(node.stop)
    assert f'({real})' in node.read_log()


def test_an_engine_with_advisories_may_not_serve_several_accounts():
    for engine in OLDEST, nodes.NEWER[0]:
        assert 'several accounts' in refusal(settings(folder(), engine) + TWO_ACCOUNTS)
    one = TWO_ACCOUNTS.replace('b}], jetstream: true', 'b}]')
    clustered = 'server_name: n1\ncluster { name: c, listen: "127.0.0.1:-1" }\n'
    assert 'several accounts' in refusal(settings(folder(), OLDEST) + clustered + one)
    node = Node(one, OLDEST)
    node.reload(TWO_ACCOUNTS, 'may not serve several accounts')
    for subject in 'INFO', 'ACCOUNT.PURGE.A':
        assert api(Client(node, 'b'), subject)['error']['err_code'] == 10039


def test_bad_options_are_named():
    store = folder()
    for text, cause in (
            (settings(store, inside='max_fiel: 1G'), 'unknown field "max_fiel"'),
            (settings(store, inside='max_file: "lots"'), 'max_file must be a number of bytes'),
            (settings(store, inside='domain: "a.b"'), 'invalid domain name'),
            (settings(store, OLDEST, 'sync_interval: always'), 'unknown field "sync_interval"'),
            (settings('/dev/null/store'), 'cannot open the store /dev/null/store'),
            (settings(store) + 'cluster { name: c, port: -1 }', 'requires `server_name`'),
            ('mqtt { port: -1 }', 'mqtt requires JetStream')):
        assert cause in refusal(text), text
    node = nodes.Node(nodes.BINARY, 'n1', 'ignore_unsupported: true\njetstream { max_fiel: 1 }',
                      cluster=None)
    assert 'jetstream and mqtt are ignored' in node.read_log()


if __name__ == '__main__':
    engines.main(globals())
