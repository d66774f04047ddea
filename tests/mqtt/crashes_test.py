"""SIGKILL loses no acknowledged message and repeats none of QoS 2, and nothing is acknowledged
while it cannot be stored. nats-server does not keep these promises, so it is no oracle here."""

import collections
import contextlib
import select

from tests.engine import engines
from tests.harness import Failure, expect, main, mqtt, wait_for
from tests.harness.mqtt import PUBCOMP, PUBREC, PUBREL, publish_packet
from tests.mqtt.brokers import Broker, accounts, consumers, exchange

OPTIONS = 'ack_wait: "500ms", js_api_timeout: "3s"'
WINDOW = 8


class Traffic:
    """A publisher and a subscriber that resume their sessions as the specification demands.
    Each body is a number, and the even ones have QoS 2."""

    def __init__(self, server):
        self.server, self.sent, self.received = server, 0, collections.Counter()
        self.open = {}  # for each id, the packet to repeat after a new login
        self.publisher = server.device('publisher', clean=False)
        self.subscriber = server.device('subscriber', clean=False).subscribe('t', qos=2)

    def resume(self):
        if self.subscriber.is_closed:
            unreleased = self.subscriber.unreleased
            self.subscriber = self.server.device_soon('subscriber', clean=False)
            self.subscriber.unreleased = unreleased
        if self.publisher.is_closed:
            self.publisher = self.server.device_soon('publisher', clean=False)
            self.publisher.send(b''.join(self.open.values()))

    def step(self, total):
        self.resume()
        for number in range(1, WINDOW + 1):
            if number not in self.open and self.sent < total:
                fields = 't', str(self.sent), 2 - self.sent % 2
                self.publisher.send(publish_packet(*fields, id=number))
                self.open[number] = publish_packet(*fields, dup=True, id=number)
                self.sent += 1
        for each in self.publisher, self.subscriber:
            while (each.bounds() or select.select([each.socket], [], [], 0)[0]) and (
                    each.read_packet()):
                pass
        while self.publisher.replies:
            first, body = self.publisher.replies.pop(0)
            del self.open[body[1]]
            if first == PUBREC:
                self.open[body[1]] = mqtt.packet(PUBREL, body)
                self.publisher.send(self.open[body[1]])
        while self.subscriber.messages:
            self.received[int(self.subscriber.take().body)] += 1

    def run(self, count):
        """Returns with exchanges in progress."""
        total = self.sent + count
        wait_for('progress', lambda: self.step(total) or self.sent == total)

    def finish(self):
        client = self.server.client()

        def unfinished():
            self.step(0)
            return (len(self.open), len(self.subscriber.unreleased), sum(
                each['num_pending'] + each['num_ack_pending'] for each in consumers(client)))
        with contextlib.suppress(Failure):
            wait_for('the end of all exchanges', lambda: not any(unfinished()))
        expect({'lost': [each for each in range(self.sent) if not self.received[each]],
                'repeated': [each for each in range(0, self.sent, 2) if self.received[each] > 1]},
               {'lost': [], 'repeated': []})
        expect(unfinished(), (0, 0, 0))


def restarted(server, *others):
    for pid in others:
        server.kill_child(pid)
    server.kill()
    return Broker(mqtt=OPTIONS, store=server.store)


def test_sigkill_of_the_server_under_traffic():
    traffic = Traffic(Broker(mqtt=OPTIONS))
    for with_engine in True, False, True:
        traffic.run(60)
        traffic.server = restarted(traffic.server, *[traffic.server.engine()] * with_engine)
    traffic.run(60)
    traffic.finish()


def test_sigkill_of_each_other_process_under_traffic():
    server = Broker(mqtt=OPTIONS)
    traffic = Traffic(server)
    for find in server.engine, server.keeper, lambda: server.child_named('wirebird-control'):
        traffic.run(60)
        pid = server.kill_child(find())
        wait_for('its successor', lambda: find() not in (None, pid))
        server.wait_for_status('/healthz')
    traffic.run(60)
    traffic.finish()


def test_each_stage_of_a_qos_2_delivery_survives_sigkill():
    server = Broker(mqtt=OPTIONS)
    device = server.device('d', clean=False).subscribe('t', qos=2)
    device.acknowledges, ids = False, {}
    for body in 'completed', 'received', 'sent':
        device.publish('t', body, 2)
        while body not in ids:
            message = device.take()
            ids[message.body] = message.id
    for body in 'completed', 'received':
        device.answer(PUBREC, ids[body]).reply(PUBREL, ids[body])
    device.answer(PUBCOMP, ids['completed']).flush()
    server = restarted(server, server.engine())
    server.device().publish('t', 'new', 2)
    device = server.device('d', clean=False)
    device.unreleased = {ids['received'], ids['sent']}
    expect(device.take().body, 'new')
    expect(device.finish_exchanges().publish('t', 'end', 2).take().body, 'end')


def test_only_qos_0_goes_on_while_the_engine_stalls():
    server = Broker(mqtt='js_api_timeout: "3s"')
    live, subscriber = server.device(), server.device().subscribe('live')
    waiting = [server.device(f'd{each}', clean=each != 1) for each in range(3)]
    waiting[2].send(publish_packet('t', 'x', 2, id=1))
    waiting[2].reply(PUBREC)
    with server.engine_stopped():
        for qos in 1, 2:
            waiting[qos - 1].send(publish_packet('t', 'x', qos, id=1))
        waiting[2].answer(PUBREL, 1)
        for retain in False, True, False:
            live.publish('live', 'x', 0, retain)
            expect(subscriber.take().body, 'x')
        expect([each.ending() for each in waiting], [[], [], []])
        server.client().publish('live', 'still')
        expect(subscriber.take().body, 'still')
    exchange(server.device_soon(), subscriber)


