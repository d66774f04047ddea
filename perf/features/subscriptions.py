# mypy: allow-untyped-calls
"""Each kind of subscription: its creation and removal, and its memory."""

import itertools
from collections.abc import Callable

from common.servers import Server
from features.trial import Row, Trial, Turn, require
from tests import harness

# Returns a client, and one at another server if the interest has to cross a link.
Site = Callable[[Trial], tuple[harness.Client, harness.Client | None]]

# The placeholders are a subject of the seed and a number.
KINDS = {'literal': '{0}.{1}.state', 'final wildcard': '{0}.{1}.>',
         'inner wildcard': '{0}.{1}.*.state', 'leading wildcard': '*.{0}.{1}',
         'queue group': '{0}.{1}.state workers'}
LONE, BULK, HELD = 'SUB and UNSUB, lone', 'SUB and UNSUB, bulk', 'SUB that stays'
BATCH = 1000


def alone(trial: Trial) -> tuple[harness.Client, None]:
    return trial.start().client(), None


def with_jetstream(trial: Trial) -> tuple[harness.Client, None]:
    return trial.start(trial.jetstream()).client(), None


def beside_imports(trial: Trial) -> tuple[harness.Client, None]:
    root = trial.token()
    imports = '\n'.join(f'{{stream: {{account: A, subject: "{root}.{number}.>"}}}}'
                        for number in range(trial.population))
    return trial.start(f'accounts {{ A {{ exports: [{{stream: "{root}.>"}}] }}\n'
                       f'B {{ users: [{{user: b, password: b}}], imports: [{imports}] }} }}'
                       ).client('b'), None


def across(link: Callable[[Trial], tuple[Server, Server]]) -> Site:
    def site(trial: Trial) -> tuple[harness.Client, harness.Client]:
        far, near = link(trial)
        return near.client(), far.client()
    return site


def wait_for_interest(client: harness.Client, remote: harness.Client, subject: str) -> None:
    """Interest crosses a link in order, so one delivery vouches for all earlier subscriptions."""
    def has_arrived() -> bool:
        remote.publish(subject)
        harness.take_arrived([client], 0.005)
        return any(each.subject == subject for each in harness.drain(client))

    harness.wait_for('the interest', has_arrived, pause=0)


def load(trial: Trial, site: Site, kind: str, shape: str) -> Turn:
    def probe(pattern: str, wanted: int, operations: str) -> None:
        """Sends the operations, and then a message that matches the pattern."""
        subject = pattern.split()[0].replace('*', 'any').replace('>', 'rest')
        client.send(f'{operations}PUB {subject} 5\r\nprobe\r\nPING\r\n')
        client.finish()
        arrived = sum(each.body == 'probe' for each in harness.drain(client))
        require(arrived == wanted and not client.errors, f'{arrived} messages for {pattern}')
        if remote and wanted:
            wait_for_interest(client, remote, subject)

    def batch(count: int) -> None:
        patterns = {sid: KINDS[kind].format(root, sid) for sid in itertools.islice(sids, count)}
        last = patterns[max(patterns)]
        probe(last, 1, ''.join(f'SUB {each} {sid}\r\n' for sid, each in patterns.items()))
        if shape != HELD:
            probe(last, 0, ''.join(f'UNSUB {sid}\r\n' for sid in patterns))

    root, sids = f'{trial.token()}.{trial.token()}', itertools.count()
    client, remote = site(trial)
    return trial.in_bursts(batch, 1 if shape == LONE else BATCH)


def row(name: str, site: Site, kind: str, shape: str, population: int = 0) -> Row:
    count = 200 if shape == LONE else 1000 if population else 8000
    return Row(f'{name}, {shape}', load, (site, kind, shape), count, population=population,
               holds=shape == HELD)


ROWS = [
    *(row(f'subscriptions: {kind}', alone, kind, shape) for kind in KINDS
      for shape in (BULK, HELD)),
    *(row(f'subscriptions: {kind}', alone, kind, LONE) for kind in ('literal', 'inner wildcard')),
    *(row('subscriptions: with JetStream on', with_jetstream, 'literal', shape)
      for shape in (LONE, BULK, HELD)),
    row('subscriptions: beside 1,000 imports', beside_imports, 'literal', BULK, 1000),
]
