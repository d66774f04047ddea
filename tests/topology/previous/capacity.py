"""Counts the clients and subscriptions that a memory_limit admits with one slow-consumer policy.

Usage: python3 -m tests.topology.previous.capacity POLICY BINARY FOLDER

The counts do not depend on the machine's speed: each client waits for the server's answer before
the next one connects, and only a refusal for lack of memory ends a load."""

import functools
import itertools
import json
import pathlib
import random
import resource
import sys
import traceback

from tests.harness import Client, Failure, Server, cleanup, enter_own_network, faults

MEMORY_LIMIT, WORKERS = 128 << 20, 2
POLICIES = {
    'disconnect': 'disconnect', 'drop_newest': 'drop_newest', 'drop_oldest': 'drop_oldest',
    'keep_last': 'keep_last',
    'interval': {'policy': 'keep_last', 'interval': '100ms', 'subjects': ['px.>']}}
SUBSCRIPTIONS_OF_A_CLIENT, SYMBOLS = 500, 50_000
REFUSALS = {'maximum connections exceeded', 'maximum subscriptions exceeded'}


def distinct_subjects(client, count=SUBSCRIPTIONS_OF_A_CLIENT, size=0):
    return [f'px.S{client * count + each}'.ljust(size, 'x') for each in range(count)]


def watchlist(client):
    return [f'px.S{each}'
            for each in random.Random(client).sample(range(SYMBOLS), SUBSCRIPTIONS_OF_A_CLIENT)]


# Each function returns the subjects of a client, from the client's number.
LOADS = {
    'clients with one subscription': functools.partial(distinct_subjects, count=1),
    'distinct subjects': distinct_subjects,
    'subscriptions in watchlists': watchlist,
    'subjects of 1 KB': functools.partial(distinct_subjects, count=100, size=1024)}


def configuration(policy):
    return json.dumps({
        'dataplane': {'workers': WORKERS, 'cores': 'any', 'idle': 'sleep',
                      'memory_limit': MEMORY_LIMIT},
        'ping_interval': '1h',
        'authorization': {'timeout': 60, 'users': [
            {'user': 'reader', 'password': 'reader', 'slow_consumer': POLICIES[policy]}]}})


def admitted(server, subjects_of):
    """Adds clients until the first refusal. Returns how many subscriptions they have."""
    count = 0
    for number in itertools.count():
        client = Client(server, 'reader')
        if client.outcome != 'PONG':
            errors = [client.outcome]
            break
        subjects = subjects_of(number)
        errors = client.errors_of(''.join(f'SUB {each} {sid}\r\n'
                                          for sid, each in enumerate(subjects)))
        if client.is_closed:
            raise Failure(f'the server has closed client {number}: {errors}')
        count += len(subjects) - len(errors)
        if errors:
            break
    if not count or not REFUSALS.issuperset(errors):
        raise Failure(f'after {count} subscriptions: {sorted(set(errors))}')
    return count


def measure(binary, config, subjects_of):
    server = Server(binary, config=config, wait='ready')
    if 'files may be open' in server.log:
        raise Failure('the limit of open files, and not the memory, limits the clients')
    count = admitted(server, subjects_of)
    server.close()
    return count


def record_of(policy, binary, folder):
    """Returns `admitted` with a count for each load, or an `error`."""
    (folder / 'server.conf').write_text(config := configuration(policy))
    counts = {}
    try:
        for load, subjects_of in LOADS.items():
            with faults.checked(), cleanup:
                counts[load] = measure(binary, config, subjects_of)
    except Exception as error:
        traceback.print_exc()
        return {'error': f'{type(error).__name__}: {error}'}
    return {'admitted': counts}


def raise_limit_of_open_files():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def main(arguments):
    if len(arguments) != 3 or arguments[0] not in POLICIES:
        sys.exit(f'{__doc__}\n\nThe policies are {", ".join(POLICIES)}.')
    enter_own_network()
    raise_limit_of_open_files()
    (folder := pathlib.Path(arguments[2])).mkdir(parents=True, exist_ok=True)
    record = record_of(*arguments[:2], folder)
    (folder / 'record.json').write_text(json.dumps(record))
    print(json.dumps(record, indent=1))
    return 'admitted' not in record


if __name__ == '__main__':
    sys.exit(main(sys.argv[1:]))
