"""While an account has used its share of the heap, each kind of link still takes a little interest.
The operator sees a link that has refused more, until the link has got that interest again."""

import functools
import itertools
import json

from tests.engine import engines
from tests.harness import Server, expect, folder, free_port, newest, nodes, settle, wait_for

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
    server.wait_for_line('if they are behind the ' + link)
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


def wait_for_list(publisher, subscriber, wanted):
    """A peer sends its list in any order, and a later subscription can overtake it."""
    def is_complete():
        missing = set(wanted) - {each.subject for each in subscriber.flush().messages}
        for each in missing:
            publisher.publish(each)
        settle([publisher], [subscriber])
        return not missing

    wait_for('the list of interest', is_complete)
    subscriber.messages.clear()


def subscribe_all(client, wanted):
    lines = ''.join(f'SUB {each} {each.removesuffix(PADDING)}\r\n' for each in wanted)
    expect(client.errors_of(lines), [])


def connections(server):
    """Returns the ids of the server's links."""
    gateways = server.json_of('/gatewayz').get('outbound_gateways', {}).values()
    return sorted([each['rid'] for each in server.json_of('/routez').get('routes') or []] +
                  [each['id'] for each in server.json_of('/leafz').get('leafs') or []] +
                  [each['connection']['cid'] for each in gateways])


def check_link(kind, is_stock=False):
    own, other = configurations(kind)
    small = Server(config=ACCOUNTS + SMALL + own, workers=2)
    config = f'server_name: peer\n{ACCOUNTS}{other}'
    peer = Server(newest(), config=config) if is_stock else Server(config=config, workers=1)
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

    leaking, links = leak(small), connections(small)
    subscribe_all(service, many)
    expect_report(small, kind, 'leaf connection' if kind == 'leaf' else f'{kind} of server "')
    end_leak(small, leaking)
    wait_for('the gauge to fall', lambda: not refusing(small))
    if is_stock:
        wait_for('a new link', lambda: connections(small) not in ([], links))
    wait_for_list(publisher, service, many)
    expect_delivery(publisher, service, many)
    expect((refusing(small), connections(small) == links), ([], not is_stock))


test_route = functools.partial(check_link, 'route')
test_gateway = functools.partial(check_link, 'gateway')
test_leaf_connection = functools.partial(check_link, 'leaf')
test_gateway_to_nats_server = functools.partial(check_link, 'gateway', is_stock=True)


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
    links = connections(hub)
    assert hub.reload_with('max_subscriptions: 30', 'max_subscriptions: 300')
    wait_for('the gauge to fall', lambda: not refusing(hub))
    wait_for_list(publisher, service, wanted)
    expect_delivery(publisher, service, wanted)
    expect((refusing(hub), connections(hub)), ([], links))


def test_a_leak_costs_the_engine_no_interest():
    node = Server(config=ACCOUNTS + SMALL + engines.settings(folder()), workers=2)
    client = node.client('shop').subscribe('answers')

    def add_stream(name, wanted):
        """A request's own inbox would be refused."""
        client.publish('$JS.API.STREAM.CREATE.' + name,
                       json.dumps({'name': name, 'subjects': wanted}), 'answers')
        expect(client.take('answers').error_code, None)

    many = subjects('many', MANY)
    engines.call(client, 'INFO')
    leaking = leak(node)
    add_stream('MANY', many)
    end_leak(node, leaking)
    expect([engines.store_message(client, each) for each in many][-1], MANY)
    expect(sum(node.samples('broker_route_interest_refused_total')), 0)


if __name__ == '__main__':
    nodes.main(globals())
