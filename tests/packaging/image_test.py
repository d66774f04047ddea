#!/usr/bin/env python3
"""The container image under an OCI runtime, and the files that deploy it."""

import contextlib
import json
import signal
import socket
import sys
import urllib.request

from tests import harness as server
from tests.packaging import container, shipped
from tests.packaging.shipped import ROOT, output

FILES = ROOT / 'tools/container'
# The file that the official chart makes of helm-values.yaml.
CHART_CONFIGURATION = '''{
  "cluster": {"name": "nats", "no_advertise": true, "port": 6222,
              "routes": ["nats://127.0.0.1:6222", "nats://127.0.0.2:6222"]},
  "http_port": 8222, "port": 4222,
  "lame_duck_duration": "30s", "lame_duck_grace_period": "10s",
  "pid_file": "/var/run/nats/nats.pid", "server_name": $SERVER_NAME
}'''


def page(target, port=8222):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f'http://127.0.0.1:{port}{target}', timeout=server.PATIENCE) as response:
        return response.read().decode()


def test_size_and_settings():
    size = int(output('du', '-sb', container.unpacked() / 'bundle/rootfs').split()[0])
    print(f'       {size / 1e6:.1f} MB unpacked, {container.archive().stat().st_size / 1e6:.1f} MB')
    assert size <= 80e6
    assert set(container.settings()['ExposedPorts']) == {'4222/tcp', '6222/tcp', '8222/tcp'}
    # A new volume takes these permissions, and the server's user must be able to write to it.
    assert (container.unpacked() / 'bundle/rootfs/data').stat().st_mode & 0o777 == 0o777


def test_each_package_has_its_licence():
    root = container.unpacked() / 'bundle/rootfs'
    packages = [each.name for each in (root / 'var/lib/dpkg/status.d').iterdir()]
    assert any('boost' in name for name in packages), packages
    for name in 'wirebird', *packages:
        file, = (root / 'usr/share/doc' / name).glob('copyright*')
        reader = 'zcat' if file.suffix == '.gz' else 'cat'
        text = output('chroot', root, f'/usr/bin/{reader}', file.relative_to(root),
                      errors='replace')
        assert 'copyright' in text.lower(), name


def test_both_indexes_and_the_deployment_files_name_the_image():
    name, = container.manifest()['RepoTags']
    image, = json.loads((container.unpacked() / 'layout/index.json').read_text())['manifests']
    assert image['annotations']['io.containerd.image.name'] == f'docker.io/library/{name}'
    assert f':-{name}}}' in (FILES / 'compose.yaml').read_text()
    assert f'tag: {name.partition(":")[2]}\n' in (FILES / 'helm-values.yaml').read_text()


def test_default_command_is_pid_1_and_not_root():
    with container.started() as one:
        status = one.status()
        assert status['Name'] == ['nats-server'] and status['NSpid'][-1] == '1'
        assert set(status['Uid']) == {'10001'}
        assert shipped.is_wirebird(shipped.info_of(4222)) and not shipped.info_of(6222)
        one.wait_until_healthy()
        shipped.assert_sub_receives_from_pub([*one.exec, 'wirebird'])
        # This loads libcurl.
        assert 'ready' in output(*one.exec, 'wirebird', 'status', '-s', 'http://127.0.0.1:8222')
        assert output(*one.exec, '/nats-server', '--version').startswith('nats-server: v2.')
        assert '[ERR]' not in one.log(), one.log()
        one.signal('TERM')
        assert one.process.wait(server.PATIENCE) == 0
        assert 'Server Exiting' in one.log()


def test_arguments_of_both_variants_of_the_official_image():
    file = shipped.temporary_folder() / 'conf'
    file.write_text('port: 4333\nserver_name: mounted')
    for arguments, path in (([], '/etc/nats/nats-server.conf'), ([], '/nats-server.conf'),
                            (['-c', 'nats-server.conf'], '/nats-server.conf'),
                            (['nats-server', '-c', '/etc/own.conf'], '/etc/own.conf')):
        with container.started(*arguments, mounts={path: file}) as one:
            assert shipped.info_of(4333)['server_name'] == 'mounted'
            one.wait_until_healthy()


def test_health_check_follows_the_monitoring_port():
    with container.started('-m', '8333') as one, contextlib.closing(server.connect(4222)):
        one.wait_until_healthy()
        one.signal(str(int(signal.SIGUSR2)))
        server.wait_for('a failed check', lambda: one.health() == 1)


def test_health_check_without_monitoring_follows_the_client_port():
    with container.started('-p', '4333') as one, contextlib.closing(server.connect(4333)), \
            socket.create_server(('127.0.0.1', 4222)):
        one.wait_until_healthy()
        one.signal(str(int(signal.SIGUSR2)))
        server.wait_for('a failed check', lambda: one.health() == 1)


def test_pod_of_the_helm_chart():
    configuration, run = shipped.temporary_folder(), shipped.temporary_folder()
    (configuration / 'nats.conf').write_text(CHART_CONFIGURATION)
    run.chmod(0o777)
    with container.started('--config', '/etc/nats-config/nats.conf', '--workers=1', '--cores=any',
                           environment=['SERVER_NAME=nats-0'],
                           mounts={'/etc/nats-config': configuration, '/var/run/nats': run}) as one:
        assert shipped.info_of(4222)['server_name'] == 'nats-0'
        one.wait_until_healthy()
        for probe in '', '?js-server-only=true', '?js-enabled-only=true':
            assert 'ok' in page('/healthz' + probe)
        assert (run / 'nats.pid').read_text() == '1'
        one.signal('HUP')
        server.wait_for('the reload', lambda: 'Reloaded server configuration' in one.log())
        with contextlib.closing(server.connect(4222)) as client:
            output(*one.exec, 'nats-server', '-sl=ldm=/var/run/nats/nats.pid')
            client.read_through(b'"ldm":true')
        assert one.process.wait(server.PATIENCE) == 0


def test_the_variant_with_an_engine_keeps_a_stream_in_its_volume():
    volume = shipped.temporary_folder()
    volume.chmod(0o777)
    for flags, response in ([], b'"seq":1'), (['-sd', '/data'], b'"seq":2'):
        with container.started('-js', *flags, '-m', '8222', mounts={'/data': volume},
                               variant=('--engine', 'newest')) as one:
            with contextlib.closing(server.connect(4222)) as client:
                client.send('SUB r 1\r\nPUB $JS.API.STREAM.CREATE.S r 12\r\n{"name":"S"}\r\n')
                client.read_through(b'"subjects":["S"]')
                client.send('PUB S r 1\r\nx\r\n')
                client.read_through(response)
            one.wait_until_healthy()
            assert 'advisories' not in one.log()
            # The end of process 1 kills the command if that has not exited yet.
            done = shipped.attempt(*one.exec, 'nats-server', '--signal', 'quit')
            assert done.returncode in (0, 128 + signal.SIGKILL), done
            assert one.process.wait(server.PATIENCE) == 0


def test_files_of_the_stack_are_valid():
    shipped.require('/usr/sbin/haproxy')
    output('/usr/sbin/haproxy', '-c', '-f', FILES / 'haproxy.cfg')
    output(shipped.build() / 'control/wirebird', '-t', '-c', FILES / 'node.conf')


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
