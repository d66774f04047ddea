"""A link forms although its first list of interest is far larger than `max_pending`."""


from tests.harness import Server, main, newest, settle, wait_for
from tests.harness.processes import children_of
from tests.links.pairs import KINDS, jetstream, linked

SUBJECTS = [f'{"s" * 1000}.{number}' for number in range(2000)]


def with_interest(config):
    server = Server(config='max_payload: 16KB, max_pending: 64KB\n' + config, wait='ready')
    client = server.client()
    client.send(''.join(f'SUB {each} {sid}\r\n' for sid, each in enumerate(SUBJECTS)))
    return server, client.flush()


def test_another_server_learns_all_interest():
    for kind in KINDS:
        own, other = linked(kind)
        server, near = with_interest(own)
        far = Server(newest(), config=other, wait='ready').client()
        settle([near], [far])
        for subject in SUBJECTS[::100]:
            def has_arrived():
                far.publish(subject)
                return any(each.subject == subject for each in near.flush().messages)

            wait_for(f'interest at the {kind}', has_arrived)
        assert not server.has_logged('Slow Consumer'), kind


def test_a_restarted_engine_learns_all_interest():
    server, client = with_interest(jetstream())
    keeper = server.child_named('wirebird-keeper')
    engine, = children_of(keeper)
    server.kill_child(engine)
    wait_for('the next engine', lambda: set(children_of(keeper)) - {engine})

    def has_answered():
        client.publish('$JS.API.INFO', '', SUBJECTS[0])
        return any(each.body for each in client.flush().messages)

    wait_for('an answer of the engine', has_answered)
    assert not server.has_logged('Slow Consumer')


if __name__ == '__main__':
    main(globals())
