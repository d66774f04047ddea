"""A store that nats-server opens as root opens whole, or the refusal names the repair. The engine
keeps a capability only if it needs one."""

import os
import pwd
import re
import shutil
import subprocess

from tests.engine import engines
from tests.engine.engines import (NEWEST, OLDEST, Node, add_stream, call, plain_server, refusal,
                                  settings, store_message)
from tests.harness import WIREBIRD, Server, expect, folder, wait_for
from tests.harness.processes import status_of

USER = pwd.getpwnam('daemon')
DAC_OVERRIDE, DAC_READ_SEARCH = 1 << 1, 1 << 2
STREAM = 'jetstream/$G/streams/S'


def home(mode, uid=USER.pw_uid):
    engines.require_root()
    (made := folder()).chmod(mode)
    os.chown(made, uid, USER.pw_gid if uid else 0)
    return made


def filled(store, engine=OLDEST):
    """nats-server, as root, stores a message and a consumer."""
    node = plain_server(engine, store)
    add_stream(client := node.client(), 'S')
    store_message(client, 'S')
    call(client, 'CONSUMER.DURABLE.CREATE.S.C', stream_name='S', config={'durable_name': 'C'})
    node.stop()
    return store


def give_away(path):
    subprocess.run(['chown', '-R', f'{USER.pw_uid}:{USER.pw_gid}', path], check=True)


def without(capabilities, *more):
    """Wirebird as a root that lacks these capabilities, as in a container."""
    dropped = ','.join('-' + each for each in capabilities.split())
    return engines.script(f'exec setpriv --bounding-set={dropped} {" ".join(more)} {WIREBIRD} "$@"')


def rights_of(node):
    status = status_of(node.engine())
    expect((status['NoNewPrivs'], status['CapEff']), (['1'], status['CapPrm']))
    return int(status['Uid'][1]), int(status['CapPrm'][0], 16)


def owners_in(store):
    return {each: each.stat().st_uid for each in store.rglob('*')
            if each.is_dir() or each.suffix == '.blk'}


def expect_whole(store, rights, engine=OLDEST, **how):
    """Starts Wirebird on a filled() store."""
    owners, node = owners_in(store), Node('', engine, store, workers=1, **how)
    state = call(client := node.client(), 'STREAM.INFO.S')['state']
    assert state['messages'] >= 1 and state['consumer_count'] == 1, state
    expect(store_message(client, 'S'), state['messages'] + 1)
    expect(rights_of(node), rights)
    expect(node.stop(), 0)
    assert owners.items() <= owners_in(store).items()
    return node.log


def repair(store, **how):
    """Runs the command that the refusal names."""
    owners, log = owners_in(store), refusal(settings(store, OLDEST), **how)
    expect(owners_in(store), owners)
    subprocess.run(re.search('run as root: `(.*)`', log)[1], shell=True, check=True)


def test_a_store_of_root_opens_below_any_directory():
    assert 'keeps CAP' not in expect_whole(filled(home(0o755) / 'data'), (0, 0))
    store = filled(home(0o750) / 'data', NEWEST)
    assert 'keeps CAP_DAC_READ_SEARCH' in expect_whole(store, (0, DAC_READ_SEARCH), NEWEST)
    expect_whole(filled(home(0o700)), (0, DAC_OVERRIDE), binary=without('dac_read_search'))


def test_a_killed_keeper_regains_a_store_below_a_private_directory():
    for more in '', 'user: nobody':
        node = Node(more, OLDEST, filled(home(0o700) / 'data'), workers=1)
        if more:
            wait_for('the spare', lambda: node.child_named('wirebird-spare', node.keeper()))
        node.kill_child('wirebird-keeper')
        node.wait_for_restart()
        expect(store_message(node.client(), 'S'), 2)


def test_a_store_of_root_opens_with_files_of_another_user():
    give_away((store := filled(home(0o755, 0))) / STREAM)
    expect_whole(store, (0, DAC_OVERRIDE))


