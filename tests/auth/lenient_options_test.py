"""What nats-server admits by default, and Wirebird with an option that its log names."""

import json

from tests.harness import (NEWER, WIREBIRD, Client, Connection, Server, certificates, expect,
                           folder, free_port, main, newest, on_both, wait_for)

REFUSED = 'Authorization Violation'
BY_NAME = 'allow_users_without_password: true'
AS_GUEST = 'allow_no_auth_user: true'
ALL_OF_MQTT = 'allow_mqtt_subjects: true'
HASH = '$2a$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW'


def if_ours(binary, option):
    return f'\n{option}\n' if binary == WIREBIRD else ''


def start_hub(binary, config='', in_leaf='', logins=''):
    port = free_port()
    hub = Server(binary, config=f'''server_name: hub\n{config}
        leafnodes {{ listen: "127.0.0.1:{port}", authorization {{ timeout: 60\n{logins} }}
                     {in_leaf} }}''')
    hub.leaf_port = port
    return hub


def start_spoke(binary, hub, login='', config='', in_leaf=''):
    return Server(binary, config=f'''server_name: spoke\n{config}
        leafnodes {{ remotes: [{{url: "nats://{login}127.0.0.1:{hub.leaf_port}"}}]\n{in_leaf} }}''')


def leaf_of(server):
    return wait_for('a leaf connection', lambda: server.json_of('/leafz?subs=1')['leafs'])[0]


def wait_for_interest(server, subject):
    wait_for(subject, lambda: subject in leaf_of(server).get('subscriptions_list', []))


def test_refusals_name_the_option():
    for other in 'b', HASH:  # with a hash in the file, each refusal costs one
        hub = start_hub(WIREBIRD, f'''no_auth_user: b
            authorization {{ timeout: 60, users: [{{user: a}}, {{user: b, pass: "{other}"}}] }}''')
        assert hub.has_logged(BY_NAME) and hub.has_logged(AS_GUEST)
        expect(Client(hub, user='a').outcome, REFUSED)
        hub.wait_for_line(BY_NAME, 2)
        leaf = Connection(hub, hub.leaf_port).greeted()
        leaf.send(f'CONNECT {json.dumps({"name": "spoke"})}\r\n')
        assert REFUSED in leaf.line('-ERR')
        hub.wait_for_line(AS_GUEST, 2)


@on_both
def test_user_without_a_password(binary):
    for users in 'user: a', 'users: [{user: a}, {user: b, password: b}]':
        hub = start_hub(binary, f'authorization {{ timeout: 60, {users} }}' +
                        if_ours(binary, BY_NAME), logins='user: leaf')
        hub.client(user='a')
        for options in {}, {'user': 'b'}, {'user': 'a', 'pass': 'x'}:
            expect(Client(hub, **options).outcome, REFUSED)
    start_spoke(newest(), hub, 'leaf@')
    expect(leaf_of(hub)['name'], 'spoke')


@on_both
def test_a_name_never_replaces_a_certificate(binary):
    users = '''authorization { timeout: 60, users: [
        {user: "ann@example.org"}, {user: plain, allowed_connection_types: [STANDARD]}] }\n'''
    for block in 'leafnodes', 'websocket', 'mqtt':
        store = jetstream(binary, 'a') if block == 'mqtt' else ''
        server = Server(binary, config=users + store + if_ours(binary, BY_NAME) + f'''{block} {{
            listen: "127.0.0.1:{free_port()}", {certificates.block("verify_and_map: true")} }}''')
        expect(Client(server, user='ann@example.org').outcome, REFUSED)
        server.client(user='plain')


@on_both
def test_leaf_node_as_no_auth_user(binary):
    hub = start_hub(binary, 'accounts { A { users: [{user: a, password: a}] } }\nno_auth_user: a',
                    if_ours(binary, AS_GUEST))
    start_spoke(newest(), hub)
    expect(leaf_of(hub)['account'], 'A')


