"""While an account has used its share of the heap, each kind of link still takes a little interest.
The operator sees a link that has refused more, until that link closes."""

import functools
import itertools
import json
import re

from tests.engine import engines
from tests.harness import Server, expect, folder, free_port, nodes, settle, wait_for

ACCOUNTS = f'''system_account: SYS, accounts {{ {nodes.SYSTEM}
  SHOP {{ jetstream: true, users: [{{user: shop, password: shop}}] }}
  OFFICE {{ users: [{{user: office, password: office}}] }} }}
'''
SMALL = 'dataplane { memory_limit: 128MB }\n'
KINDS = 'route', 'gateway', 'leaf', 'engine'
FEW, MANY = 20, 300  # long subjects; the excess of a link lies between them
PADDING = 'x' * 1000


def configurations(kind):
    """Returns those of the small server and of its peer."""
    one, other = free_port(), free_port()
    if kind == 'leaf':
        return (f'leafnodes {{ listen: "127.0.0.1:{one}" }}', f'''leafnodes {{ reconnect: 1
            remotes: [{{url: "nats://shop:shop@127.0.0.1:{one}", account: SHOP}}] }}''')
    if kind == 'route':
        text = 'cluster { name: c, listen: "127.0.0.1:%d", routes: ["nats://127.0.0.1:%d"] }'
        return text % (one, one), text % (other, one)
    text = '''gateway { name: %s, listen: "127.0.0.1:%d"
                        gateways: [{name: %s, url: "nats://127.0.0.1:%d"}] }'''
    return text % ('a', one, 'b', other), text % ('b', other, 'a', one)


def leak(server):
    """Returns a client that has subscribed until even short subscriptions were refused.

    Long ids take the memory, and all subscriptions share one subject. Distinct subjects would send
    megabytes of interest over the link, which would close if the peer did not read them at once."""
    client, numbers = server.client('shop'), itertools.count()
    for padding in PADDING, '':
        while not client.errors_of(''.join(f'SUB leak {number}{padding}\r\n'
                                           for number in itertools.islice(numbers, 200))):
            pass
    return client


def end_leak(server, client):
    client.close()
    wait_for('the end of the leak', lambda: sum(server.samples('subscriptions')) < 100)


def refusing(server):
    """Returns the kinds of the links that the gauge counts."""
    counts = {kind: sum(server.samples('links_with_refused_interest', f'"{kind}"'))
              for kind in KINDS}
    return [kind for kind, count in counts.items() for _ in range(int(count))]


def expect_report(server, kind, link):
    wait_for('the gauge', lambda: refusing(server) == [kind])
    wait_for("the dashboard's data", lambda: [
        each.get('status', {}).get('links_with_refused_interest')
        for each in server.json_of('/tierz')['nodes'] if each.get('is_self')
    ] == [dict.fromkeys(KINDS, 0) | {kind: 1}])
    server.wait_for_line('Free memory, and then reconnect the ' + link)
    expect(server.read_log().count('Account SHOP has used its share of the heap'), 1)
    expect(server.get('/healthz').status, 200)


def subjects(prefix, count):
    return [f'{prefix}.{number}.{PADDING}' for number in range(count)]


def expect_delivery(publisher, subscriber, wanted):
    settle([publisher], [subscriber])
    for each in wanted:
        publisher.publish(each)
    settle([publisher], [subscriber])
    expect([each.subject for each in subscriber.messages], wanted)
    subscriber.messages.clear()


def wait_for_first_list(publisher, subscriber, wanted):
    """A new link sends its list in any order, and a later subscription can overtake it."""
    def is_complete():
        missing = set(wanted) - {each.subject for each in subscriber.flush().messages}
        for each in missing:
            publisher.publish(each)
        settle([publisher], [subscriber])
        return not missing

    wait_for('the first list of interest', is_complete)
    subscriber.messages.clear()


def subscribe_all(client, wanted):
    lines = ''.join(f'SUB {each} {each.removesuffix(PADDING)}\r\n' for each in wanted)
    expect(client.errors_of(lines), [])