def test_a_store_of_a_user_with_files_of_root_is_refused_until_the_repair():
    store = filled(home(0o755) / "the operator's data")
    for part in 'jetstream/$G', STREAM, STREAM + '/msgs/1.blk', STREAM + '/obs/C/meta.inf':
        give_away(store)
        os.chown(store / part, 0, 0)
        repair(store)
    expect_whole(store, (USER.pw_uid, 0))


def test_one_repair_removes_all_obstacles():
    (inner := home(0o700, 0) / 'inner').mkdir(0o700)
    give_away(store := filled(inner / 'data'))
    os.chown(store / STREAM, 0, 0)
    (store / STREAM / 'meta.inf').chmod(0)
    repair(store)
    expect_whole(store, (USER.pw_uid, 0))


def test_without_root_a_stream_of_another_user_causes_only_a_warning():
    give_away(store := filled(home(0o755)))
    os.chown(store / STREAM, 0, 0)
    programs = home(0o755)
    for suffix in '', '-control':
        shutil.copy(f'{WIREBIRD}{suffix}', programs)
    (file := programs / 'server.conf').write_text(settings(store, OLDEST))
    give_away(programs)
    with Server(str(programs / 'wirebird'), '-c', str(file), workers=1, cwd=programs,
                user=USER.pw_uid, group=USER.pw_gid, extra_groups=[]) as node:
        add_stream(node.client(), 'OTHER')
    assert f'run as root: `chown -R {USER.pw_uid} ' in node.log, node.log


def test_files_that_the_engine_does_not_use_stop_no_start():
    give_away(store := filled(home(0o755)))
    for name in 'lost+found', 'backup':
        (store / 'jetstream' / name).mkdir(0o700)
    for name in 'jetstream/backup/all.tar', STREAM + '/meta.inf.copy':
        (store / name).touch(0o600)
    expect_whole(store, (USER.pw_uid, 0))


def test_missing_capabilities_stop_no_existing_store():
    give_away(store := filled(home(0o750)))
    expect_whole(store, (USER.pw_uid, 0), binary=without('chown dac_override dac_read_search'))
    assert 'runs as root' in expect_whole(store, (0, DAC_OVERRIDE), binary=without('setuid'))
    # As a volume of Kubernetes with fsGroup.
    give_away(store)
    subprocess.run(['chmod', '-R', 'g=u', store], check=True)
    expect_whole(store, (0, 0), binary=without('all', f'--groups={USER.pw_gid}'))


def test_missing_capabilities_stop_no_new_store():
    for missing, mode, uid in (('all', 0o777, 0), ('chown', 0o700, USER.pw_uid),
                               ('setgid', 0o755, 0),
                               ('dac_override dac_read_search', 0o700, USER.pw_uid)):
        node = Node('', OLDEST, home(mode) / 'new/data', workers=1, binary=without(missing))
        add_stream(node.client(), 'S')
        expect((rights_of(node), (node.store / STREAM).stat().st_uid), ((uid, 0), uid))


def test_a_reload_creates_a_store_in_the_directory_of_a_user():
    """A running server has no CAP_CHOWN."""
    node, store = Server(config='', workers=1), home(0o750) / 'data'
    assert node.reload(settings(store, OLDEST))
    engines.insist(node.client(), 'STREAM.CREATE.S', name='S')
    expect((store / STREAM).stat().st_uid, USER.pw_uid)


def test_the_default_directory_of_another_user_is_refused_with_any_capabilities():
    (planted := home(0o755, 0) / 'nats').mkdir()
    for _ in 'empty', 'with a store':
        give_away(planted)
        planted.chmod(0o777)
        for binary in WIREBIRD, without('all'):
            assert 'who may not be trusted' in refusal(
                f'jetstream: true, jetstream_engine: "{OLDEST}"', binary=binary,
                env=os.environ | {'TMPDIR': str(planted.parent)})
        (planted / 'jetstream').mkdir(exist_ok=True)


if __name__ == '__main__':
    engines.main(globals())
