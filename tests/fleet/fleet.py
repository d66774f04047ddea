"""A fleet of devices behind a balancer, on three nodes. Every message and event is accounted for.

The 50 devices of a site share a login with permissions, a node and a queue group. Each device sends
two requests, which the services answer only when all of them are open. Then each service publishes
a job for every group. The balancer dies, and all of that happens again on other nodes, while a
presence service follows the events of the system account."""

import collections
import concurrent.futures
import json
import multiprocessing
import re
import resource
import socket
import struct

from tests import harness

NODES, SITE_DEVICES, REQUESTS = 3, 50, 2
PROCESS_DEVICES = 4000  # fits the smallest usual limit on open files
WAVE = 200  # devices of one process that log in at the same moment
PATIENCE = 10 * harness.PATIENCE  # a device waits for the whole fleet
IP_BIND_ADDRESS_NO_PORT = 24
MESSAGE = re.compile(rb'MSG (\S+) \d+ \d+\r\n(.*)\r\n')


def config(devices):
    def user(name, **permissions):
        return {'user': name, 'password': name, 'permissions': permissions}

    users = [user(f'site{site}', publish=[f'work.*.{site}'],
                  subscribe=[f'inbox.{site}.>', 'jobs', 'done']) for site in sites_of(devices)]
    users.append(user('service', publish=['jobs', 'done', 'mark.*'], subscribe=['work.>', 'mark.*'],
                      allow_responses={'max': 1, 'expires': '1h'}))
    accounts = {'APP': {'users': users}, 'SYS': {'users': [{'user': 'admin', 'password': 'admin'}]}}
    return (f'accounts: {json.dumps(accounts, indent=1)}\nsystem_account: SYS\n'
            'authorization { timeout: 300 }\nwrite_deadline: "5m"\nping_interval: "10m"\n')


