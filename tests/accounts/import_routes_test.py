#!/usr/bin/env python3
"""A response to an imported request arrives by one route and must go on by another."""

from tests.harness import Client, nodes

ACCOUNTS = '''accounts {
  S { users: [{user: s, password: s}], exports: [{service: help}] }
  A { users: [{user: a, password: a}], imports: [{service: {account: S, subject: help}}] }
}'''


def test_a_response_reaches_an_inbox_on_a_third_server():
    for binary in (nodes.NEWER[-1], nodes.BINARY):
        middle = nodes.Node(binary, 'middle', ACCOUNTS)
        responder, listener = (
            Client(nodes.Node(nodes.NEWER[-1], user, ACCOUNTS, [middle.route_port],
                              in_cluster='pool_size: -1'), user) for user in ('s', 'a'))
        for session, subject in ((responder, 'help'), (listener, 'inbox')):
            session.subscribe(subject)
            middle.wait_for_interest(subject)
        Client(middle, 'a').publish('help', 'question', 'inbox')
        responder.publish(responder.take().reply, 'answer')
        assert listener.take().body == 'answer'


if __name__ == '__main__':
    nodes.main(globals())
