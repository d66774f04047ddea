# mypy: allow-untyped-calls
"""Messages within one server: the transports, the kinds of delivery, and the rules of accounts."""

import itertools
from collections.abc import Callable, Iterator

from common import servers
from comparison import paths
from features.trial import LARGE, SMALL, Row, Trial, Turn
from measurements.accounts import SHARING
from tests import harness
from tests.harness import certificates

# Starts the servers, and returns the load tool's server and its further arguments.
Path = Callable[[Trial], tuple[object, ...]]

LONE = ('--ahead', 1)  # The next message leaves when the last one has arrived.
# The arguments, the payload's sizes and the count.
SHAPES = {'lone': (LONE, SMALL, 600), 'bulk': ((), SMALL, 100_000),
          'lone, large': (LONE, LARGE, 300), 'bulk, large': ((), LARGE, 2000)}
SMALL_SHAPES = ('lone', 'bulk')

tap_numbers = itertools.cycle(range(1, 250))


def tcp(trial: Trial, config: str = '') -> tuple[object, ...]:
    return servers.address_of(trial.start(config)), '--subject', trial.subject()


def tls(trial: Trial) -> tuple[object, ...]:
    return *tcp(trial, certificates.block()), '--tls'


def local_url(trial: Trial, scheme: str, config: str = '') -> str:
    """nats-server has only TCP."""
    if not trial.is_ours or scheme == 'nats':
        return f'nats://{servers.address_of(trial.start(config))}'
    socket = harness.folder() / 'nats.sock'
    trial.start(config, '--unix_socket', socket)
    return f'{scheme}://{socket}'


def local(scheme: str) -> Path:
    return lambda trial: (local_url(trial, scheme), '--subject', trial.subject())


def tap(trial: Trial) -> tuple[object, ...]:
    if not harness.is_privileged():
        raise harness.Skipped('a TAP device needs root')
    if not trial.is_ours:
        return tcp(trial)
    number = next(tap_numbers)
    device, network = f'feature{number}', f'10.223.{number}'
    server = trial.start('', *paths.own_stack(f'tap:{device}', f'{network}.2'), host=f'{network}.2',
                         wait=None)
    paths.connect_tap(server, device, f'{network}.1')
    servers.wait_for_greeting(server)
    return servers.address_of(server), '--subject', trial.subject()


def with_headers(trial: Trial) -> tuple[object, ...]:
    return *tcp(trial), *(f'--header={trial.token()}:{trial.subject()}' for _ in range(3))


def in_group(trial: Trial) -> tuple[object, ...]:
    return *tcp(trial), '--in-groups'


def with_permissions(trial: Trial) -> tuple[object, ...]:
    root = trial.token()
    allowed, denied = (', '.join(f'"{prefix}{trial.subject()}.*"' for _ in range(20))
                       for prefix in ('', f'{root}.'))
    rules = f'{{allow: [{allowed}, "{root}.>"], deny: [{denied}]}}'
    server = trial.start('authorization { users: [{user: u, password: p, '
                         f'permissions: {{publish: {rules}, subscribe: {rules}}}}}] }}')
    return servers.address_of(server), '--login', 'u:p', '--subject', f'{root}.{trial.subject()}'


def shared(sender: str, sent: str, receiver: str, received: str) -> Path:
    """The users and the subjects' prefixes are those of SHARING."""
    def path(trial: Trial) -> tuple[object, ...]:
        token = trial.token()
        return (servers.address_of(trial.start(SHARING)), '--publisher-login', f'{sender}:p',
                '--publisher-subject', f'{sent}.{token}', '--login', f'{receiver}:p', '--subject',
                f'{received}.{token}')
    return path


def beside_jetstream(trial: Trial) -> tuple[object, ...]:
    return tcp(trial, trial.jetstream())


def load(trial: Trial, path: Path, sizes: range | None, arguments: tuple[object, ...],
         each: int = 1) -> Turn:
    size = ('--size', trial.size(sizes)) if sizes else ()
    server, *more = path(trial)
    return trial.bench_turn(str(server), *arguments, *size, *more, each=each)


def fan_out(trial: Trial, sizes: range, arguments: tuple[object, ...]) -> Turn:
    return load(trial, tcp, sizes, ('fanout', '--subscribers', trial.population, *arguments),
                trial.population)


def no_responders(trial: Trial) -> Turn:
    client, subject = trial.start().client(), trial.subject()
    return trial.repeated(lambda: harness.expect(client.request(subject).is_no_responders, True))


def throughput(name: str, path: Path, shapes: tuple[str, ...] = tuple(SHAPES),
               instead: str = '') -> Iterator[Row]:
    for shape in shapes:
        arguments, sizes, count = SHAPES[shape]
        yield Row(f'{name}, {shape}', load, (path, sizes, ('throughput', *arguments)), count,
                  instead=instead)


def requests(name: str, path: Path) -> Iterator[Row]:
    for shape, clients, count in ('lone', 1, 400), ('100 clients', 100, 4000):
        yield Row(f'{name}, {shape}', load,
                  (path, SMALL, ('request', '--requesters', clients, '--responders', 1)), count)


ROWS = [
    *throughput('transports: TCP', tcp),
    *throughput('transports: TLS', tls),
    *throughput('transports: Unix socket', local('unix'), instead='TCP'),
    *throughput('transports: shared memory', local('shm'), instead='TCP'),
    *throughput('transports: own stack on TAP', tap, instead='loopback'),
    *throughput('messages: headers', with_headers, SMALL_SHAPES),
    *throughput('messages: queue group', in_group, SMALL_SHAPES),
    *throughput('messages: permissions', with_permissions, SMALL_SHAPES),
    *throughput('messages: mapping', shared('provider', 'old', 'provider', 'new'), SMALL_SHAPES),
    *throughput('messages: stream import', shared('provider', 'feed', 'tenant', 'imported.feed'),
                SMALL_SHAPES),
    *throughput('messages: with JetStream on', beside_jetstream, SMALL_SHAPES),
    *requests('messages: request', tcp),
    *requests('messages: service import', shared('tenant', 'call', 'provider', 'api')),
    Row('messages: no responders, lone', no_responders, (), 500),
    Row('messages: fan-out to 100, lone', fan_out, (SMALL, LONE), 40, population=100),
    Row('messages: fan-out to 100, bulk', fan_out, (SMALL, ()), 4000, population=100),
    Row('messages: fan-out to 100, bulk, large', fan_out, (LARGE, ()), 60, population=100),
    *(Row(f'messages: mixed {mode}, bulk', load, (tcp, None, (mode,)), 50_000)
      for mode in ('ticks', 'jobs', 'replies')),
]