def sites_of(devices):
    return range((devices + SITE_DEVICES - 1) // SITE_DEVICES)


class Device:
    """Takes a fraction of the CPU time of the harness's Client."""

    def __init__(self, number, ports, source):
        self.number, self.site = number, number // SITE_DEVICES
        self.inboxes = [f'inbox.{self.site}.{number}.{index}' for index in range(REQUESTS)]
        self.socket = socket.socket()
        self.socket.settimeout(PATIENCE)
        self.socket.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
        # Every other connection ends with a reset.
        linger = struct.pack('ii', number % 2, 0)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
        self.socket.bind((source, 0))
        self.socket.connect(('127.0.0.1', ports[self.site % NODES]))
        login = f'site{self.site}'
        connect = json.dumps({'verbose': False, 'name': str(number), 'user': login, 'pass': login})
        self.socket.sendall(f'CONNECT {connect}\r\nSUB inbox.{self.site}.{number}.* 1\r\n'
                            f'SUB jobs inventory-cache-{self.site:022} 2\r\nSUB done 3\r\n'
                            'PING\r\n'.encode())

    def read_through(self, text, times=1):
        received = b''
        while received.count(text) < times:
            received += (piece := self.socket.recv(4096))
            assert piece and b'-ERR' not in received, (self.number, received)
        return received

    def request(self):
        self.socket.sendall(''.join(f'PUB work.{self.number % NODES}.{self.site} {inbox} 0\r\n\r\n'
                                    for inbox in self.inboxes).encode())

    def take_jobs(self):
        """Checks the replies too. Each service's last message follows all its others."""
        messages = MESSAGE.findall(self.read_through(b'MSG done 3 0\r\n\r\n', NODES))
        harness.expect([each for each in messages if each[0] not in (b'jobs', b'done')],
                       [(inbox.encode(), inbox.encode()) for inbox in self.inboxes])
        return [(self.site, int(body)) for subject, body in messages if subject == b'jobs']


def run_devices(pipe, numbers, ports, source):
    def report(result):
        pipe.send(result)
        assert pipe.poll(PATIENCE) and pipe.recv()

    devices = []
    for first in range(0, len(numbers), WAVE):
        devices += [Device(number, ports, source) for number in numbers[first:first + WAVE]]
        for device in devices[first:]:
            device.read_through(b'PONG\r\n')
    report([])
    for device in devices:
        device.request()
    report([job for device in devices for job in device.take_jobs()])


class Balancer:
    """The processes that hold the devices' connections. Each has a source address of its own."""

    def __init__(self, nodes, devices, generation):
        ports = [node.port for node in nodes[generation:] + nodes[:generation]]
        self.processes = {}
        harness.cleanup.callback(self.kill)
        for index, first in enumerate(range(0, devices, PROCESS_DEVICES), 1):
            pipe, far_end = multiprocessing.Pipe()
            process = multiprocessing.get_context('fork').Process(target=run_devices, args=(
                far_end, range(devices)[first:first + PROCESS_DEVICES], ports,
                f'127.1.{generation}.{index}'))
            process.start()
            far_end.close()
            self.processes[pipe] = process

    def results(self):
        return [each for pipe in self.processes for each in pipe.recv()]

    def send_requests(self):
        for pipe in self.processes:
            pipe.send(True)

    def kill(self):
        for process in self.processes.values():
            process.kill()
        for process in self.processes.values():
            process.join()


def messages_of(client, count, what):
    """Yields at least that many."""
    while count > 0:
        try:
            assert client.wait(lambda: client.messages), client.errors
        except TimeoutError:
            raise harness.Failure(f'{count} {what} are missing') from None
        count -= len(client.messages)
        yield from harness.drain(client)


class Presence:
    def __init__(self, nodes):
        self.admins = [node.client('admin') for node in nodes]
        self.client = self.admins[0].subscribe('$SYS.ACCOUNT.APP.CONNECT')
        self.client.subscribe('$SYS.ACCOUNT.APP.DISCONNECT')
        harness.settle(self.admins, [self.client])
        self.online = {}

    def follow(self, events, devices):
        """After these events, exactly so many devices must be online, each of them once."""
        for message in messages_of(self.client, events, 'events'):
            event = message.json
            connection = event['server']['id'], event['client']['id']
            name = event['client']['name']
            if message.subject.endswith('.CONNECT'):
                assert connection not in self.online, event
                self.online[connection] = name
            else:
                assert self.online.pop(connection, None) == name, event
        assert sorted(self.online.values()) == sorted([*map(str, range(devices))] + ['api'] * NODES)


def exchange(services, balancer, devices):
    def take_requests(index):
        count = REQUESTS * len(range(index, devices, NODES))
        return [each.reply for each in messages_of(services[index], count, 'requests')]

    balancer.send_requests()
    with concurrent.futures.ThreadPoolExecutor(NODES) as threads:
        inboxes = list(threads.map(take_requests, range(NODES)))
    harness.settle(services, services)
    for index, service in enumerate(services):
        replies = ''.join(f'PUB {inbox} {len(inbox)}\r\n{inbox}\r\n' for inbox in inboxes[index])
        errors = service.errors_of(f'{replies}PUB jobs 1\r\n{index}\r\nPUB done 0\r\n\r\n')
        assert not errors and not service.messages, (len(errors), errors[:1], service.messages[:1])
    jobs = collections.Counter(balancer.results())
    jobs.subtract((site, index) for site in sites_of(devices) for index in range(NODES))
    assert not any(jobs.values()), f'{len(-jobs)} jobs are missing, and {len(+jobs)} are repeated'


def allow_open_files(devices):
    """The nodes inherit the limit."""
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    if most < 1000 + devices // NODES:
        raise harness.Skipped(f'important: a process may open only {most} files')
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def run(nodes, devices):
    """The nodes have the config() for that many devices."""
    presence = Presence(nodes)
    services = [node.client('service', name='api').subscribe(f'work.{index}.*')
                for index, node in enumerate(nodes)]
    harness.settle(services, services)
    for generation, other_events in enumerate((NODES, devices)):
        balancer = Balancer(nodes, devices, generation)
        presence.follow(other_events + devices, devices)
        balancer.results()
        exchange(services, balancer, devices)
        balancer.kill()
    presence.follow(devices, 0)
    harness.settle(presence.admins, [presence.client])
    harness.expect(presence.client.messages, [])
