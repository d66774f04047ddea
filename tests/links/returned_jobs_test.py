"""The rescue of a refused job reaches no further than the job could, and harms no other traffic."""

from tests.harness import (WIREBIRD, Connection, Server, cluster, expect, free_port, main, settle,
                           wait_for)
from tests.links.pairs import linked
from tests.links.refused_messages_test import JOBS, USERS, lost, members


def node(*hubs, name='', more=USERS, login='app'):
    """A server that accepts leaf nodes, and is a leaf node of each of the hubs."""
    port = free_port()
    remotes = ', '.join(f'{{url: "nats://{login}:{login}@127.0.0.1:{each.leaf_port}"}}'
                        for each in hubs)
    server = Server(workers=3, config=f'''{more}
        {f"cluster {{ name: {name} }}" if name else ""}
        leafnodes {{ listen: "127.0.0.1:{port}", no_advertise: true, remotes: [{remotes}] }}''')
    server.leaf_port = port
    return server


def member_at(server, known_to, user='app', subject='jobs.*'):
    member = server.client(user).subscribe(f'{subject} q')
    settle([known_to.client(user)], [member])
    return member


def publish_jobs(publisher, subject='jobs.secret', body='x'):
    for _ in range(JOBS):
        publisher.publish(subject, body)


def expect_all_lost(servers, outsider):
    def ended():
        return sum(map(lost, servers)) + len(outsider.flush().messages)
    wait_for('the end of the jobs', lambda: ended() >= JOBS)
    expect(outsider.messages, [])
    expect(ended(), JOBS)


def test_a_job_does_not_return_to_another_site_of_the_same_name():
    hub = node()
    first, second = node(hub, name='shops'), node(hub, name='shops')
    outsider, publisher = member_at(second, hub), first.client('app')
    settle([publisher], members(hub))
    publish_jobs(publisher)
    expect_all_lost([hub], outsider)


def test_a_job_does_not_return_to_another_hub_of_the_same_name():
    first, second = node(name='hubs'), node(name='hubs')
    spoke = node(first, second)
    outsider, publisher = member_at(second, spoke), first.client('app')
    settle([publisher], members(spoke))
    publish_jobs(publisher)
    expect_all_lost([spoke, first], outsider)


def test_a_job_that_a_third_site_returns_avoids_only_the_sites_of_a_shared_name():
    hub = node()
    first, second, third = node(hub, name='shops'), node(hub, name='shops'), node(hub)
    outsider, publisher = member_at(second, hub), first.client('app')
    settle([publisher], members(third))
    publish_jobs(publisher)
    expect_all_lost([hub], outsider)

    spare = member_at(node(hub), hub)
    publish_jobs(publisher)
    wait_for('the jobs', lambda: len(spare.flush().messages) + lost(hub) == 2 * JOBS)
    expect((len(spare.messages), outsider.flush().messages), (JOBS, []))


def test_a_traced_job_does_not_return():
    """Each server gives a traced message a new size, without the marks of its refusals."""
    hub = node()
    first, second, third = node(hub, name='shops'), node(hub, name='shops'), node(hub)
    outsider, publisher = member_at(second, hub), first.client('app')
    settle([publisher, third.client('app')], members(third))
    for _ in range(JOBS):
        publisher.publish('jobs.secret', 'x', headers={'Nats-Trace-Dest': 'trace'})
    expect_all_lost([hub, third], outsider)


def test_a_returned_job_reaches_the_only_hub_of_its_account():
    accounts = '''authorization { timeout: 60 }, accounts {
        A { users: [{user: app, password: app}] }, B { users: [{user: b, password: b}] } }'''
    hub, port = node(more=accounts), free_port()
    address = f'127.0.0.1:{hub.leaf_port}'
    remotes = ', '.join(f'{{url: "nats://{user}:{user}@{address}", account: {name}}}'
                        for user, name in (('app', 'A'), ('b', 'B')))
    middle = Server(config=f'{accounts}\nleafnodes {{ listen: "127.0.0.1:{port}"\n'
                           f'no_advertise: true, remotes: [{remotes}] }}')
    middle.leaf_port = port
    member, publisher = member_at(hub, middle), middle.client('app')
    settle([middle.client('b')], [hub.client('b')])
    settle([publisher], members(node(middle)))
    publish_jobs(publisher)
    wait_for('the jobs', lambda: len(member.flush().messages) + lost(middle) == JOBS)
    expect(lost(middle), 0)


