"""A refused reload changes nothing, and a waiting reload delays nothing else."""

import contextlib
import os
import signal

from tests.control.notify_test import frozen_thread, managed
from tests.engine import engines, server_object_test
from tests.engine.engines import NEWEST, add_stream, call
from tests.engine.link_test import Site, accounts
from tests.harness import (WIREBIRD, Server, certificates, cleanup, expect, folder, free_port, main,
                           nodes, wait_for)
from tests.harness.processes import status_of


class HeldEngine:
    """An engine program that answers nothing until release(), as on a hung disk."""

    def __init__(self):
        self.hold, self.waiting = folder() / 'hold', folder() / 'waiting'
        self.hold.touch()
        self.settings = engines.settings(folder(), engines.script(
            f'touch {self.waiting}\nwhile [ -e {self.hold} ]; do sleep 0.05; done\n'
            f'exec {NEWEST} "$@"'))

    def wait_for_call(self):
        wait_for('the call of the engine program', self.waiting.exists)

    def release(self):
        self.hold.unlink()


@contextlib.contextmanager
def frozen_engine(server):
    def child(name):
        return server.child_named(name, server.child_named('wirebird-keeper'))
    # An engine that a script has started keeps the name of its file.
    engine = wait_for('the engine',
                      lambda: child('storage-engine') or child(os.path.basename(NEWEST)))
    os.kill(engine, signal.SIGSTOP)
    wait_for('the engine to stop', lambda: status_of(engine)['State'][0] == 'T')
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(engine, signal.SIGCONT)


def begin_reload(server, text):
    server.file.write_text(text)
    server.signal(signal.SIGHUP)


def request_reload(server, text):
    """Returns the client that gets the result."""
    operator = nodes.operator_of(server)
    server.file.write_text(text)
    operator.send_request(f'$SYS.REQ.SERVER.{server.id}.RELOAD')
    return operator


def visible_state(server, directory):
    varz, info = server.json_of('/varz'), server.client('a').info
    return ([varz.get(key) for key in ('config_digest', 'config_load_time', 'max_payload', 'tags')],
            [info.get(key) for key in ('max_payload', 'jetstream', 'tls_required', 'host')],
            {each.name: each.read_text() for each in directory.iterdir()})


def test_a_failure_at_any_step_leaves_the_old_configuration():
    server, files = Server(config=accounts(a='false'), workers=2), folder()
    (files / 'old.pid').write_text('of another process')
    client, before = server.client('a'), visible_state(server, files)
    changes = (accounts(b='{max_file: 5MB}') + f'max_payload: 2000\nports_file_dir: "{files}"\n'
               f'pid_file: "{files}/new.pid"\nlog_file: "{files}/new.log"\n')
    dying = engines.script(f'case "$1" in --config) exit 3;; esac\nexec {NEWEST} "$@"')
    for fault, cause in (
            ('port: {', 'Parse error'),
            ('server_name: other', 'config reload not supported'),
            ('client_advertise: "a:b"', 'ClientAdvertise'),
            (f'ocsp {{mode: always}}\ntls {{{certificates.files("server")}}}', 'no issuers found'),
            (f'server_tags: [{"x" * 70000}]', 'shorten monitor_allow'),
            (f'pid_file: "{files}/missing/pid"', 'Could not write pidfile'),
            (f'log_file: "{files}/missing/log"', 'error opening file'),
            (f'log_file: "{files}"\npid_file: "{files}/old.pid"', 'is a directory'),
            (engines.settings(folder(), '/no/such/engine'), '/no/such/engine'),
            (engines.settings(folder(), inside='max_file_store: 1MB'), 'insufficient storage'),
            (engines.settings(folder(), dying), 'storage engine')):
        logged = len(server.read_log())
        assert not server.reload(changes + fault), cause
        assert cause in server.log.rpartition('Failed to reload')[2], server.log[logged:]
        assert 'Reloaded' not in server.log, server.log
        expect(visible_state(server, files), before)
        assert not client.flush().is_closed
        wait_for('no keeper', lambda: not server.child_named('wirebird-keeper'))
    reply = request_reload(server, changes + engines.settings(folder())).take().json
    assert 'error' not in reply, reply
    add_stream(server.client('b'), 'S')
    expect((files / 'new.pid').read_text(), str(server.child.pid))
    expect(sorted(each.suffix for each in files.iterdir()), ['.log', '.pid', '.pid', '.ports'])


def test_a_frozen_engine_refuses_a_larger_reservation():
    site, files = Site(accounts(a='{max_file: 1MB}')), folder()
    before = visible_state(site, files)
    with frozen_engine(site):
        assert not site.change(accounts(a='{max_file: 2MB}') + f'pid_file: "{files}/pid"')
    assert 'the capacity of the storage engine is unknown' in site.log
    expect(visible_state(site, files), before)
    expect(call(site.client('a'), 'INFO')['limits']['max_storage'], 1 << 20)


