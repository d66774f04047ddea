"""Three services on three hosts call each other by name: as NATS services, then as HTTP servers."""

import pathlib

from lab.lab import wait_for, wait_for_mesh
from lab.web import Load


def wait_for_instances(hosts, service, count):
    wait_for(f'{count} of {service} in every catalogue',
             lambda: all(len(each.instances(service)) == count for each in hosts))


def call_and_move(lab, hosts, old_world, start_world):
    """Returns the new instance of `world`."""
    for name in 'hello', 'world', 'hello-world':
        wait_for_instances(hosts, name, 1)
    hosts[0].run('curl -sf 127.0.0.1:8080/hello-world', until=lambda said: said == 'Hello World')
    lab.say('world moves from host2 to host1 while a loop calls')
    with Load(f'http://{hosts[0].address}:8080/hello-world', rate=4) as loop:
        new_world = start_world(hosts[0])
        wait_for_instances(hosts, 'world', 2)
        old_world.terminate()
        old_world.wait()
        wait_for_instances(hosts, 'world', 1)
        calls = len(loop.answers) + 8
        wait_for('calls after the move', lambda: len(loop.answers) >= calls)
    lab.show(str(loop))
    assert not loop.failed and set(loop.answers) == {'Hello World'}, (loop.failed, loop.answers)
    return new_world


def as_nats_services(lab, hosts):
    def start_world(host):
        return host.start('wirebird reply world World')

    lab.say('as NATS services')
    hello = hosts[0].start('wirebird reply hello Hello')
    world = start_world(hosts[1])
    both = hosts[2].start('wirebird reply hello-world --exec greet')
    world = call_and_move(lab, hosts, world, start_world)
    for program in hello, world, both:
        program.terminate()
    for name in 'hello', 'world', 'hello-world':
        wait_for_instances(hosts, name, 0)


def as_http_servers(lab, hosts):
    def register(host, name, port, words):
        return host.start(f'wirebird register {name} --port {port} --check /health -- say {words}')

    def start_world(host):
        return register(host, 'world', 8002, 'World')

    lab.say('as plain HTTP servers')
    register(hosts[0], 'hello', 8001, 'Hello')
    world = start_world(hosts[1])
    register(hosts[2], 'hello-world', 8003, '/hello /world')
    call_and_move(lab, hosts, world, start_world)


def play(lab):
    hosts = lab.hosts('host', 3)
    lab.say('three hosts, each with a node and its gateway')
    for each in hosts:
        each.start_node('-c node.conf', shown=each is hosts[0])
    wait_for_mesh(hosts)
    as_nats_services(lab, hosts)
    as_http_servers(lab, hosts)

    lab.say('a central store for configuration is one more service')
    pathlib.Path('cfg.hello').write_text('{"language": "en"}')
    hosts[1].start("""wirebird reply 'cfg.*' --exec 'cat "./${NATS_SUBJECT##*/}"'""")
    hosts[0].run("wirebird req cfg.hello ''", until=lambda said: 'language' in said)
    hosts[0].run('wirebird services --monitor 127.0.0.1:8222', until=lambda said: 'cfg' in said)
    lab.screenshot(hosts[0])
