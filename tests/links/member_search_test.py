"""A job finds the only member that may read it, and asks each server once."""

import json

from tests.harness import WIREBIRD, Connection, drain, expect, main, settle, wait_for
from tests.links.refused_messages_test import JOBS, lost
from tests.topology.sites import Site, remote, settle_accounts

LIMITED = {'limitedA': {'subscribe': {'deny': 'jobs.secret'}}}


def site(name, size=1, rules=None, **how):
    return Site(name, [WIREBIRD] * size, rules, permissions=LIMITED, **how)


def refusing(servers):
    return [each.client('limitedA').subscribe('jobs.* q') for each in servers for _ in range(2)]


def publish_jobs(publisher):
    for number in range(JOBS):
        publisher.publish('jobs.secret', str(number), 'inbox')


def take_jobs(member):
    jobs = [member.take('jobs.secret') for _ in range(JOBS)]
    expect(sorted(int(each.body) for each in jobs), list(range(JOBS)))
    return jobs


def test_the_member_is_found_anywhere_in_regions_and_sites():
    west = site('west', 2, gateways=[])
    east = site('east', 2, gateways=[west])
    shop = site('shop', 2, remotes=west.dialled_by(2, 'A'))
    plant = site('plant', 2, remotes=east.dialled_by(2, 'A'))
    till = site('till', remotes=shop.dialled_by(1, 'A'))
    servers = [each for one in (west, east, shop, plant, till) for each in one.servers]
    clients = [each.client('A').subscribe('jobs.>') for each in servers]
    others = refusing(servers)
    for server in servers[1::2] + servers[-1:]:
        member = server.client('A').subscribe('jobs.* q', 'job')
        settle(clients, [member, *others])
        for publisher in clients[::2]:
            publish_jobs(publisher)
            take_jobs(member)
        member.send('UNSUB job\r\n')
        settle(clients, [member, *clients])
        expect(drain(member), [])
        expect({len(drain(each)) for each in clients}, {JOBS * len(clients[::2])})
    expect(sum(map(lost, servers)), 0)


