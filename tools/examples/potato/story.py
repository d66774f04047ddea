"""A balancer, three gateways, and five instances that play hot potato while a node dies."""

import json
import signal

from lab import web
from lab.lab import lines_of, wait_for, wait_for_mesh

PASSES = 60


def refresh(lab, gateway, ids):
    """Asks until every instance has answered."""
    seen = []

    def has_seen_all():
        seen.append(web.get(gateway + '/potato/id'))
        return set(seen) == ids
    wait_for('an answer of each instance', has_seen_all)
    lab.show(f'{len(seen)} times {gateway}/potato/id: {" ".join(dict.fromkeys(seen))}')


def list_instances(lab, balancer, nodes):
    """Shows the five once they are all at these nodes, and returns their ids."""
    def complete_list():
        found, names = balancer.instances('potato'), {each.name for each in nodes}
        return len(found) == 5 and all(each['node'] in names for each in found) and found
    found = wait_for('five instances', complete_list)
    lab.show(f'from http://{balancer.address}:8222/servicez?name=potato:',
             *(json.dumps({key: each[key] for key in ('id', 'version', 'node', 'requests')})
               for each in found))
    return {each['id'] for each in found}


def passes_of(players):
    """(number, thrower, catcher) as the catchers have printed them."""
    lines = [line.split() for each in players for line in lines_of(each.log, '^pass ')]
    return sorted((int(words[1][:-1]), words[2], words[4]) for words in lines)


def play(lab):
    nodes, players = lab.hosts('node', 3), lab.hosts('app', 5, base=20)
    balancer = lab.host('lb', 2)
    gateway = f'http://{balancer.address}:8080'

    lab.say('three nodes with gateways, HAProxy in front, five instances behind')
    for each in nodes:
        each.start_node('-c node.conf', shown=each is nodes[0])
    wait_for_mesh(nodes)
    balancer.run(f'wirebird lb render haproxy -s {nodes[0].address}:8222 --gateway_port 8080 '
                 '--monitor_allow 10.99.0.0/24 -o haproxy.cfg')
    balancer.start('haproxy -db -f haproxy.cfg')
    for number, each in enumerate(players):
        each.start(f'player {nodes[number % 3].address}', shown=number == 0)
    ids = list_instances(lab, balancer, nodes)
    refresh(lab, gateway, ids)

    lab.say(f'a game of {PASSES} passes')
    balancer.run(f'curl -sf -d {PASSES} {gateway}/potato/play')
    wait_for('a third of the game', lambda: len(passes_of(players)) >= PASSES // 3)
    nodes[0].stop_node(signal.SIGKILL)
    lab.show(f'node1 is killed after pass {len(passes_of(players))}')
    verdict = balancer.run(f'curl -sf {gateway}/loser')
    numbers, throwers, catchers = zip(*passes_of(players))
    assert numbers == tuple(range(1, PASSES + 1)), numbers
    assert throwers[1:] == catchers[:-1] and verdict.startswith(catchers[-1]), (catchers, verdict)
    lab.show(f'each pass was caught exactly once: {" > ".join(throwers[:4])} ... > {catchers[-1]}')

    lab.say('the instances of node1 have moved')
    assert list_instances(lab, balancer, nodes[1:]) == ids
    refresh(lab, gateway, ids)
    lab.screenshot(nodes[1])
