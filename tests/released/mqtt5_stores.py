"""MQTT 5 sessions and shared groups as a release stored them. To record those of a new release:

    python3 -m tests.released.mqtt5_stores BINARY tests/released/COMMIT-mqtt5.tar.xz

The client IDs, group names and topics need escaping. Nothing expires within a hundred years.
tests/mqtt/stores_test.py opens each archive."""

import sys
import tarfile

from tests.harness import enter_own_network, expect, mqtt, wait_for
from tests.harness.mqtt5 import KEEP_RETAIN, NO_LOCAL, publish_packet
from tests.mqtt.brokers import (Broker, accounts, consumers, wait_until_acknowledged,
                                wait_until_offline)

# The arguments of the server, and the user.
SETUPS = {'plain': ({}, None), 'domain': ({'more': accounts(), 'jetstream': 'domain: site'}, 'a')}
NEVER, CENTURY = 0xffffffff, 100 * 366 * 86400
READER, WRITER, OLD_MEMBER, NEW_MEMBER = 'reader 1.*', 'writer.>%', 'member 3.1.1', 'member 5.0'
ROOM, GROUP, OTHER_GROUP = 'v1.2/Living Room', '$share/v1.0/jobs/#', '$share/ü/jobs/Big Hall/+'
PROPERTIES = {'format': 1, 'type': 'text/plain', 'response': 'answers/a b',
              'correlation': b'\0\xff', 'user': [('a', '1'), ('Nats-Msg-Id', ' x'), ('a', '2')]}
JOBS = [(f'jobs/Big Hall/{number}.0', f'job {number}') for number in range(6)]


def resume(server, name, user, session=NEVER):
    return server.device5(name, user, clean=False, session=session)


def fill_sessions(server, user):
    reader = resume(server, READER, user, CENTURY)
    expect(reader.granted(ROOM + '/#', qos=2, options=NO_LOCAL | KEEP_RETAIN, identifier=9), [2])
    reader.disconnect()
    wait_until_offline(server.client(user), READER)
    writer = resume(server, WRITER, user)
    writer.publish(ROOM + '/state', 'first', 1, True, expiry=CENTURY, **PROPERTIES)
    writer.publish(ROOM, 'second', 2, **PROPERTIES)
    server.wait_for_retained(ROOM + '/#', {ROOM + '/state': 'first'}, user=user)
    writer.send(publish_packet(ROOM + '/open', 'unreleased', 2, number=77, **PROPERTIES))
    writer.reply(mqtt.PUBREC, 77)
    writer.disconnect()


def fill_groups(server, user):
    """In GROUP the first job is done, the second was delivered, and the others have waited."""
    client, source = server.client(user), server.device5('', user)
    server.device(OLD_MEMBER, user, clean=False).subscribe(GROUP, OTHER_GROUP, qos=1).disconnect()
    wait_until_offline(client, None)
    member = resume(server, NEW_MEMBER, user)
    expect(member.granted(GROUP, qos=1, identifier=4), [1])
    for job in JOBS[:2]:
        source.publish(*job, 1, **PROPERTIES)
        expect(member.take()[:2], job)
        member.acknowledges = False
    wait_for('the acknowledgement', lambda: any(
        each['ack_floor']['consumer_seq'] for each in consumers(client)))
    member.disconnect()
    wait_until_offline(client, None)
    for job in JOBS[2:]:
        source.publish(*job, 1, **PROPERTIES)


def check_sessions(server, user):
    def take(device):
        one = device.take()
        assert one.properties.pop('expiry', 0) <= CENTURY
        return *one[:4], one.properties
    reader, writer = resume(server, READER, user), resume(server, WRITER, user)
    assert reader.has_session and writer.has_session
    delivered = PROPERTIES | {'identifier': 9}
    expect(sorted((take(reader) for _ in range(2)), key=lambda each: each[1]),
           [(ROOM + '/state', 'first', 1, True, delivered), (ROOM, 'second', 2, False, delivered)])
    writer.answer(mqtt.PUBREL, 77).reply(mqtt.PUBCOMP, 77)
    expect(take(reader), (ROOM + '/open', 'unreleased', 2, False, delivered))
    reader.publish(ROOM, 'its own', 1)
    writer.publish(ROOM, 'live', 1)
    expect(take(reader), (ROOM, 'live', 1, False, {'identifier': 9}))
    reader.disconnect()
    server.wait_for_retained(ROOM + '/#', {ROOM + '/state': 'first'}, user=user)
    retained = server.device5('', user).subscribe(ROOM + '/state', qos=1).take()
    assert 0 < retained.properties.pop('expiry') <= CENTURY
    expect(retained.properties, PROPERTIES)


def check_groups(server, user):
    def take(device, count):
        return sorted(device.take() for _ in range(count))
    member = resume(server, NEW_MEMBER, user)
    expect([(*each[:3], each.properties) for each in take(member, len(JOBS) - 1)],
           [(*job, 1, PROPERTIES | {'identifier': 4}) for job in JOBS[1:]])
    wait_for('the acknowledgements', lambda: sum(
        each['num_pending'] + each['num_ack_pending']
        for each in consumers(server.client(user))) == len(JOBS))
    member.disconnect()
    old = server.device(OLD_MEMBER, user, clean=False)
    expect([each[:2] for each in take(old, len(JOBS))], JOBS)  # those of OTHER_GROUP
    old.publish('jobs/new', 'live', 1)
    expect(old.take()[:3], ('jobs/new', 'live', 1))
    wait_until_acknowledged(server.client(user))


def record_all(binary, path):
    with tarfile.open(path, 'w:xz') as archive:
        for name, (how, user) in SETUPS.items():
            server = Broker(binary, **how)
            fill_sessions(server, user)
            fill_groups(server, user)
            expect(server.stop(), 0)
            archive.add(server.store, name)


if __name__ == '__main__':
    enter_own_network()
    record_all(*sys.argv[1:])
