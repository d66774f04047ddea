"""The number of replicas of the MQTT streams."""

from tests.engine import engines
from tests.engine.quorum import Deployment, with_hosts
from tests.harness import WIREBIRD, expect, main
from tests.mqtt.brokers import Broker


def start(layout, node):
    return Broker(with_hosts(WIREBIRD, layout.hosts), layout.links(node, True), name=f'n{node}',
                  wait='monitoring')


def replicas_after_a_login(server, peers):
    client = server.client()
    engines.insist(client, 'STREAM.CREATE.PROBE', name='PROBE', num_replicas=peers)
    server.device_soon().disconnect()
    return engines.call(client, 'STREAM.INFO.$MQTT_sess')['config']['num_replicas']


def test_the_addresses_of_a_name_count_also_if_they_appear_after_the_start():
    layout = Deployment([WIREBIRD] * 3, 'name')
    complete = layout.hosts.read_text()
    layout.hosts.write_text(complete.splitlines(True)[0])
    first = start(layout, 0)
    layout.hosts.write_text(complete)
    for node in 1, 2:
        start(layout, node)
    assert first.reload_with('timeout: 60', 'timeout: 61')
    expect(replicas_after_a_login(first, 3), 3)
    assert 'raise its num_replicas' not in first.read_log()


def test_two_replicas_suffice_if_the_third_address_has_no_storage():
    layout = Deployment([WIREBIRD] * 3, 'name')
    first, _ = [start(layout, node) for node in range(2)]
    expect(replicas_after_a_login(first, 2), 2)
    first.wait_for_line('has 2 of 3 replicas')


def test_gateways_do_not_count_and_a_stream_with_too_few_replicas_is_reported():
    layout = Deployment([WIREBIRD] * 3, 'gateways')
    first, *_ = [start(layout, node) for node in layout.nodes]
    engines.insist(first.client(), 'STREAM.CREATE.$MQTT_msgs', name='$MQTT_msgs',
                   subjects=['$MQTT.msgs.>'], retention='interest')
    expect(replicas_after_a_login(first, 2), 2)
    first.wait_for_line('[WRN] The stream $MQTT_msgs of account "$G" has 1 of 2 replicas')
    assert 'The stream $MQTT_sess' not in first.log


if __name__ == '__main__':
    main(globals())
