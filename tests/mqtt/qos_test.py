"""Guarantees of QoS 1 and 2 that the MQTT specification gives and nats-server does not."""

from tests.engine import engines
from tests.harness import OLDEST, expect, main, wait_for
from tests.harness.mqtt import PUBACK, publish_packet
from tests.mqtt.brokers import Broker, consumers

OPTIONS = 'js_api_timeout: "60s", ack_wait: "1h"'


def test_unacknowledged_messages_come_first_and_in_order():
    for engine in None, OLDEST:
        server = Broker(mqtt=OPTIONS, engine=engine)
        for end in 'close', 'takeover', 'shutdown':
            source, topics = server.device(), [f'{end}/a', f'{end}/b']
            device = server.device(end, clean=False)
            device.subscribe(topics[0], qos=1).subscribe(topics[1], qos=2).acknowledges = False
            sent = []
            for number in range(5):
                source.send(70 * publish_packet('other', 'x', 1, id=999))
                source.publish(topics[number % 2], str(number), 2)
                sent.append(device.take())
            device.answer(PUBACK, sent.pop(2).id).flush()
            client = server.client()
            wait_for('the acknowledgement', lambda: sum(
                each['num_ack_pending'] for each in consumers(client, end)) == 4)
            if end == 'close':
                device.close()
            if end == 'shutdown':
                server.stop()
                server = Broker(mqtt=OPTIONS, engine=engine, store=server.store)
            server.device().publish(topics[0], 'new', 1)
            device = server.device(end, clean=False)
            fields = 5 if end == 'shutdown' else 6  # identifiers with QoS 1 end with the server
            expect([device.take()[:fields] for _ in sent],
                   [each._replace(dup=True)[:fields] for each in sent])
            expect(device.take().body, 'new')
            expect(device.publish(topics[0], 'last', 1).take().body, 'last')


if __name__ == '__main__':
    main(globals())
