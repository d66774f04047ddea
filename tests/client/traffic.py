"""Library clients that publish, subscribe, request and respond while their servers change."""

import http.client

from tests.client.driving import LONG, Library
from tests.harness import expect, settle, wait_for

GAP = ['next disconnected', 'next reconnected']


def client_names(server):
    return [each.get('name') for each in server.json_of('/connz')['connections']]


class Traffic:
    """`url_of(name)` places each client. Two publishers and two requesters let a test put one of
    each on either side of a route."""

    NAMES = ('plain', 'overlapping', 'worker', 'responder', 'watcher', 'publisher1', 'publisher2',
             'requester1', 'requester2')

    def __init__(self, url_of, **options):
        self.clients = {
            name: Library(url_of(name), connection_name=name, **options,
                          **({'overlap': 'true'} if name == 'overlapping' else {}))
            for name in self.NAMES}
        # nats-server repeats a message for plain subscriptions when it passes it on to another
        # member of a queue group, so the two kinds have different subjects.
        for name, *subscription in (('plain', 'news.*'), ('overlapping', 'news.*'),
                                    ('watcher', 'news.*'), ('worker', 'jobs.*', 'workers'),
                                    ('responder', 'echo', 'responders')):
            self.clients[name].subscribe(*subscription)

    def start(self, servers, request_ms=LONG):
        synchronize(servers)
        for name, nats in self.clients.items():
            nats('work', *{'publisher': ('publish', name[-1]),
                           'requester': ('request', 'echo')}.get(name[:-1], ('listen', '')),
                 request_ms)

    def await_clients(self, servers):
        wait_for('all clients', lambda: set(self.NAMES) <= {
            name for each in servers for name in client_names(each)})

    def await_departure(self, server):
        def has_no_clients():
            try:
                return not set(self.NAMES) & {
                    each.get('name') for each in server.get('/connz').json['connections']}
            except (OSError, ValueError, KeyError, http.client.HTTPException):
                return server.child.poll() is not None

        wait_for('the clients to leave', has_no_clients)

    def stop(self, servers):
        """Returns when each subscriber has all that it will get, including recent messages."""
        peer = servers[0].client()
        for subject in 'news.1', 'news.2', 'echo':
            peer.subscribe(subject).take(subject)
        peer.close()
        for name in self.NAMES[5:]:
            finish_work(self.clients[name])
        synchronize(servers)
        for name in self.NAMES[:5]:
            finish_work(self.clients[name])

    def check_lossless(self, moved):
        """`moved`: the names of the clients that have left a lame duck."""
        with_gap = {'plain', 'watcher'} & set(moved)
        for name, nats in self.clients.items():
            expect((name, nats.events), (name, GAP * (name in with_gap)))
        for index in '12':
            sent = list(range(self.clients['publisher' + index].sent))
            for name in 'plain', 'overlapping', 'watcher', 'worker':
                got = self.clients[name].numbers[('jobs.' if name == 'worker' else 'news.') + index]
                if name in with_gap:
                    assert got == sorted(set(got)), 'duplicates or a wrong order'
                    expect(got[-1], sent[-1])
                    continue
                if name in moved:  # for a moment, it has had a subscription at two servers
                    got = sorted(set(got) if name == 'overlapping' else got)
                assert got == sent, (name, index, len(got), len(sent), set(sent) - set(got))


def synchronize(servers):
    peers = [each.client() for each in servers]
    settle(peers, peers)
    for each in peers:
        each.close()


def finish_work(nats):
    nats.stop_work()('flush', LONG)
    while (found := nats('next', 0, gives='ok timeout reconnected')) and nats.status != 'timeout':
        if nats.status == 'ok':
            nats.numbers[found[0]].append(int(found[1]))
        else:
            nats.events.append(GAP[1])
