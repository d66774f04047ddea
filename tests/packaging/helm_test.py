#!/usr/bin/env python3
"""helm-values.yaml under runc, with the conditions that the chart and the kubelet give a pod."""

import contextlib
import dataclasses
import json
import os
import re
import subprocess
import urllib.request

from tests.docs import manual
from tests.engine import engines
from tests.harness import PATIENCE, cleanup, connect, expect, main, wait_for
from tests.packaging import container, shipped
from tests.packaging.shipped import output
from tests.packaging.stack_test import FILES, HOST, NODES, add_network

# The image's engine also plays the official image, which runs it as root.
NATS_SERVER = '/usr/local/libexec/wirebird/nats-server'
UNLESS_WITHOUT_VOLUME = ('{{ $js := .Values.config.jetstream }} {{- or (not $js.enabled) '
                         '(and $js.fileStore.enabled $js.fileStore.pvc.enabled) }}')
NAMES = [f'nats-{number}.nats-headless' for number in range(len(NODES))]


@dataclasses.dataclass
class Revision:
    """The ConfigMap and the pod template of one `helm upgrade`."""
    is_ours: bool
    configuration: str
    arguments: list
    pod_security: dict
    container_security: dict


def our_values(name='helm-values.yaml'):
    """Only Debian's own Python is sure to see the package python3-yaml."""
    script = 'import json, sys, yaml; print(json.dumps(yaml.safe_load(open(sys.argv[1]))))'
    return json.loads(output('/usr/bin/python3', '-c', script, FILES / name))


def member(values, path):
    for key in path.split('.'):
        values = values.get(key, {})
    return values


def revision(is_ours, jetstream, has_volume=True):
    """What chart 2.14.2 renders with our values or its own, except for a shorter grace period."""
    values = our_values() if is_ours else {}
    options = {'port': 4222, 'http_port': 8222, 'pid_file': '/var/run/nats/nats.pid',
               'lame_duck_duration': '30s', 'lame_duck_grace_period': '1s', 'jetstream': jetstream,
               'cluster': {'name': 'nats', 'no_advertise': True, 'port': 6222,
                           'routes': [f'nats://{each}:6222' for each in NAMES]}}
    text = json.dumps(options | member(values, 'config.merge'), indent=1)
    flags = [each['value'] for each in member(values, 'container.patch')]
    security = member(values, 'container.merge.securityContext')
    if member(security, 'readOnlyRootFilesystem') == {'$tplYaml': UNLESS_WITHOUT_VOLUME}:
        security['readOnlyRootFilesystem'] = has_volume
    return Revision(is_ours, text.replace('{', '{"server_name": $SERVER_NAME,', 1),
                    ['--config', '/etc/nats-config/nats.conf', *flags],
                    member(values, 'podTemplate.merge.spec.securityContext'), security)


def apply_fs_group(volume, security):
    """The kubelet does this whenever it mounts a volume."""
    group = security.get('fsGroup')
    if group is None or (security.get('fsGroupChangePolicy') == 'OnRootMismatch' and
                         volume.stat().st_gid == group):
        return
    for each in volume, *volume.rglob('*'):
        os.chown(each, -1, group)
        each.chmod(each.stat().st_mode | (0o2770 if each.is_dir() else 0o660))