def test_a_job_that_a_leaf_node_returns_does_not_reach_a_second_hub():
    first, second = node(), node()
    middle = node(first, second)
    outsider, publisher = member_at(second, middle), first.client('app')
    settle([publisher], members(node(middle)))
    publish_jobs(publisher)
    expect_all_lost([middle], outsider)


def test_a_job_that_a_leaf_node_returns_does_not_leave_the_hubs_reach_through_a_gateway():
    here, there = linked('gateway')
    hub, far = node(), Server(config=f'{USERS}\n{there}')
    middle = node(hub, more=f'''{here}\naccounts {{ SYS {{}} }}, system_account: SYS\n{USERS}''')
    outsider, publisher = member_at(far, middle), hub.client('app')
    settle([publisher], members(node(middle)))
    publish_jobs(publisher)
    expect_all_lost([middle], outsider)


def test_a_returned_job_does_not_reach_the_importer_of_an_importer():
    hub = node(more='''authorization { timeout: 60 }, accounts {
        A { users: [{user: a, password: a}], exports: [{stream: ">"}] }
        B { users: [{user: b, password: b}], exports: [{stream: "jobs.>"}]
            imports: [{stream: {account: A, subject: ">"}}] }
        C { users: [{user: c, password: c}]
            imports: [{stream: {account: B, subject: "jobs.>"}}] } }''')
    outsider, publisher = hub.client('c').subscribe('jobs.* q'), hub.client('a')
    settle([publisher], members(node(hub, login='b')))
    publish_jobs(publisher)
    expect_all_lost([hub], outsider)


def test_a_returned_job_is_not_mapped_again():
    hub = node(more=USERS + '\nmappings { jobs.new: jobs.secret, jobs.secret: archive.secret }')
    outsider, publisher = hub.client('app').subscribe('archive.* q'), hub.client('app')
    site = node(hub)
    settle([publisher, site.client('app')], members(hub) + members(site))
    publish_jobs(publisher, 'jobs.new')
    expect_all_lost([hub, site], outsider)


def test_a_job_that_a_spoke_cluster_refuses_returns_and_is_counted_once():
    hub = node()
    remote = f'leafnodes {{ remotes: [{{url: "nats://app:app@127.0.0.1:{hub.leaf_port}"}}] }}'
    spokes = cluster([WIREBIRD] * 2, f'{USERS}\n{remote}')
    refusing = [one for each in (hub, *spokes) for one in members(each)]
    publisher = hub.client('app')
    settle([publisher, *(each.client('app') for each in spokes)], refusing)
    publish_jobs(publisher)
    wait_for('the end of the jobs', lambda: lost(hub) == JOBS)
    expect(sum(map(lost, spokes)), 0)


def test_a_job_that_all_regions_refuse_crosses_the_gateway_at_most_twice():
    regions = [Server(config=f'{USERS}\n{block}', workers=2) for block in linked('gateway')]
    refusing = [one for each in regions for one in members(each)]
    settle([each.client('app') for each in regions], refusing)
    size = 9000
    publish_jobs(regions[0].client('app'), body='x' * size)
    wait_for('the end of the jobs', lambda: sum(map(lost, regions)) == JOBS)
    crossed = sum(each['connection']['out_bytes'] for region in regions
                  for each in region.json_of('/gatewayz')['outbound_gateways'].values())
    assert JOBS * size <= crossed < 2.5 * JOBS * size, crossed / JOBS / size


def test_a_job_does_not_return_through_a_link_with_a_backlog():
    """The test is a leaf node that sends jobs and does not read."""
    hub = node(more=USERS + '\nmax_pending: 2MB, max_payload: 64KB, write_deadline: "10m"')
    members(hub)
    reader = hub.client('app').subscribe('readings')
    leaf = Connection(hub.leaf_port).greeted()
    leaf.lines_after('CONNECT {"name":"site","user":"app","pass":"app",'
                     '"wirebird_second_copies":true}\r\nLS+ jobs.* q 1\r\n')
    job = b'LMSG jobs.secret | q 60000\r\n' + b'x' * 60000 + b'\r\n'
    count = 500
    for _ in range(count):
        leaf.send(job)
    leaf.send('LMSG readings 1\r\n1\r\n')
    reader.take('readings')

    def ended():
        return lost(hub) + hub.json_of('/leafz')['leafs'][0]['out_msgs']
    wait_for('each job to be returned or counted', lambda: ended() == count)
    assert 0 < lost(hub) < count and 'Slow Consumer' not in hub.read_log(), hub.log


if __name__ == '__main__':
    main(globals())
