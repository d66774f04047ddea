"""Changes in etcd rewrite and reload nginx, while nodes and services come and go under load."""

import itertools
import signal
import time

from lab.lab import lines_of, wait_for, wait_for_mesh
from lab.nats import Client
from lab.web import Load, get

ETCD = 'http://10.99.0.3:2379'
STEP_SECONDS = 3


def is_in_file(host):
    return bool(lines_of('nginx.conf', f'server {host.address}:'))


class Tier:
    """Nodes and instances of `web`, the oldest first. Each has a new host."""

    def __init__(self, lab, balancer):
        self.lab, self.balancer = lab, balancer
        self.nodes, self.apps, self.gone = [], [], []
        self.numbers = itertools.count(1)

    def add_node(self, shown=False):
        number = next(self.numbers)
        host = self.lab.host(f'node{number}', 10 + number)
        host.start_node('-c node.conf', shown)
        self.nodes.append(host)
        wait_for(host.name + ' behind nginx',
                 lambda: self.balancer.page('/varz')['server_name'] == host.name)

    def add_app(self, shown=False):
        number = next(self.numbers)
        host = self.lab.host(f'app{number}', 10 + number)
        self.apps.append((host, host.start(
            f'wirebird register web --port 8000 --check /health --etcd {ETCD} --ttl 6 --drain 8 '
            f'-s {self.nodes[-1].address} -- say {host.name}', shown)))
        wait_for(host.name + ' behind nginx',
                 lambda: get(f'http://{self.balancer.address}/') == host.name)

    def replace_app(self, how):
        host, register = self.apps.pop(0)
        self.gone.append((host, register))
        register.send_signal(how)  # its server does not outlive it
        self.add_app()

    def replace_node(self, how):
        host = self.nodes.pop(0)
        self.gone.append((host, host.node))
        client = Client(host.address, 'client')  # a lame duck without clients ends at once
        wait_for('a client', lambda: client.node)
        host.node.send_signal(how)
        self.add_node()

    def churn(self, seconds, how):
        """Replaces a node and an instance in turn, under load. Returns the two loads."""
        base, steps = f'http://{self.balancer.address}', 0
        with Load(base + '/', rate=50) as web, Load(base + ':8222/varz', rate=5) as pages:
            end = time.monotonic() + seconds
            while (begin := time.monotonic()) < end or steps < 2:
                (self.replace_node, self.replace_app)[steps % 2](how)
                steps += 1
                time.sleep(max(0, begin + STEP_SECONDS - time.monotonic()))
            wait_for('the end of those that left', lambda: all(
                program.poll() is not None and not is_in_file(host) for host, program in self.gone))
        self.lab.show(f'{steps} replaced; {len(set(web.answers))} instances have answered',
                      str(web), str(pages))
        return web, pages


def play(lab):
    balancer, registry = lab.host('lb', 2), lab.host('registry', 3)
    render = f'wirebird lb render --template nginx.template --etcd {ETCD} -o nginx.conf'

    lab.say('etcd, and nginx in front of nothing')
    registry.start(f'etcd --listen-client-urls {ETCD} --advertise-client-urls {ETCD}')
    balancer.run(render)
    nginx = balancer.start('nginx -e stderr -p . -c nginx.conf')
    balancer.run("curl -so /dev/null -w '%{http_code}' 127.0.0.1", until=lambda said: said == '502')
    balancer.start(f"{render} --watch --exec 'kill -HUP {nginx.pid}'")

    lab.say('three nodes and three HTTP servers announce themselves')
    tier = Tier(lab, balancer)
    for number in range(3):
        tier.add_node(shown=number == 0)
        tier.add_app(shown=number == 0)
    lab.show(*lines_of('nginx.conf', r'^ *(upstream |server \d)'))

    lab.say(f'for a minute, one is killed every {STEP_SECONDS} s, and a new one starts')
    for load in tier.churn(60, signal.SIGKILL):
        assert load.answers and not load.failed, load.failed

    lab.say('now they leave in lame duck mode')
    for load in tier.churn(12, signal.SIGUSR2):
        assert load.answers and not load.retried, load.retried
    wait_for_mesh(tier.nodes)
    wait_for('three instances in the catalogue', lambda: len(tier.nodes[0].instances('web')) == 3)
    lab.screenshot(tier.nodes[0])