def test_a_publisher_cannot_fill_memory_while_the_engine_stalls():
    server = Broker(mqtt='js_api_timeout: "60s"')
    for qos in 1, 2:
        device, count = server.device(), 0
        device.socket.settimeout(0.3)
        with server.engine_stopped(), contextlib.suppress(TimeoutError, ConnectionError):
            for count in range(1, 201):
                device.socket.sendall(publish_packet('t', 'x' * 500_000, qos, id=count))
        assert count < 200
        device.close()


def test_what_a_full_stream_refuses_is_not_acknowledged():
    server = Broker()
    client, subscriber = server.client(), server.device().subscribe('t', qos=2)
    for name, qos, answers in ('rmsgs', 1, []), ('qos2in', 2, []), ('msgs', 1, []), (
            'msgs', 2, [PUBREC]):
        config = engines.call(client, 'STREAM.INFO.$MQTT_' + name)['config']
        engines.call(client, 'STREAM.UPDATE.$MQTT_' + name, **config | {'max_msg_size': 1})
        device = server.device(f'{name}{qos}', clean=False)
        device.send(publish_packet('r' if name == 'rmsgs' else 't', name, qos, True, id=1))
        for each in answers:
            device.reply(each)
            device.answer(PUBREL, 1)
        assert not device.wait(lambda: device.replies), (name, device.replies)
        engines.call(client, 'STREAM.UPDATE.$MQTT_' + name, **config)
    server.device('msgs2', clean=False).answer(PUBREL, 1).reply(PUBCOMP)
    expect(subscriber.take()[1:3], ('msgs', 2))


def test_consumers_in_memory_return_after_a_restart_of_the_engine():
    server = Broker(mqtt=OPTIONS + ', consumer_memory_storage: true')
    device, client = server.device().subscribe('t', qos=1), server.client()
    server.kill_child(server.engine())
    server.wait_for_restart()
    publisher = server.device_soon()
    wait_for('the consumer', lambda: consumers(client))
    publisher.publish('t', 'x', 1)
    expect(device.take().body, 'x')


def test_retained_messages_are_followed_after_a_restart_of_the_engine():
    server = Broker(mqtt=OPTIONS)
    server.device().publish('r/before', 'x', 1, True).disconnect()
    subscriber = server.device().subscribe('live')
    server.kill_child(server.engine())
    server.wait_for_restart()
    server.device_soon().publish('r/after', 'x', 1, True).publish('live', 'x')
    expect(subscriber.take().topic, 'live')
    server.wait_for_retained('r/+', {'r/before': 'x', 'r/after': 'x'})


def test_a_flood_of_retained_messages_goes_on_while_the_engine_stalls():
    server = Broker(mqtt='js_api_timeout: "600s"')
    device = server.device().subscribe('live')
    with server.engine_stopped():
        device.send(9000 * publish_packet('r', 'x', 0, True))
        expect(device.publish('live', 'x').take().topic, 'live')
    device.flush()
    server.wait_for_retained('r', {'r': 'x'})


def test_the_reply_of_a_service_is_no_proof_of_storage():
    server = Broker(mqtt='js_api_timeout: "60s"')
    device, service = server.device(), server.client().subscribe('$MQTT.msgs.>')
    engines.call(server.client(), 'STREAM.DELETE.$MQTT_msgs')
    device.send(publish_packet('t', 'x', 1, id=1))
    reply = service.take().reply
    for body in '{}', '{"error": {"code": 500}}':
        service.publish(reply, body)
    assert not device.wait(lambda: device.replies), device.replies


def test_an_acknowledgement_waits_for_the_copy_of_an_exporter():
    server = Broker(more=accounts(a='imports: [{service: {account: B, subject: in}}]',
                                  b='exports: [{service: in}], mappings { in: out }'))
    client = server.client('b')
    for subject in 'out', '$MQTT.>':  # the exporter has no streams yet
        server.client('b').subscribe(subject)
        server.device(user='a').publish('in', 'unused', 1).publish('in', 'unused', 2)
    subscriber = server.device(user='b').subscribe('out', qos=2)
    config = engines.call(client, 'STREAM.INFO.$MQTT_msgs')['config']
    engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config | {'max_msg_size': 1})
    for qos in 1, 2:
        device = server.device(f'd{qos}', 'a', clean=False)
        device.send(publish_packet('in', 'x', qos, id=1))
        if qos == 2:
            device.reply(PUBREC)
            device.answer(PUBREL, 1)
        assert not device.wait(lambda: device.replies), device.replies
    # This message is delivered after any earlier one that is taken to have no stored copy.
    client.publish('out', 'forwarded', headers={'Nmqtt-Pub': '1'})
    expect(subscriber.take().body, 'forwarded')
    engines.call(client, 'STREAM.UPDATE.$MQTT_msgs', **config)
    server.device('d2', 'a', clean=False).answer(PUBREL, 1).reply(PUBCOMP)
    expect(subscriber.take()[:3], ('out', 'x', 2))


if __name__ == '__main__':
    main(globals())
