"""What releases and nats-server have stored opens whole, and nats-server opens what we store."""

import json
import re
import tarfile

from tests.engine import engines
from tests.harness import WIREBIRD, expect, folder, main, newest, on_both
from tests.harness.programs import ROOT
from tests.mqtt.brokers import Broker, hash_of, stored
from tests.released import import_stores, mqtt5_stores, will_stores
from tests.released.mqtt_stores import SETUPS, check, fill


def test_the_stores_of_releases():
    paths = sorted(ROOT.glob('tests/released/*-mqtt.tar.xz'))
    assert paths
    for path in paths:
        for name, change in *((each, {}) for each in SETUPS), ('oldest_engine', {'engine': None}):
            with tarfile.open(path) as archive:
                archive.extractall(root := folder())
            how, *login = SETUPS[name]
            check(Broker(store=root / name, **how | change), *login)


def test_the_mqtt_5_stores_of_releases():
    paths = sorted(ROOT.glob('tests/released/*-mqtt5.tar.xz'))
    assert paths
    for path in paths:
        with tarfile.open(path) as archive:
            archive.extractall(root := folder())
        for name, (how, user) in mqtt5_stores.SETUPS.items():
            server = Broker(store=root / name, **how)
            mqtt5_stores.check_sessions(server, user)
            mqtt5_stores.check_groups(server, user)


def test_the_stored_imports_of_releases():
    paths = sorted(ROOT.glob('tests/released/*-imports.tar.xz'))
    assert paths
    for path in paths:
        with tarfile.open(path) as archive:
            archive.extractall(root := folder())
        import_stores.check(Broker(more=import_stores.ACCOUNTS, store=root / 'store'))


def test_the_stored_wills_of_releases():
    paths = sorted(ROOT.glob('tests/released/*-wills.tar.xz'))
    assert paths
    for path in paths:
        with tarfile.open(path) as archive:
            archive.extractall(root := folder())
        will_stores.check(Broker(store=root / 'store'))


def test_nats_server_resumes_sessions_with_wills_and_unfinished_deliveries():
    will_stores.fill(before := Broker(mqtt='ack_wait: "1s"'))
    will_stores.check_sessions(Broker(newest(), store=before.store))


def layout_of(client):
    """The streams and one record of each kind, without random names."""
    layout = {each['config']['name']: each['config']
              for each in engines.call(client, 'STREAM.LIST')['streams']}
    for stream, subject in (('msgs', 'msgs.orders.1'), ('rmsgs', 'rmsgs.state.a'),
                            ('qos2in', 'qos2.in.writer.77')):
        headers, body = stored(client, '$MQTT_' + stream, '$MQTT.' + subject)
        layout[subject] = headers | {'body': body}
    session = stored(client, '$MQTT_sess', '$MQTT.sess.site.' + hash_of('reader'))[1]
    return layout | {'session': json.loads(re.sub(r'[0-9A-Za-z]{16,}"', '"', session))}


def expect_all_of(found, wanted, path=''):
    """`found` may have more keys, and may leave out those that are zero."""
    for key, value in wanted.items():
        if isinstance(value, dict):
            expect_all_of(found.get(key, {}), value, f'{path}/{key}')
        else:
            expect((path, key, found.get(key) or None), (path, key, value or None))


def test_a_store_moves_between_nats_server_and_wirebird():
    (how, *login), layouts = SETUPS['domain'], []
    for writer, reader in (WIREBIRD, newest()), (newest(), WIREBIRD):
        fill(before := Broker(writer, **how), *login)
        after = Broker(reader, store=before.store, **how)
        layouts.append(layout_of(after.client('a')))
        check(after, *login)
    expect_all_of(*layouts)


@on_both
def test_sessions_move_out_of_their_own_streams(binary):
    server = Broker(binary)
    client = server.client()
    for name, body in (hash_of('d'), '{"id": "d", "subs": {"t": 0}}'), ('other', 'no session'):
        engines.add_stream(client, '$MQTT_sess_' + name)
        engines.store_message(client, '$MQTT_sess_' + name, body)
    device = server.device('d', clean=False)
    assert device.has_session
    expect(device.publish('t', 'x').take().body, 'x')
    expect([each for each in engines.call(client, 'STREAM.NAMES')['streams'] if '_sess_' in each],
           ['$MQTT_sess_other'])


if __name__ == '__main__':
    main(globals())