def test_a_field_that_the_engine_refuses_leaves_the_old_configuration():
    site, files = Site(accounts(a='true'), engine=engines.OLDEST, inside='# field\n'), folder()
    before = visible_state(site, files)
    assert not site.reload(site.file.read_text().replace('# field', 'meta_compact: 10') +
                           'max_payload: 2000')
    assert 'meta_compact' in site.log and 'Reloaded' not in site.log, site.log
    expect(visible_state(site, files), before)


def test_a_keeper_that_ends_during_the_field_check_does_not_refuse_the_reload():
    hold, waiting = folder() / 'hold', folder() / 'waiting'
    site = Site(accounts(a='true'), inside='# field\n', engine=engines.script(
        f'if rm {hold} 2>/dev/null; then touch {waiting}; exec sleep 60; fi\nexec {NEWEST} "$@"'))
    keeper = site.child_named('wirebird-keeper')
    hold.touch()
    begin_reload(site, site.file.read_text().replace('# field', 'meta_compact: 10') +
                 'max_payload: 2000')
    wait_for('the check of the field', waiting.exists)
    site.kill_child(keeper)
    site.wait_for_line('server configuration')
    expect(site.client('a').info['max_payload'], 2000)


def test_the_accounts_of_a_refused_reload_do_not_reach_the_next_engine():
    server = Server(config=accounts(a='false'), workers=1)
    settings = engines.settings(folder(), engines.script(
        f'[ "$1" = --config ] && grep -qi misfit "$2" && exit 3\nexec {NEWEST} "$@"'))
    assert not server.reload(accounts(a='true', misfit='true') + settings)
    assert server.reload(accounts(a='true') + settings), server.log
    add_stream(server.client('a'), 'S')


def test_routes_form_and_the_watchdog_is_fed_while_a_reload_waits_for_the_engine():
    port, engine = free_port(), HeldEngine()
    plain = f'server_name: n1\ncluster {{name: c, listen: "127.0.0.1:{port}"}}\n'
    manager = cleanup.enter_context(managed(plain, WATCHDOG_USEC='2000000'))
    server = manager.server
    server.file = manager.file

    def check_liveness(name):
        wait_for('the begin of the reload', lambda: 'RELOADING' in manager.receive())
        for _ in range(2):
            expect(manager.receive(), {'WATCHDOG': '1'})
        subscriber = server.client().subscribe(name)
        peer = nodes.Node(WIREBIRD, name, routes=[port], workers=1, is_healthy=False)
        wait_for('the route', lambda: manager.receive() and any(
            name in each.get('subscriptions_list', []) for each in peer.routes()))
        peer.client().publish(name, 'hello')
        expect(subscriber.take().body, 'hello')

    begin_reload(server, plain + engine.settings)
    engine.wait_for_call()
    check_liveness('n2')
    assert 'server configuration' not in server.read_log()
    engine.release()
    wait_for('the end of the reload', lambda: 'READY' in manager.receive())
    with frozen_engine(server):
        begin_reload(server, plain)
        check_liveness('n3')
        expect(server.read_log().count('server configuration'), 1)
    wait_for('the end of the reload', lambda: 'READY' in manager.receive())
    server.wait_for_line('Reloaded server configuration', 2)


def test_a_queued_reload_has_its_own_result():
    plain, engine = accounts(a='true') + 'debug: true\n', HeldEngine()
    server = Server(config=plain, workers=1)
    first = request_reload(server, plain + engine.settings)
    engine.wait_for_call()
    second = request_reload(server, 'port: {')
    server.signal(signal.SIGHUP)
    server.wait_for_line('Trapped "hangup"')
    assert 'server configuration' not in server.log
    engine.release()
    assert 'error' not in first.take().json and 'error' in second.take().json
    add_stream(server.client('a'), 'S')


def test_signals_end_the_server_during_a_waiting_reload():
    for number in signal.SIGTERM, signal.SIGUSR2:
        server, engine, files = Server(config='', workers=1), HeldEngine(), folder()
        begin_reload(server, f'{engine.settings}pid_file: "{files}/pid"')
        engine.wait_for_call()
        server.signal(number)
        expect(server.wait_for_end(), 0)
        assert 'the server is shutting down' in server.log and not list(files.iterdir())


def test_a_frozen_worker_gets_each_configuration_when_it_continues():
    server = Server(config='', workers=1)
    with frozen_thread(server.child.pid, 'worker 0'):
        begin_reload(server, 'max_payload: 2000')
        server.wait_for_line('A worker has not applied a configuration change')
    server.wait_for_line('Reloaded server configuration')
    expect(server.client().info['max_payload'], 2000)


def test_callout_events_follow_a_reload_that_adds_or_removes_jetstream():
    site = server_object_test.Site(WIREBIRD, has_jetstream=False)
    plain = site.server.file.read_text()
    for more in engines.settings(folder()), '':
        assert site.server.reload(plain + more)
        expect(site.callout_event()['server']['jetstream'], bool(more))


if __name__ == '__main__':
    main(globals())
