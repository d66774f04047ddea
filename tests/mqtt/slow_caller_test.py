"""A caller that stops reading does not stall a service, whatever protocol and transport."""

from tests.harness import Client, expect, folder, local, main
from tests.links.burst import start_answers
from tests.mqtt.brokers import Broker


def test_the_other_caller_gets_its_answer():
    """The cases run side by side, because each takes 5 s."""
    path = folder() / 'nats.sock'
    server = Broker(workers=2, mqtt='js_api_timeout: "60s"', more=f'''
        max_pending: 2MB, write_deadline: "10m", unix_socket {{ path: "{path}" }}''')

    def over_mqtt(service, reply):
        caller = server.device5().subscribe(reply)
        return caller.publish(service, response=reply)

    def over_nats(connect):
        def ask(service, reply):
            caller = connect().subscribe(reply)
            caller.publish(service, reply=reply)
            return caller.flush()
        return ask

    def rings():
        return Client(local.Rings(path))

    others = []
    for name, connect, ask in (('a', server.device5, over_mqtt), ('b', server.client, over_mqtt),
                               ('c', server.device5, over_nats(server.client)),
                               ('d', rings, over_nats(rings))):
        service = connect().subscribe(name)
        ask(name, f'slow_{name}')
        service.take()
        others.append(ask(name, f'other_{name}'))
        service.take()
        start_answers(service, f'slow_{name}', f'other_{name}')
    expect([each.take().body for each in others], ['done'] * 4)
    server.wait_for_line('Slow Consumer Detected', 4)
    server.wait_for_line('because other callers wait for its answers', 4)


if __name__ == '__main__':
    main(globals())
