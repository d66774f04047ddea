"""The configurations of two servers that are linked in each possible way."""

from tests.harness import folder, free_port, newest

KINDS = 'route', 'gateway', 'hub', 'leaf'


def linked(kind, inside=''):
    """Returns the blocks of a server and of its peer, which is its `kind`. `inside` goes into the
    first one."""
    here, there = (f'127.0.0.1:{free_port()}' for _ in range(2))

    def route(own, other):
        return f'cluster {{ name: c, listen: "{own}", routes: ["nats://{other}"]'

    def gateway(own, other):
        return (f'gateway {{ name: "g{own[-5:]}", listen: "{own}"\n'
                f'gateways: [{{name: "g{other[-5:]}", url: "nats://{other}"}}]')

    hub = f'leafnodes {{ listen: "{here}"'
    leaf = f'leafnodes {{ remotes: [{{url: "nats://{here}"}}]'
    first, second = {'route': (route(here, there), route(there, here)),
                     'gateway': (gateway(here, there), gateway(there, here)),
                     'leaf': (hub, leaf), 'hub': (leaf, hub)}[kind]
    return f'{first}\n{inside} }}\n', second + ' }\n'


def jetstream(is_ours=True):
    engine = f'jetstream_engine: "{newest()}"\n' if is_ours else ''
    return f'jetstream {{ store_dir: "{folder()}" }}\n{engine}'
