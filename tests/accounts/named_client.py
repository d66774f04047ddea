"""A client with a name and subscriptions, for the tests of mappings and traces."""

from tests import harness as server


class Client(server.Client):
    def __init__(self, node, user, name, *subscriptions, **options):
        super().__init__(node, user=user, name=name, **{'pass': 'p'}, **options)
        self.execute(''.join(f'SUB {each} {sid}\r\n' for sid, each in enumerate(subscriptions)))

    def execute(self, text):
        self.send(text)
        assert not self.flush().is_closed, self.errors

    def publish_with(self, subject, headers, payload='x'):
        self.publish(subject, payload, headers=headers)
        self.execute('')

    def trace(self, subject, more=None, servers=1, payload='x'):
        """Publishes a traced message, and returns the events by the name of their server."""
        self.publish_with(subject, {'Nats-Trace-Dest': 'trace'} | (more or {}), payload)
        events = [self.take().json for _ in range(servers)]
        return {event['server']['name']: event for event in events}
