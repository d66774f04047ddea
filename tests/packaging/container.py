"""Runs the image with umoci and runc, by default read-only and without capabilities."""

import contextlib
import functools
import json
import pathlib
import subprocess

from tests import harness as server
from tests.packaging import shipped
from tests.packaging.shipped import attempt, output


@functools.cache
def archive(*variant):
    shipped.require('umoci', 'runc', root=True)
    return shipped.made_by('image', *variant)


@functools.cache
def unpacked(*variant):
    """A folder with the OCI `layout` and the runtime `bundle`."""
    folder = shipped.temporary_folder()
    (folder / 'layout').mkdir()
    output('tar', '-xf', archive(*variant), '-C', folder / 'layout')
    tag = output('umoci', 'list', '--layout', folder / 'layout').strip()
    output('umoci', 'unpack', '--image', f'{folder}/layout:{tag}', folder / 'bundle')
    (folder / 'bundle').chmod(0o755)
    return folder


def manifest(*variant):
    """The manifest that `docker load` reads."""
    return json.loads((unpacked(*variant) / 'layout/manifest.json').read_text())[0]


def settings(*variant):
    file = unpacked(*variant) / 'layout' / manifest(*variant)['Config']
    return json.loads(file.read_text())['config']


def specification(arguments, mounts, environment, network, variant, read_only, as_root):
    made = json.loads((unpacked(*variant) / 'bundle/config.json').read_text())
    made['root'] = {'path': str(unpacked(*variant) / 'bundle/rootfs'), 'readonly': read_only}
    process = made['process']
    process.update(terminal=False, capabilities={}, rlimits=[], env=process['env'] + environment)
    if as_root:  # with the default capabilities that concern files
        process.update(user={'uid': 0, 'gid': 0}, capabilities=dict.fromkeys(
            ('bounding', 'effective', 'permitted'), ['CAP_DAC_OVERRIDE', 'CAP_FOWNER']))
    if arguments:
        process['args'] = settings(*variant)['Entrypoint'] + [str(word) for word in arguments]
    linux = made['linux']
    linux.pop('resources', None)
    linux['namespaces'] = [each for each in linux['namespaces'] if each['type'] != 'network']
    if network:
        linux['namespaces'].append({'type': 'network', 'path': network})
    made['mounts'] = [each for each in made['mounts'] if each['type'] != 'cgroup']
    made['mounts'] += [{'destination': inside, 'source': str(outside), 'options': ['bind']}
                       for inside, outside in mounts.items()]
    return made


class Container:
    def __init__(self, folder):
        self.folder = folder
        self.runc = ['runc', '--root', folder / 'state']
        self.name = f'wirebird-{folder.name}'  # also the name of its cgroup
        self.exec = [*self.runc, 'exec', self.name]
        self.process = None

    def log(self):
        return (self.folder / 'log').read_text()

    def is_ready(self):
        assert self.process.poll() is None, self.log()
        return 'Server is ready' in self.log()

    def pid(self):
        return json.loads(output(*self.runc, 'state', self.name))['pid']

    def status(self):
        lines = pathlib.Path(f'/proc/{self.pid()}/status').read_text().splitlines()
        return {name: value.split() for name, value in (line.split(':', 1) for line in lines)}

    def health(self):
        """The exit code of the image's health check."""
        return attempt(*self.exec, *settings()['Healthcheck']['Test'][1:]).returncode

    def wait_until_healthy(self):
        """The ports file and, on a busy machine, monitoring come after `Server is ready`."""
        server.wait_for('a passed check', lambda: self.health() == 0)

    def signal(self, name):
        output(*self.runc, 'kill', self.name, name)


@contextlib.contextmanager
def started(*arguments, mounts=None, environment=(), network=None, variant=(), read_only=True,
            as_root=False):
    """A container whose server is ready. By default it shares the network of the test."""
    one = Container(shipped.temporary_folder())
    (one.folder / 'config.json').write_text(json.dumps(specification(
        arguments, mounts or {}, list(environment), network, variant, read_only, as_root)))
    with open(one.folder / 'log', 'w') as log, shipped.running(
            *one.runc, 'run', '--bundle', one.folder, one.name, stdout=log,
            stderr=subprocess.STDOUT) as one.process:
        try:
            server.wait_for('the container', one.is_ready)
            yield one
        finally:
            attempt(*one.runc, 'delete', '--force', one.name)