LIMITED = '''no_auth_user: local
authorization { timeout: 60, users: [{user: local, password: local}
  {user: leaf, password: leaf, permissions: {
    publish: {allow: "up.>", deny: "$MQTT.sub.denied"}
    subscribe: {allow: "down.>", deny: "$MQTT.sub.denied"}}}] }
'''
DELIVERIES = ['$MQTT.sub.a', '$MQTT.deliver.pubrel.a']
OTHERS = ['$MQTT.msgs.a', '$MQTT.sess.a']


def jetstream(binary, domain):
    return (f'jetstream {{ domain: {domain}, store_dir: "{folder()}" }}\n' +
            if_ours(binary, f'jetstream_engine: "{newest()}"'))


def expect_to_cross(hub_binary, spoke_binary, wanted, option=''):
    hub = start_hub(hub_binary, LIMITED, if_ours(hub_binary, option))
    spoke = start_spoke(spoke_binary, hub, 'leaf:leaf@', in_leaf=if_ours(spoke_binary, option))
    subjects = [*DELIVERIES, *OTHERS, '$MQTT.sub.denied', 'other']
    for source, target, last in (hub, spoke, 'down.last'), (spoke, hub, 'up.last'):
        publisher, subscriber = source.client(), target.client()
        if hub.is_ours:  # this interest overlaps the allow lists, so the hub has to filter
            subscriber.subscribe('*.msgs.>')
        for subject in *subjects, last:
            subscriber.subscribe(subject, subject)
        for subject in *wanted, last:
            wait_for_interest(source, subject)
        for subject in *subjects, last:
            publisher.publish(subject)
        subscriber.take(last)
        expect({each.subject for each in subscriber.messages}, set(wanted))
    return hub, spoke


def test_mqtt_deliveries_pass_allow_lists():
    hub, _ = expect_to_cross(WIREBIRD, newest(), DELIVERIES)
    hub.wait_for_line(ALL_OF_MQTT)
    _, spoke = expect_to_cross(newest(), WIREBIRD, DELIVERIES)
    spoke.wait_for_line(ALL_OF_MQTT)
    expect_to_cross(WIREBIRD, WIREBIRD, DELIVERIES)


def test_a_wildcard_at_the_spoke_gets_no_mqtt_deliveries():
    hub = start_hub(WIREBIRD, LIMITED)
    subscriber = start_spoke(WIREBIRD, hub, 'leaf:leaf@').client()
    subscriber.subscribe('>').subscribe('down.last', 'last')
    wait_for_interest(hub, 'down.last')
    publisher = hub.client()
    for subject in *DELIVERIES, 'down.first', 'down.last':
        publisher.publish(subject)
    subscriber.take('down.last')
    expect({each.subject for each in subscriber.messages} - {'down.last'}, {'down.first'})


def test_an_older_hub_gets_no_subject_for_which_it_would_close():
    newest()  # skips the test if the releases of nats-server are missing
    expect_to_cross(NEWER[0], WIREBIRD, [])


@on_both
def test_all_mqtt_subjects_pass_allow_lists(binary):
    for other in newest(), WIREBIRD:
        expect_to_cross(binary, other, DELIVERIES + OTHERS, ALL_OF_MQTT)


@on_both
def test_an_mqtt_session_does_not_cut_off_its_site(binary):
    hub, port = start_hub(binary, LIMITED), free_port()
    spoke = start_spoke(newest(), hub, 'leaf:leaf@',
                        jetstream(newest(), 'site') + f'mqtt {{ listen: "127.0.0.1:{port}" }}')
    first = leaf_of(hub)['port']
    session = Connection(spoke, port)
    session.send(b'\x10\x0d\0\4MQTT\4\2\0\0\0\1a' + b'\x82\x0b\0\1\0\6down/a\1')  # QoS 1
    session.read_through(b'\x90\3\0\1\1')
    wait_for_interest(hub, 'down.a')
    hub.client().publish('down.a', 'hello')
    session.read_through(b'hello')
    expect(leaf_of(hub)['port'], first)


if __name__ == '__main__':
    main(globals())
