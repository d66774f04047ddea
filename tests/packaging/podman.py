#!/usr/bin/env python3
"""Follows install.md with Debian's podman as an ordinary user, and with containerd."""

import contextlib
import json
import pwd
import re
import shutil

from tests.docs import manual
from tests.engine import engines
from tests.harness import cleanup, connect, expect, main, wait_for
from tests.packaging import container, shipped
from tests.packaging.shipped import attempt, output

USER = pwd.getpwnam('nobody')
WITH_ENGINE = ('--engine', 'newest')
PAGE = (manual.ROOT / 'docs/install.md').read_text()
# podman needs subordinate IDs, and keeps its locks in /dev/shm.
PREPARE = '''mount --bind "$0/ids" /etc/subuid; mount --bind "$0/ids" /etc/subgid
mount -t tmpfs none /dev/shm; mount --make-rshared /; touch "$0/ready"; sleep infinity & wait'''


class Login:
    """An ordinary user, whose mounts and processes end with the test. The user's tools/image
    prints the path of the finished archive of one variant."""

    def __init__(self, *variant):
        shipped.require('podman', 'newuidmap', 'slirp4netns', root=True)
        self.home = shipped.temporary_folder()
        (self.home / 'ids').write_text(f'{USER.pw_name}:200000:65536\n')
        (self.home / 'run').mkdir(0o700)
        (self.home / 'tools').mkdir()
        archive = shutil.copy(container.archive(*variant), self.home)
        script = self.home / 'tools/image'
        script.write_text(f'#!/bin/sh\n[ "$*" = "{" ".join(variant)}" ] && echo {archive}\n')
        script.chmod(0o755)
        output('chown', '-R', USER.pw_name, self.home)
        holder = cleanup.enter_context(shipped.running(
            'unshare', '--mount', '--pid', '--mount-proc', '--kill-child', 'bash', '-ec', PREPARE,
            self.home))
        wait_for('the namespaces', (self.home / 'ready').exists)
        self.shell = [
            'nsenter', f'--mount=/proc/{holder.pid}/ns/mnt',
            f'--pid=/proc/{holder.pid}/ns/pid_for_children', 'setpriv', f'--reuid={USER.pw_uid}',
            f'--regid={USER.pw_gid}', '--clear-groups', 'env', '-i', '-C', self.home,
            'PATH=/usr/bin:/bin', f'HOME={self.home}', f'XDG_RUNTIME_DIR={self.home}/run',
            'sh', '-ec']
        cleanup.callback(self.run, 'podman rm --all --force')

    def run(self, commands):
        return output(*self.shell, commands)

    def inspect(self):
        self.run('podman container inspect nats >inspected')
        return json.loads((self.home / 'inspected').read_text())[0]

    def health(self):
        """Without systemd, podman runs a health check only on request."""
        return attempt(*self.shell, 'podman healthcheck run nats').returncode


def commands_with(words):
    block, = (each for each in manual.blocks(PAGE, 'sh') if words in each)
    return block


def test_podman_loads_the_image_under_its_name():
    user = Login()
    user.run(commands_with('docker load').replace('docker run', 'podman run -d --name nats')
             .replace('docker load', 'podman load'))
    assert shipped.is_wirebird(wait_for('the server', lambda: shipped.info_of(4222)))
    shipped.assert_sub_receives_from_pub([shipped.build() / 'control/wirebird'])


def test_a_stream_outlives_a_restart_and_its_container():
    user, commands = Login(*WITH_ENGINE), commands_with('podman run')
    for number, step in enumerate(
            (commands, 'podman restart nats', 'podman stop nats; podman rm nats\n' + commands), 1):
        user.run(step)
        wait_for('a passed health check', lambda: user.health() == 0, pause=0.5)
        with contextlib.closing(connect(4222)) as client:
            if number == 1:
                engines.insist(client, 'STREAM.CREATE.S', name='S')
            expect(engines.store_when_heard(client, 'S'), number)
    found = user.inspect()
    expect(found['State']['Health']['Status'], 'healthy')
    expect((found['HostConfig']['ReadonlyRootfs'], found['Config']['User']), (True, '10001:10001'))
    assert not re.search(r'\[(ERR|FTL)\]', log := user.run('podman logs nats')), log
    assert 'Group commit' not in log, log  # podman's default seccomp profile admits the barrier
    with contextlib.closing(connect(4222)):  # keeps the server in lame duck mode
        user.run('podman kill --signal USR2 nats')
        wait_for('a failed health check', lambda: user.health() == 1, pause=0.5)


def test_containerd_imports_the_image_under_its_name():
    shipped.require('containerd', 'ctr', root=True)
    home = shipped.temporary_folder()
    (home / 'config.toml').write_text(f'''version = 2
        root = "{home}/root"
        state = "{home}/state"
        disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]
        [grpc]
        address = "{home}/socket"''')
    cleanup.enter_context(shipped.running('containerd', '--config', home / 'config.toml',
                                          '--log-level', 'fatal'))
    wait_for('containerd', (home / 'socket').exists)
    images = ['ctr', '--address', home / 'socket', '-n', 'k8s.io', 'images']
    output(*images, 'import', container.archive())
    name, = container.manifest()['RepoTags']
    expect(output(*images, 'list', '--quiet'), f'docker.io/library/{name}\n')


if __name__ == '__main__':
    main(globals())
