"""tools/run with the real server. Stand-ins replace the build and the download."""

import os
import re
import shutil
import subprocess

from tests.engine.engines import add_stream, call, store_message
from tests.harness import (OLDEST, WIREBIRD, Server, Skipped, connect, expect, folder, free_port,
                           is_privileged, main, minting, newest, wait_for)
from tests.packaging.shipped import ROOT

# Hides each installed engine, and takes away the right to create a TAP device.
ISOLATE = '''for file in $(type -ap nats-server) /usr/sbin/nats-server; do
  [[ ! -f $file ]] || mount --bind /dev/null "$file"
done
PATH=$PWD/bin:$PATH exec setpriv --bounding-set=-net_admin tools/run "$@"'''

STEPS = 'jobs=1; configure_release() { :; }; locked() { "${@:2}"; }; show_progress() { cat; }'


def clone():
    if not is_privileged() or not os.path.exists(OLDEST):
        raise Skipped('important: needs nats-server 2.9, and root for a mount namespace')
    root = folder()
    for path, body in {'bin/ninja': 'echo "$*" >>builds',
                       'bin/dpkg-query': 'shift 2; printf "%s installed\\n" "$@"',
                       'tools/lib/steps.sh': STEPS,
                       'tools/lib/conda_tools': 'true',
                       'tools/lib/peers': f'echo once >>downloads; echo "{newest()}"',
                       'build/release/control/wirebird': f'exec "{os.path.abspath(WIREBIRD)}" "$@"',
                       }.items():
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        (root / path).write_text(f'#!/bin/sh\n{body}\n')
        (root / path).chmod(0o755)
    for path in ('tools/run', 'tools/setup', 'tools/lib/run_settings.sh',
                 'tools/packaging/engine_package/update_notice.sh'):
        (root / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, root / path)
    return root


def start(root, *flags):
    return Server('unshare', '--mount', 'bash', '-ec', ISOLATE, 'bash', '-p', str(free_port()),
                  '--workers', '1', *flags, listen=False, wait=None, cwd=root,
                  stdout=subprocess.DEVNULL, env=os.environ | {'container': 'test'})


def log_of(root, *flags):
    with start(root, *flags) as run:
        run.wait_for_line('clients outside')
    return run.log


def test_a_fetched_engine_stays_when_another_is_installed():
    root = clone()
    (root / 'js.conf').write_text('jetstream { store_dir: store }')
    assert f'({root}/build/engine/nats-server)' in log_of(root, '-c', 'js.conf')
    shutil.copy(OLDEST, root / 'bin/nats-server')
    assert f'({root}/build/engine/nats-server)' in log_of(root, '-js', '-sd', 'store')
    assert (root / 'downloads').read_text() == 'once\n'


def test_root_runs_the_engine_of_a_clone_in_a_private_home():
    root = clone()
    os.chown(root, 4711, 4711)
    engine = re.search(r'\((/\S+/nats-server)\)', log_of(root, '-js', '-sd', str(folder())))[1]
    assert not os.path.exists(engine), 'the copy is removed'


def test_nothing_is_fetched_without_need():
    root = clone()
    assert '-a 0.0.0.0' in log_of(root)
    assert '-a 0.0.0.0' not in log_of(root, '-js', '-sd', 'one', '--jetstream_engine', newest(),
                                      '-a', '0.0.0.0')
    shutil.copy(OLDEST, root / 'bin/nats-server')
    assert f'({root}/bin/nats-server)' in log_of(root, '-js', '-sd', 'two')
    assert not (root / 'downloads').exists()


def test_wirebird_control_is_built_first_only_if_the_server_starts_it():
    port = str(free_port())
    (config := folder() / 'nats.conf').write_text('')
    plain = [[], ['-js', '-sd', 'store', '--jetstream_engine', newest()], ['--user=a', '--pass=b']]
    needing = [['-m', port], [f'--http_port={port}'], ['--cluster', f'nats://127.0.0.1:{port}'],
               ['--catalogue'], ['-c', str(config)], ['--http_gateway', f'127.0.0.1:{port}']]
    for flags in plain + needing:
        root = clone()
        with start(root, *flags) as run:
            wait_for('both builds', lambda: (root / 'builds').exists() and
                     'wirebird-bench' in (root / 'builds').read_text())
            if flags in plain:
                program = wait_for('the start', lambda: re.search(r'\[(\d+)\]', run.read_log()))
                assert 'wirebird-control' not in subprocess.check_output(
                    ['ps', '-o', 'args=', '--sid', program[1]], text=True)
            assert 'being built in the background' in run.read_log()
        first, later = (root / 'builds').read_text().splitlines()
        expect(('wirebird-control' in first, 'wirebird-control' in later), (flags in needing, True))


def test_an_existing_store_gets_no_engine_unasked():
    root = clone()
    (root / 'my "store"/jetstream/$G/streams/ORDERS').mkdir(parents=True)
    run = start(root, '-js', '-sd', 'my "store"')
    assert run.wait_for_end() == 1 and 'tools/setup engine' in run.read_log()
    assert not (root / 'downloads').exists()


