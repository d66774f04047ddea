#!/usr/bin/env python3
"""`wirebird reload` and `wirebird status`, and the reload command of the systemd unit."""

import json
import os
import re
import shutil
import signal
import subprocess

from tests.control.commands.invoking import (FAILED, NO_RESPONDERS, TIMEOUT, USAGE, finish, run,
                                             start)
from tests.control.notify_test import frozen_thread
from tests.engine import engines
from tests.harness import (PATIENCE, WIREBIRD, Server, Skipped, cleanup, expect, folder,
                           is_privileged, main, newest, nodes)
from tests.harness.processes import status_of
from tests.harness.programs import ROOT

CONFIG = f"""server_name: one, max_payload: 1000, no_auth_user: app, system_account: SYS
accounts {{ {nodes.SYSTEM}, APP {{ users: [{{user: app, password: app}}] }} }}
"""
NEEDS_RESTART = 'http_base_path: elsewhere'
LONG = '--timeout', PATIENCE


def status(*words, code=0):
    return json.loads(finish(start('status', '--json', *LONG, *words), code)[0])


def test_both_commands_report_the_result_however_the_server_is_named():
    pid_file = folder() / 'pid'
    server = Server(WIREBIRD, '-P', pid_file, config=CONFIG, workers=2)
    system = '-s', f'sys:sys@127.0.0.1:{server.port}'
    pages = '-s', f'http://127.0.0.1:{server.http_port}'
    for size, words in enumerate(([server.child.pid], [pid_file], system), 2000):
        server.file.write_text(CONFIG + NEEDS_RESTART)
        assert 'not supported for' in run('reload', *words, code=FAILED)
        for way in words, pages:
            found = status(*way, code=FAILED)
            expect((found['state'], found['last_reload_failed']), ('ready', True))
        expect(server.samples('last_reload_failed'), [1])
        server.file.write_text(CONFIG.replace('1000', str(size)))
        expect(run('reload', *words), 'Reloaded the configuration of one\n')
        expect(server.json_of('/varz')['max_payload'], size)
        expect((status(*words)['server'], server.samples('last_reload_failed')), ('one', [0]))
    expect(status('-s', f'127.0.0.1:{server.http_port}')['state'], 'ready')
    server.file.write_text('max_paylaod: 1\nprot: 2')
    errors = [finish(each, FAILED)[1] for each in [start('reload', pid_file) for _ in range(4)]]
    assert all('"max_paylaod"' in each and '"prot"' in each for each in errors), errors
    assert re.search('last reload: failed: .*max_paylaod',
                     finish(start('status', pid_file), FAILED)[0])
    assert 'system account' in run('reload', '-s', f'127.0.0.1:{server.port}', code=NO_RESPONDERS)
    run('reload', *pages, code=USAGE)
    run('reload', pid_file, *system, code=USAGE)


def test_a_nats_server_is_reloaded_through_the_system_account():
    server = Server(newest(), config=CONFIG)
    system = '-s', f'sys:sys@127.0.0.1:{server.port}'
    run('reload', *system)
    expect(status(*system)['state'], 'ready')
    server.file.write_text('nonsense: 1')
    assert 'nonsense' in run('reload', *system, code=FAILED)


def test_without_a_name_they_mean_the_only_server_of_their_program():
    link = folder() / f'bird{os.getpid()}'  # other tests run programs called wirebird
    link.symlink_to(os.path.abspath(WIREBIRD))

    def call(command):
        return subprocess.run([link, command], capture_output=True, text=True, timeout=PATIENCE,
                              env={'NATS_URL': '127.0.0.1:1'} | os.environ)
    assert 'processes running' in call('status').stderr
    Server(str(link), config=CONFIG, workers=1)
    expect([call(each).returncode for each in ('reload', 'status')], [0, 0])
    Server(str(link), workers=1)
    assert 'multiple' in call('reload').stderr


def test_a_server_that_cannot_serve_is_no_success():
    server = Server(config='lame_duck_duration: "20m", lame_duck_grace_period: "10m"', workers=2)
    pid = server.child.pid
    with frozen_thread(pid, 'worker 1'):
        assert 'does not respond' in run('status', pid, '-t', '300ms', code=TIMEOUT)
    server.client()  # keeps a lame duck alive
    server.signal(signal.SIGUSR2)
    server.wait_for_line('Entering lame duck mode')
    for words in [pid], ['-s', f'http://127.0.0.1:{server.http_port}']:
        expect(status(*words, code=FAILED)['state'], 'lame_duck')
    server.signal(signal.SIGSTOP)
    os.waitid(os.P_PID, pid, os.WSTOPPED | os.WNOWAIT)
    assert 'not finished' in run('reload', pid, '-t', '300ms', code=TIMEOUT)
    waiting = start('reload', pid)
    server.kill()
    finish(waiting, FAILED)
    assert 'no such process' in run('status', pid, code=FAILED)


