"""Where a server without `store_dir` keeps its streams."""

import os
import pathlib
import pwd
import shlex
import shutil
import subprocess

from tests.engine import engines
from tests.engine.engines import NEWEST, add_stream, store_message
from tests.harness import PATIENCE, WIREBIRD, Server, Skipped, expect, folder, is_privileged
from tests.harness.programs import ROOT

TEMPORARY, AT_HOME = 'nats', 'home/.local/state/wirebird'
WARNING = 'Temporary storage directory used'


class Machine:
    """Its servers have `root` as their /tmp, and the home directory /tmp/home. Each of `volumes` is
    a mount point below that."""

    def __init__(self, *volumes, **variables):
        if not is_privileged():
            raise Skipped('important: only root can mount over /tmp in a private namespace')
        self.root = folder()
        self.root.chmod(0o1777)
        self.variables = os.environ | {'HOME': '/tmp/home'}
        for name in 'TMPDIR', 'XDG_STATE_HOME':
            self.variables.pop(name, None)
        self.variables |= variables
        programs = {pathlib.Path(each).resolve().parent for each in (WIREBIRD, NEWEST)}
        mounts = {self.root / each: self.root / each for each in volumes} | {
            self.root / each.relative_to('/tmp'): each
            for each in programs if each.is_relative_to('/tmp')}
        for each in self.root / 'home', *mounts:
            each.mkdir(parents=True, exist_ok=True)
        steps = [f'mount --bind {source} {target}' for target, source in mounts.items()]
        inside = ' && '.join([*steps, f'mount --rbind {self.root} /tmp', 'exec "$0" "$@"'])
        self.program = engines.script(
            f'exec unshare --mount sh -c {shlex.quote(inside)} {WIREBIRD} "$@"')

    def configured(self, text):
        """Returns the flags for a file with this text."""
        (self.root / 'conf').write_text(text)
        return '-c', '/tmp/conf'

    def start(self, *flags):
        return Server(self.program, '-js', '--jetstream_engine', NEWEST, *flags, workers=1,
                      env=self.variables, wait='ready')

    def run(self, *flags):
        """Returns the exit code and the output of `-t`, or of a start that must fail."""
        done = subprocess.run([self.program, '-js', '--jetstream_engine', NEWEST, *flags],
                              env=self.variables, capture_output=True, text=True, timeout=PATIENCE,
                              check=False)
        return done.returncode, done.stderr

    def store_one(self, *flags):
        """Returns the message's sequence number, and whether the server has warned."""
        with self.start(*flags) as server:
            add_stream(client := server.client(), 'S')
            return store_message(client, 'S'), WARNING in server.read_log()

    def stores(self):
        return sorted(str(each.parents[3].relative_to(self.root))
                      for each in self.root.glob('**/jetstream/*/streams/S'))


def test_a_new_store_goes_where_it_lasts():
    unit = {'STATE_DIRECTORY': '/tmp/state:/tmp/second', 'XDG_STATE_HOME': '/tmp/xdg'}
    image = {'WIREBIRD_DEFAULT_STORE': '/tmp/data'}
    for machine, wanted in (
            (Machine(XDG_STATE_HOME='relative'), AT_HOME),
            (Machine(XDG_STATE_HOME='/tmp/xdg'), 'xdg/wirebird'),
            (Machine(**unit, TMPDIR='/tmp'), 'state'),
            (Machine('data', **image), 'data'),
            (Machine('data', **image, TMPDIR='/tmp'), TEMPORARY),
            (Machine('nats'), TEMPORARY),
            (Machine('nats/jetstream', **unit), TEMPORARY),
            (Machine(HOME='/dev/null'), TEMPORARY)):
        expect((machine.store_one(), machine.stores()), ((1, wanted == TEMPORARY), [wanted]))


def test_an_image_without_a_volume_at_its_store_takes_one_at_tmp():
    machine = Machine(WIREBIRD_DEFAULT_STORE='/tmp/data')
    kind = subprocess.check_output(['findmnt', '-no', 'FSTYPE', '-T', machine.root], text=True)
    wanted = 'mount a volume at /tmp/data' if kind.split()[-1] == 'tmpfs' else WARNING
    code, text = machine.run('-t', *machine.configured(''))
    assert code == 0 and wanted in text, text
    expect(list(machine.root.glob('**/jetstream')), [])


def test_a_user_who_cannot_enter_the_home_of_root_gets_the_temporary_directory():
    machine = Machine()
    (machine.root / 'home').chmod(0o700)
    expect(machine.store_one(*machine.configured('user: nobody')), (1, True))
    expect((machine.root / 'nats/jetstream').stat().st_uid, pwd.getpwnam('nobody').pw_uid)


def test_streams_decide_and_are_never_moved():
    for used, other in (TEMPORARY, AT_HOME), (AT_HOME, TEMPORARY):
        machine = Machine(**{'TMPDIR': '/tmp'} if used == AT_HOME else {})
        machine.store_one('-sd', f'/tmp/{used}')
        (empty := machine.root / other / 'jetstream/$G/streams').mkdir(parents=True)
        expect((machine.store_one(), machine.stores()), ((2, used == TEMPORARY), [used]))
        (empty / 'OTHER').mkdir()
    for flags in ('-t', *machine.configured('')), ('-a', '127.0.0.1', '-p', '-1', '--workers=1'):
        code, text = machine.run(*flags)
        assert code == 1 and f'both /tmp/nats and /tmp/{AT_HOME} hold streams' in text, text
    tolerant = machine.start(*machine.configured('ignore_unsupported: true'))
    assert not tolerant.client().info.get('jetstream')


def test_a_cluster_node_stays_with_its_log():
    machine = Machine()
    (machine.root / 'nats/jetstream/$SYS/_js_/_meta_').mkdir(parents=True)
    assert WARNING in machine.run('-t', *machine.configured('''server_name: n1
        cluster { name: c, listen: "127.0.0.1:6222", routes: ["nats://127.0.0.1:6223"] }'''))[1]
    assert WARNING not in machine.run('-t', *machine.configured(''))[1]


def test_the_unit_saves_a_store_only_from_its_private_tmp():
    """systemd mounts a directory with such a name, runs the script, and deletes the directory."""
    script = (ROOT / 'tools/packaging/save-temporary-store').read_text()
    machine = Machine()
    machine.store_one('-sd', '/tmp/nats')
    private = folder() / 'systemd-private-1-wirebird.service-2'
    shutil.copytree(machine.root / 'nats', private / 'nats')
    for tmp, wanted in ((machine.root, []), (private, ['jetstream']),
                        (private, ['jetstream', 'jetstream.saved'])):
        subprocess.run(['unshare', '--mount', 'sh', '-ec', f'''
            mount --bind {machine.root}/home /mnt; mount --bind {tmp} /tmp; {script}'''],
                       env=os.environ | {'STATE_DIRECTORY': '/mnt'}, check=True,
                       capture_output=True)
        expect(sorted(os.listdir(machine.root / 'home')), wanted)
    shutil.rmtree(machine.root / 'nats')
    machine.variables['STATE_DIRECTORY'] = '/tmp/home'
    expect(machine.store_one(), (2, False))


if __name__ == '__main__':
    engines.main(globals())