def page(number, target):
    """Returns None unless the status is 200."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with contextlib.suppress(OSError), \
            opener.open(f'http://{NODES[number]}:8222{target}', timeout=PATIENCE) as response:
        return json.load(response)
    return None


class StatefulSet:
    """All pods share one ConfigMap, whichever revision they were made from."""

    def __init__(self, has_volumes=True):
        shipped.require('umoci', 'runc', root=True)
        output('sh', '-ec', f'ip link add stack up type bridge; ip address add {HOST}/24 dev stack')
        cleanup.callback(output, 'ip', 'link', 'delete', 'stack')
        self.networks = [add_network(cleanup, each) for each in NODES]
        for each in NODES:
            cleanup.callback(output, 'ip', 'link', 'delete', f'node{each[-2:]}')
        self.volumes = [shipped.temporary_folder() for _ in NODES if has_volumes]
        self.config_map, self.hosts = shipped.temporary_folder(), shipped.temporary_folder() / 'h'
        self.hosts.write_text(''.join(f'{one} {name}\n' for one, name in zip(NODES, NAMES)))
        self.pods = {}

    def upgrade(self, to):
        (self.config_map / 'nats.conf').write_text(to.configuration)
        for each in self.pods.values():  # the reloader's job
            count = each.log().count('Reloaded server configuration')
            each.signal('HUP')
            wait_for('the reload',
                     lambda: each.log().count('Reloaded server configuration') > count)

    def start(self, number, template):
        mounts = {'/etc/nats-config': self.config_map, '/etc/hosts': self.hosts,
                  '/var/run/nats': shipped.temporary_folder()}
        mounts['/var/run/nats'].chmod(0o777)
        if self.volumes:
            mounts['/data'] = self.volumes[number]
            apply_fs_group(mounts['/data'], template.pod_security)
        self.pods[number] = cleanup.enter_context(container.started(
            *([] if template.is_ours else [NATS_SERVER]), *template.arguments, mounts=mounts,
            environment=[f'SERVER_NAME=nats-{number}'], network=self.networks[number],
            variant=('--engine', 'newest'), as_root=not template.is_ours,
            read_only=template.container_security.get('readOnlyRootFilesystem', False)))
        return self.pods[number]

    def stop(self, number):
        pod = self.pods.pop(number)
        # The end of process 1 may kill this command.
        shipped.attempt(*pod.exec, 'nats-server', '-sl=ldm=/var/run/nats/nats.pid')
        expect(pod.process.wait(60), 0)

    def wait_until_healthy(self):
        for number in self.pods:
            wait_for('a healthy pod', lambda: page(number, '/healthz'), 2 * PATIENCE)


def migrate_twice(old, new, replaced):
    """`replaced`: the numbers of the pods above the partition."""
    pods, stored = StatefulSet(), []

    def replace(number, template):
        pods.stop(number)
        pods.start(number, template)
        pods.wait_until_healthy()
        expect('wirebird' in page(number, '/varz'), template.is_ours)
        with contextlib.closing(connect((NODES[number], 4222))) as client:
            stored.append(name := f'S{len(stored)}')  # each revision creates files of its own
            engines.insist(client, 'STREAM.CREATE.' + name, name=name, num_replicas=3)
            for age, each in enumerate(reversed(stored), 1):
                expect(engines.store_when_heard(client, each), age)
        wait_for('all messages on the new pod', lambda: (
            page(number, '/jsz')['messages'] == sum(range(len(stored) + 1))))

    pods.upgrade(old)
    for number in range(len(NODES)):
        pods.start(number, old)
    pods.wait_until_healthy()
    for template in new, old, new:
        pods.upgrade(template)
        for number in replaced:
            replace(number, template)
            if len(stored) == 1:
                replace(0, old)  # an eviction below the partition


def start_without_volume(templates):
    pods = StatefulSet(has_volumes=False)
    for template in templates:
        pods.upgrade(template)
        pid = pods.start(0, template).pid()
        wait_for('the readiness probe', lambda: page(0, '/healthz?js-server-only=true'))
        for thread in os.listdir(f'/proc/{pid}/task'):
            with contextlib.suppress(ProcessLookupError):
                assert os.sched_getaffinity(int(thread)) >= os.sched_getaffinity(0)
        pods.stop(0)


def test_migration_eviction_rollback_and_second_migration():
    jetstream = {'store_dir': '/data', 'max_memory_store': 0, 'max_file_store': 10 << 30}
    migrate_twice(revision(False, jetstream), revision(True, jetstream), replaced=[2])


def test_pods_start_without_a_volume_and_pin_no_thread():
    start_without_volume(revision(True, each, has_volume=False) for each in (
        {'store_dir': '/data', 'max_memory_store': 0},
        {'max_file_store': 0, 'max_memory_store': 1 << 30}))


def test_the_further_values_confine_every_container_as_a_restricted_namespace_demands():
    usual, further = our_values(), our_values('helm-values-restricted.yaml')
    for name in 'container', 'reloader', 'promExporter':
        security = {key: value for part in ('podTemplate.merge.spec', f'{name}.merge')
                    for values in (usual, further)
                    for key, value in member(values, f'{part}.securityContext').items()}
        demanded = {'runAsNonRoot': True, 'runAsUser': 10001, 'allowPrivilegeEscalation': False,
                    'capabilities': {'drop': ['ALL']}, 'seccompProfile': {'type': 'RuntimeDefault'}}
        expect({key: security.get(key) for key in demanded}, demanded)
    expect((usual.get('natsBox'), further['natsBox']), (None, {'enabled': False}))


def adapted(values):
    """What the command in the manual makes of the values of an existing release."""
    shipped.require('jq')
    page = (manual.ROOT / 'docs/kubernetes.md').read_text()
    program = re.search(r"helm get values .*\| jq '([^']+)'", page)[1]
    return json.loads(subprocess.check_output(['jq', program], input=json.dumps(values), text=True))


def test_the_manual_adapts_the_values_of_an_existing_release():
    flags, own = our_values()['container']['patch'], {'op': 'add', 'path': '/args/-', 'value': '-D'}
    expect(adapted(None), {'config': {'cluster': {'enabled': False}},
                           'container': {'patch': flags}})
    cluster = {'cluster': {'enabled': True, 'replicas': 5}}
    security = {'fsGroup': 1000, 'fsGroupChangePolicy': 'OnRootMismatch'}
    expect(adapted({'config': cluster, 'container': {'image': {'digest': 'old'}, 'patch': [own]},
                    'podTemplate': {'merge': {'spec': {'securityContext': security}}}}),
           {'config': cluster, 'container': {'patch': [own, *flags]},
            'podTemplate': {'merge': {'spec': {'securityContext': {'fsGroup': 1000}}}}})


if __name__ == '__main__':
    main(globals())