def check_link(kind):
    own, other = configurations(kind)
    small = Server(config=ACCOUNTS + SMALL + own, workers=2)
    peer = Server(config=f'server_name: peer\n{ACCOUNTS}{other}', workers=1)
    publisher, service = small.client('shop'), peer.client('shop')
    settle([publisher, service], [publisher, service])
    few, many = subjects('few', FEW), subjects('many', MANY)
    service.subscribe(f'jobs.{PADDING} workers')
    leaking = leak(small)
    subscribe_all(service, few)
    # Each change of the group's weight is a line of interest, but needs no memory.
    for _ in range(MANY):
        service.subscribe(f'jobs.{PADDING} workers', 'member').send('UNSUB member\r\n')
    wait_for('the interest', lambda: publisher.publish(few[-1]) or service.flush().messages)
    end_leak(small, leaking)
    settle([publisher], [service])
    service.messages.clear()
    expect_delivery(publisher, service, few)
    expect((refusing(small), sum(small.samples('broker_route_interest_refused_total'))), ([], 0))

    leaking = leak(small)
    subscribe_all(service, many)
    expect_report(small, kind, 'leaf connection' if kind == 'leaf' else f'{kind} of server "')
    end_leak(small, leaking)
    expect(refusing(small), [kind])
    if kind == 'leaf':
        cid = int(re.search(r'reconnect the leaf connection (\d+) of server "peer"', small.log)[1])
        nodes.operator_of(small).ask(f'SERVER.{small.id}.KICK', cid=cid)
        wait_for('a new link', lambda: [
            each for each in small.json_of('/leafz')['leafs'] if each['id'] != cid])
    else:
        peer.close()
        wait_for('the gauge to fall', lambda: not refusing(small))
        peer = Server(config=f'server_name: peer\n{ACCOUNTS}{other}', workers=1)
        subscribe_all(service := peer.client('shop'), many)
    wait_for_first_list(publisher, service, many)
    expect_delivery(publisher, service, many)
    expect(refusing(small), [])


test_route = functools.partial(check_link, 'route')
test_gateway = functools.partial(check_link, 'gateway')
test_leaf_connection = functools.partial(check_link, 'leaf')


def test_leaf_connection_at_the_limit_of_its_account():
    own, other = configurations('leaf')
    limited = ACCOUNTS.replace('SHOP { ', 'SHOP { limits { max_subscriptions: 30 }, ')
    hub = Server(config=limited + own, workers=2)
    publisher, service = hub.client('shop'), Server(config=ACCOUNTS + other).client('shop')
    settle([publisher, service], [publisher, service])
    expect(refusing(hub), [])
    subscribe_all(service, wanted := subjects('many', 40))
    wait_for('the gauge', lambda: refusing(hub) == ['leaf'])
    hub.wait_for_line('maximum subscriptions exceeded')
    assert hub.reload_with('max_subscriptions: 30', 'max_subscriptions: 300')
    expect(refusing(hub), ['leaf'])
    [link] = hub.json_of('/leafz')['leafs']
    nodes.operator_of(hub).ask(f'SERVER.{hub.id}.KICK', cid=link['id'])
    wait_for('a new link', lambda: [
        each for each in hub.json_of('/leafz')['leafs'] if each['id'] != link['id']])
    wait_for_first_list(publisher, service, wanted)
    expect_delivery(publisher, service, wanted)
    expect(refusing(hub), [])


def test_link_of_the_engine():
    node = Server(config=ACCOUNTS + SMALL + engines.settings(folder()), workers=2)
    client = node.client('shop').subscribe('answers')

    def add_stream(name, wanted):
        """A request's own inbox would be refused."""
        client.publish('$JS.API.STREAM.CREATE.' + name,
                       json.dumps({'name': name, 'subjects': wanted}), 'answers')
        expect(client.take('answers').error_code, None)

    few, many = subjects('few', FEW), subjects('many', MANY)
    engines.call(client, 'INFO')
    leaking = leak(node)
    add_stream('FEW', few)
    expect(refusing(node), [])
    add_stream('MANY', many)
    expect_report(node, 'engine', 'link of the storage engine at 127.0.0.1:')
    end_leak(node, leaking)
    expect([engines.store_message(client, each) for each in few][-1], FEW)
    node.kill_child('wirebird-engine')
    wait_for('the gauge to fall', lambda: not refusing(node))
    engines.store_when_heard(client, 'few.0.' + PADDING)
    wait_for('the next engine', lambda: node.json_of('/varz')['wirebird']['engine']['ready'])
    expect([engines.store_message(client, each) for each in many][-1], MANY)


def test_interest_in_an_account_that_a_reload_adds_later():
    own, other = configurations('route')
    small = Server(config=ACCOUNTS.replace('SHOP', 'FORMER') + SMALL + own, workers=1)
    service = Server(config=ACCOUNTS + other, workers=1).client('shop')
    wait_for('the route', small.routes)
    count = 0
    while not refusing(small):
        subscribe_all(service, subjects(f'part{count}', 2000))
        count += 1
        assert count < 100
    expect_report(small, 'route', 'route of server "')
    assert small.reload_with('FORMER', 'SHOP')
    expect(refusing(small), ['route'])


if __name__ == '__main__':
    nodes.main(globals())
