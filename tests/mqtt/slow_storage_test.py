"""What subscribers and publishers see while JetStream lags behind them."""

import time

from tests.engine import engines
from tests.harness import WIREBIRD, expect, main, mqtt, retry
from tests.harness.mqtt import publish_packet
from tests.mqtt.brokers import Broker, cluster

PATIENT = 'js_api_timeout: "60s"\n'


def retained(prefix, count, body):
    return b''.join(publish_packet(f'{prefix}/{each}', body, 0, True) for each in range(count))


def test_an_old_retained_message_never_follows_a_new_one():
    server = Broker(mqtt=PATIENT)
    house = server.device()
    house.send(retained('house', 500, 'x'))
    for qos, is_repeated, size in (0, False, 300_000), (0, True, 1), (1, True, 1):
        house.publish('house/door', 'closed', 1, True)
        dashboard = server.device()
        if is_repeated:
            dashboard.subscribe('house/+', qos=qos).flush().messages.clear()
        dashboard.subscribe('house/+', qos=qos)
        house.publish('house/door', 'open', qos, True).publish('house/camera', 'x' * size, qos)
        dashboard.wait(lambda: any(each.topic == 'house/camera' for each in dashboard.messages))
        state = {each.topic: each.body for each in dashboard.flush().messages}
        expect((qos, len(state), state['house/door']), (qos, 502, 'open'))
        dashboard.disconnect()


def test_a_subscriber_gets_the_values_that_are_still_being_stored():
    for servers in [Broker(mqtt=PATIENT)], cluster(2 * [WIREBIRD], PATIENT):
        for turn in range(4):
            device = servers[turn % len(servers)].device()
            reader = servers[0].device().subscribe('online')
            device.send(retained(turn, 200, 'old'))
            device.flush().send(retained(turn, 200, 'new') + publish_packet('online'))
            reader.take()
            state = {each.topic: each.body for each in reader.subscribe(f'{turn}/+').flush().messages}
            expect(list(state.values()).count('new'), 200)


def test_a_publisher_stays_while_earlier_requests_are_answered():
    server = Broker(mqtt='js_api_timeout: "2s"', workers=1)
    devices = [server.device_soon() for _ in range(5)]
    engines.call(server.client(), 'STREAM.DELETE.$MQTT_msgs')

    def acknowledged_slowly():
        """The test plays the stream, which takes 3 s for twelve messages and loses the next one."""
        device, stream = devices.pop(), server.client().subscribe('$MQTT.msgs.>')
        device.send(b''.join(publish_packet('t', 'x', 1, id=each) for each in range(1, 14)))
        for _ in range(12):
            time.sleep(0.25)
            stream.publish(stream.take().reply, '{"stream": "$MQTT_msgs", "seq": 1}')
        return device.ending() == [(mqtt.PUBACK, mqtt.word(each)) for each in range(1, 13)]
    retry('twelve acknowledgements', acknowledged_slowly, len(devices))


if __name__ == '__main__':
    main(globals())
