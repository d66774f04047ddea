"""Runs each sequence while one direction of a link of the engine is as late as possible, and the
clients are on slow lines. No result may be wrong.

WIREBIRD_SEEDS=7 replays a seed, and WIREBIRD_SEEDS=1-50 searches a range."""

import functools
import select
import time

from tests.engine import engines
from tests.engine.ordering.application import SLOW_LINE, Application
from tests.engine.ordering.backlog_sequences import BACKLOG_SEQUENCES
from tests.engine.ordering.relay import Relay, is_idle, wait_until
from tests.engine.ordering.sequences import SEQUENCES
from tests.engine.ordering.trial import Trial, add_streams, seeds
from tests.harness import WIREBIRD, Failure, Server, expect, folder, main, newest, retry
from tests.harness.waits import print_retries

BURST = 6000  # more small messages than the engine may have unread
ALL_SEQUENCES = SEQUENCES + BACKLOG_SEQUENCES
RACES_MAX = 10  # a fault of the order shows in each attempt, and a race of the engine in few
HOLD_SECONDS = 4  # after 5 s, the node lets a call pass without the engine's PONG


class PacedApplication(Application):
    """Lets nats-server finish each operation, so that the server's own races cannot occur."""

    line_rate = SLOW_LINE

    def __init__(self, server):
        self.pids = [server.child.pid]
        super().__init__(server)

    def send(self, data):
        super().send(data)
        wait_until('an idle server', lambda: is_idle(self.pids))


class Reference:
    """The setting of trials with nats-server."""

    def __init__(self):
        self.server = engines.plain_server(newest(), folder())

    def connect(self, _=None):
        return PacedApplication(self.server)

    def interlude(self, _):
        wait_until('an idle server', lambda: is_idle([self.server.child.pid]))


class RelayedApplication(Application):
    """Drives the relay while it waits. It sends without any pause."""

    relay = None  # the login needs no engine
    line_rate = SLOW_LINE

    def read_until(self, is_enough, deadline=None):
        if self.relay and not is_enough():
            poller = select.poll()
            poller.register(self.socket, select.POLLIN)
            self.relay.advance_until(lambda: poller.poll(0))
        return super().read_until(is_enough, deadline)


class Delayed:
    """The setting of trials with Wirebird."""

    def __init__(self, workers):
        self.relay, self.has_bursts = Relay(newest()), False
        config = engines.settings(folder(), self.relay.program) + 'dataplane { idle: sleep }'
        self.server = Server(WIREBIRD, config=config, workers=workers, wait=None)
        self.relay.start(self.server)
        self.other = self.connect()
        self.other.call('STREAM.CREATE.bulk', name='bulk', storage='memory', max_msgs=1000)

    def connect(self, _=None):
        app = RelayedApplication(self.server)
        app.relay = self.relay
        if self.relay.late is self.relay.responses:
            app.line_rate = None  # the relay itself puts the deliveries in front of each response
        return app

    def interlude(self, random):
        """Another connection may publish in bulk, and may ask about a consumer of its own."""
        if self.has_bursts:
            self.other.send(b'PUB bulk 1\r\nx\r\n' * BURST)
        if random.random() < 0.5:
            self.other.begin_call('CONSUMER.NAMES.bulk')
        self.relay.settle()

    def delay(self, direction, has_bursts=False):
        """Lets the link catch up first."""
        self.relay.late = None
        self.other.flush().messages.clear()
        self.relay.settle()
        self.relay.late, self.has_bursts = direction, has_bursts


def require_none(faults):
    if faults := [f'{trial}: {fault}' for trial, fault in faults.items() if fault]:
        raise Failure('\n'.join([f'{len(faults)} wrong results', *faults]))


def without_races(sequence, name, run):
    """Returns the fault of run(), which a sequence with a race must have in each attempt."""
    for attempt in range(1, RACES_MAX + 1):
        if not (fault := run()) or not hasattr(sequence, 'has_race'):
            break
    print_retries(name, attempt, RACES_MAX)
    return fault


def test_nats_server_gives_the_expected_results():
    setting = Reference()
    add_streams(setting.connect(), 'a')
    names = {f'{each.__name__}, seed {seed}': each for seed in seeds() for each in ALL_SEQUENCES}
    require_none({name: without_races(each, name, lambda: Trial(setting, 'a', name).run(each))
                  for name, each in names.items()})


def run_trial(setting, delay, sequence, name):
    """A wrong result counts only if the machine has not held up the trial beyond the guarantee."""
    def attempt():
        setting.delay(*delay)
        start = time.monotonic()
        fault = Trial(setting, 'a', name).run(sequence)
        return (not fault or time.monotonic() - start < HOLD_SECONDS) and [fault]
    return retry(name, attempt)[0]


def run_delayed(workers):
    setting, faults = Delayed(workers), {}
    add_streams(setting.connect(), 'a')
    delays = {'the engine reads late': (setting.relay.to_engine, False),
              'the engine reads late behind bursts': (setting.relay.to_engine, True),
              'the node reads late': (setting.relay.to_node, False),
              'the node reads responses late': (setting.relay.responses, False)}
    for seed in seeds():
        for sequence in ALL_SEQUENCES:
            for delay, how in delays.items():
                name = f'{sequence.__name__}, {delay}, {workers} workers, seed {seed}'
                faults[name] = without_races(
                    sequence, name, functools.partial(run_trial, setting, how, sequence, name))
    setting.delay(None)
    require_none(faults)


def test_only_an_update_that_removes_a_subject_waits_for_the_backlog():
    setting = Delayed(1)
    app, link, count = setting.connect(), setting.relay.to_engine, 10 * BURST

    def stored():
        return app.call('STREAM.INFO.S')['state']['last_seq']

    def stored_after(call, *subjects):
        app.call(f'STREAM.{call}.S', name='S', storage='memory', max_msgs=1, subjects=subjects)
        return stored()

    def empty_backlog(total):
        """The last messages leave the backlog, but the engine does not read them yet."""
        while stored() + link.held.count(b'\r\nx\r\n') < total:
            link.release_step()
            setting.relay.settle()
        assert stored() < total

    stored_after('CREATE', 'a')
    for total in count, 2 * count:
        stored_after('UPDATE', 'a', 'b')
        setting.delay(link)
        # What the node reads at once leaves the backlog at once.
        for _ in range(count // 1000):
            app.send(b'PUB b 1\r\nx\r\n' * 1000)
            app.flush()
        assert stored_after('UPDATE', 'b', 'a', 'c') < total
        if total > count:
            empty_backlog(total)
        expect(stored_after('UPDATE', 'a'), total)
        setting.delay(None)


test_one_worker = functools.partial(run_delayed, 1)
test_three_workers = functools.partial(run_delayed, 3)

if __name__ == '__main__':
    main(globals())