def test_another_program_gets_no_signal():
    other = subprocess.Popen(['cat'], stdin=subprocess.PIPE)
    cleanup.callback(other.communicate)
    for command in 'reload', 'status':
        error = run(command, other.pid, '-t', '100ms', code=FAILED)
        assert 'not a Wirebird server' in error, error
    assert other.poll() is None


def test_they_wait_for_a_storage_engine_that_recovers():
    gate = folder() / 'gate'
    os.mkfifo(gate)
    engine = engines.script(f'[ "$1" != --config ] || read -r _ < {gate}\nexec {newest()} "$@"')
    server = Server(config=engines.settings(folder(), engine), workers=1, wait=None)
    with gate.open('w') as opened:
        assert 'starting' in finish(start('status', server.child.pid, '-t', '300ms'), TIMEOUT)[0]
        waiting = [start(each, server.child.pid, *LONG) for each in ('status', 'reload')]
        opened.write('go\n')
    for each in waiting:
        finish(each)
    assert server.is_ready()


def start_like_the_unit(capabilities, *flags):
    """As root, the server and the command get the unit's unprivileged user and these capabilities.
    Returns the server, its file and the unit's reload command."""
    unit = (ROOT / 'tools/packaging/wirebird.service.in').read_text()
    line, = re.findall('^ExecReload=(.*)', unit, re.M)
    place, prefix = folder(), []
    place.chmod(0o755)
    for name in 'wirebird', 'wirebird-client':
        shutil.copy(os.path.join(os.path.dirname(WIREBIRD), name), place)
    if os.geteuid() == 0:
        prefix = ['setpriv', '--reuid=65534', '--regid=65534', '--clear-groups', '--no-new-privs',
                  f'--inh-caps={capabilities}', f'--ambient-caps={capabilities}']
    file = place / 'server.conf'
    file.write_text('')
    file.chmod(0o644)
    server = Server(*prefix, str(place / 'wirebird'), '-c', file, '-p', '-1', '--workers', '1',
                    *flags, listen=False, wait='ready')
    words = line.replace('@bindir@', str(place)).replace('${MAINPID}', str(server.child.pid))
    return server, file, [*prefix, *words.split()]


def test_the_reload_command_of_the_unit_fails_for_a_refused_change():
    _, file, command = start_like_the_unit('+net_bind_service', '-a', '127.0.0.1')
    for text, code in ('max_payload: 9', 0), (NEEDS_RESTART, FAILED), ('port: {', FAILED):
        file.write_text(text)
        done = subprocess.run(command, capture_output=True, timeout=PATIENCE)
        assert done.returncode == code and (code == 0 or b'has failed' in done.stderr), done


def test_the_reload_command_of_the_unit_waits_for_a_server_that_keeps_a_capability():
    if not is_privileged():
        raise Skipped('important: a TAP device needs root')
    server, _, command = start_like_the_unit('+net_admin,+dac_override', '--nic', 'tap:unit',
                                             '--ip', '10.229.0.2/24', '--no-huge')
    assert int(status_of(server.child.pid)['CapPrm'][0], 16) != 0
    server.signal(signal.SIGSTOP)
    done = subprocess.run([*command, '--timeout', '100ms'], capture_output=True, timeout=PATIENCE)
    server.signal(signal.SIGCONT)
    assert done.returncode == TIMEOUT, done


def test_errors_do_not_quote_a_file_of_the_wrong_kind():
    secret, file = 'SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY', folder() / 'file'
    for text in (f'authorization {{ token: {secret} }}\nunknown: 1', f'{secret}\n{secret}\n',
                 f'{secret}=1\n' * 1000, f'{secret[:8]}-1234-5678 x', f'user:$apr1${secret}'):
        file.write_text(text)
        for words in (['reload', file], ['status', file], ['--signal', f'reload={file}'],
                      ['-t', '-c', file]):
            said = ''.join(finish(start(*words), FAILED))
            assert (str(file) in said or '-t' in words) and secret[:8] not in said, said


if __name__ == '__main__':
    main(globals())