def test_a_job_that_all_refuse_crosses_one_link_for_each_server():
    regions = []
    for name in 'abc':
        regions.append(site(name, 2, gateways=regions[:]))
    servers = [each for region in regions for each in region.servers]
    publisher = servers[0].client('A')
    members = refusing(servers)
    settle([each.client('A') for each in servers], members)
    size = 20_000

    def received():
        return [each.json_of('/varz')['in_bytes'] // size for each in servers]
    for _ in range(JOBS):
        publisher.publish('jobs.secret', 'x' * size)
    wait_for('the end of the jobs', lambda: sum(map(lost, servers)) == JOBS)
    # The first server has also read each job from its client. Some bytes belong to the system.
    limits = [2 * JOBS, *[JOBS] * (len(servers) - 1)]
    assert all(count < limit + JOBS // 2 for count, limit in zip(received(), limits)), received()


def test_a_job_returns_from_an_isolated_site():
    hub = site('hub')
    sites = [site(name, remotes=[[remote(hub.leaf_ports[0], 'A', request_isolation=True)]])
             for name in ('one', 'other')]
    publisher, member = hub.servers[0].client('A'), sites[1].servers[0].client('A')
    settle([publisher], [member.subscribe('jobs.* q'), *refusing(sites[0].servers)])
    publish_jobs(publisher)
    take_jobs(member)


def test_a_job_passes_the_leaf_connections_that_may_not_carry_it():
    """The connections are on different workers, and only their own knows their rules."""
    hub = site('hub', workers=3)
    port = hub.leaf_ports[0]
    sites = [site(f'site{number}', workers=1,
                  remotes=[[remote(port, 'A', deny_imports=['jobs.secret'] * (number > 0))]])
             for number in range(5)]
    members = [each.servers[0].client('A').subscribe('jobs.* q') for each in sites]
    publishers = [hub.servers[0].client('A') for _ in range(3)]
    settle(publishers, members + refusing(hub.servers))
    for each in publishers:
        publish_jobs(each)
        take_jobs(members[0])


def test_an_imported_job_of_one_hub_does_not_return_to_another_hub():
    rules = {'A': {'exports': [{'stream': 'jobs.*'}]},
             'B': {'imports': [{'stream': {'account': 'A', 'subject': 'jobs.*'}}]}}
    first, second = site('first'), site('second')
    shop = site('shop', rules=rules,
                remotes=[first.dialled_by(1, 'A')[0] + second.dialled_by(1, 'B')[0]])
    floor = site('floor', remotes=shop.dialled_by(1, 'B'))
    till = Site('till', [WIREBIRD], permissions={'limitedB': LIMITED['limitedA']},
                remotes=floor.dialled_by(1, 'B'))
    publisher, outsider = first.servers[0].client('A'), second.servers[0].client('B')
    audit = floor.servers[0].client('B').subscribe('jobs.>')
    b = [*shop.clients('B'), audit, outsider.subscribe('jobs.* q'),
         till.servers[0].client('limitedB').subscribe('jobs.* q')]
    for pair in (b[:1], b), ([publisher], shop.clients('A')):
        settle(*pair)
    publish_jobs(publisher)
    take_jobs(audit)
    wait_for('the end of the jobs',
             lambda: lost(shop.servers[0]) + len(outsider.flush().messages) == JOBS)
    expect((outsider.messages, drain(audit)), ([], []))


def test_a_leaf_node_cannot_pass_deny_exports_with_the_trail_of_a_job():
    hub = site('hub')
    shop = site('shop', remotes=[[remote(hub.leaf_ports[0], 'A', deny_exports=['jobs.secret'])]])
    leaf = Connection(shop.leaf_ports[0]).greeted()
    leaf.lines_after('CONNECT {"name":"till","user":"leafA","pass":"leafA",'
                     '"wirebird_second_copies":true,"wirebird_topology":true}\r\n'
                     'LS+ jobs.* q 1\r\n')
    publisher = hub.servers[0].client('A')
    settle([publisher], refusing(shop.servers))
    publisher.publish('jobs.secret', 'x')
    lines = []
    wait_for('the job', lambda: lines.extend(leaf.lines_after('')) or 'x' in lines)
    leaf.send(lines[lines.index('x') - 1] + '\r\ny\r\n')
    wait_for('the end of the job', lambda: lost(shop.servers[0]) + lost(hub.servers[0]) == 1)
    expect(lost(hub.servers[0]), 0)


def test_a_returned_request_is_answered_and_names_no_other_account():
    rules = {'A': {'exports': [{'service': 'jobs.*'}]},
             'B': {'imports': [{'service': {'account': 'A', 'subject': 'jobs.*'}}]}}
    hub = site('hub', rules=rules)
    one, other = (site(name, remotes=hub.dialled_by(1, 'A')) for name in ('one', 'other'))
    member = other.servers[0].client('A').subscribe('jobs.* q')
    a, b = [member, *refusing(one.servers), *hub.clients('A')], hub.clients('B')
    settle_accounts(a, [b[0].subscribe('inbox')])
    publish_jobs(b[0])
    jobs = take_jobs(member)
    expect({json.loads(each.fields['Nats-Request-Info']).get('acc') for each in jobs}, {'B', None})
    for each in jobs:
        member.publish(each.reply, each.body)
    expect(len({b[0].take('inbox').body for _ in jobs}), JOBS)


def test_a_request_that_returns_to_its_site_through_gateways_is_answered():
    west = site('west', gateways=[])
    east = site('east', gateways=[west])
    shop = site('shop', remotes=west.dialled_by(1, 'A'))
    till = site('till', remotes=shop.dialled_by(1, 'A'))
    member = till.servers[0].client('A').subscribe('jobs.* q')
    requester = shop.servers[0].client('A').subscribe('inbox')
    settle([requester, member], [member, requester, *refusing(east.servers)])
    publish_jobs(requester)
    for each in take_jobs(member):
        member.publish(each.reply, each.body)
    expect(len({requester.take('inbox').body for _ in range(JOBS)}), JOBS)


def test_a_malformed_or_endless_trail_costs_only_its_message():
    hub = site('hub')
    server = hub.servers[0]
    member, audit = server.client('A').subscribe('jobs.* q'), server.client('A').subscribe('jobs.>')
    settle([audit], [member, audit])
    leaf = Connection(hub.leaf_ports[0]).greeted()
    leaf.lines_after('CONNECT {"name":"site","user":"leafA","pass":"leafA",'
                     '"wirebird_second_copies":true,"wirebird_topology":true}\r\n')
    level = 'i' + '0' * 24
    malformed = ['', 'f', 'fxxxx', 'fffff', f'f0001{level}', f'f0001{level}A/', 'f0001/',
                 f'f0001?{level[1:]}/', f'f0001{level}{"A00000000" * 500}/']
    for trail in [*malformed, 'r0001', f'r0400{level}/']:
        leaf.send(f'LMSG jobs.secret | q q $SEARCH.{trail}; 1\r\nx\r\n')
    for line in '[1]}', '["x"]}', '["' + 'z' * 32 + '"]}', '[':
        leaf.send('INFO {"wirebird_imports":' + line + '\r\n')
    leaf.lines_after('')
    member.take('jobs.secret'), member.take('jobs.secret')
    wait_for('the count', lambda: lost(server) == len(malformed))
    expect((member.flush().messages, audit.flush().messages), ([], []))


if __name__ == '__main__':
    main(globals())