def launch(root, directory, *flags, has_tap=False):
    """Starts tools/run in that directory. Returns it, with the address that it has announced."""
    limit = [] if has_tap else ['--bounding-set=-net_admin']
    with (output := folder() / 'output').open('w') as file:
        run = Server('setpriv', *limit, root / 'tools/run', '--workers', '1', '--jetstream_engine',
                     OLDEST, *flags, listen=False, wait=None, cwd=directory, stdout=file,
                     env=os.environ | {'PATH': f'{root}/bin:{os.environ["PATH"]}'})
    wait_for('the URL', lambda: '\n' in output.read_text() or run.child.poll() is not None)
    if found := re.match(r'nats://(.*):(\d+)\n', output.read_text()):
        run.host, run.port = found[1], int(found[2])
    return run


def test_relative_paths_belong_to_the_callers_directory():
    root, project = clone(), folder() / 'my "project"'
    project.mkdir()
    (root / 'nats.conf').write_text('server_name: of_clone')
    (project / 'nats.conf').write_text('include "part.conf"\njetstream { store_dir: data }')
    (project / 'part.conf').write_text('server_name: of_project, log_file: log')
    with launch(root, project, '-c', 'nats.conf', '-p', str(free_port())) as run:
        expect(connect(run).info['server_name'], 'of_project')
    assert (project / 'data/jetstream').exists() and not (root / 'data').exists()
    with launch(root, folder(), '-c', 'nats.conf', '-p', '-1') as run:
        expect(connect(run).info['server_name'], 'of_clone')
    assert 'so the broker runs there' in run.log


def test_the_listener_of_the_file_counts_unless_a_flag_replaces_it():
    root, project, port = clone(), folder() / 'my "project"', free_port()
    project.mkdir()
    cases = [(f'port: {port}', [], False, '127.0.0.1'),
             (f'listen: "0.0.0.0:{port}"', [], False, '0.0.0.0'),
             (f'listen: "127.0.0.2:{port}"', [], True, '127.0.0.2'),
             ('listen: "0.0.0.0:1"', ['-a', '127.0.0.3', '-p', str(port)], True, '127.0.0.3')]
    if os.environ.get('WIREBIRD_HAVE_PORT') == 'yes':
        cases.append((f'listen: {port}, dataplane {{ no_huge: true }}', [], True, '10.222.0.2'))
    for text, flags, has_tap, host in cases:
        (project / 'nats.conf').write_text(text)
        with launch(root, project, '-c', 'nats.conf', *flags, has_tap=has_tap) as run:
            expect((run.host, run.port), (host.replace('0.0.0.0', '127.0.0.1'), port))
            connect(run).close()
        assert f'client connections on {host}:{port}' in run.log, run.log


def test_the_port_is_announced_whatever_happens_to_the_log_and_the_ports_file():
    root, project = clone(), folder()
    (project / 'ports').mkdir()
    (project / 'nats.conf').write_text('log_file: log, ports_file_dir: ports')
    with launch(root, project, '-c', 'nats.conf', '-p', '-1') as run:
        connect(run).close()
        assert f':{run.port}"' in next((project / 'ports').iterdir()).read_text()
        second = launch(root, project, '-p', str(run.port))
        assert second.wait_for_end() == 1 and 'already in use' in second.read_log()
    (project / 'nats.conf').write_text('ports_file_dir: missing')
    for flags in ('-c', 'nats.conf'), ('--ports_file_dir', 'missing'):
        with launch(root, project, *flags, '-p', '-1') as run:
            connect(run).close()
    with launch(root, '/', '--run_as', 'nobody', '-p', '-1') as run:
        connect(run).close()


def test_a_store_in_the_clone_is_not_replaced_by_an_empty_one():
    root, project = clone(), folder()
    flags = '-js', '-sd', 'store', '-p', '-1'
    with launch(root, root, *flags) as run:
        add_stream(client := connect(run), 'S')
        store_message(client, 'S')
    (project / 'store/jetstream').mkdir(parents=True)
    with launch(root, project, *flags) as run:
        expect(call(connect(run), 'STREAM.INFO.S')['state']['messages'], 1)
    assert f'has left data in {root}/store/jetstream' in run.log

    operator, system = minting.Key('O'), minting.Key('A')
    (root / 'tokens').mkdir()
    (root / f'tokens/{system.public}.jwt').write_text(minting.account(system, operator))
    for text, path in ('jetstream { store_dir: store }', 'store/jetstream'), (
            f'operator: "{minting.operator(operator)}", system_account: {system.public}\n'
            'resolver { type: full, dir: tokens }', 'tokens'):
        (project / 'nats.conf').write_text(text)
        run = launch(root, project, '-c', 'nats.conf', '-p', '-1')
        assert run.wait_for_end() == 1 and f'Move it to {project}/{path}' in run.log, run.log


if __name__ == '__main__':
    main(globals())
