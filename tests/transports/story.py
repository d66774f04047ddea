"""Draws a story from a seed: the settings of a server, and a script for each of its connections.

Only situations with one correct outcome are drawn. For example, a large backlog never meets an
outage of about the length of the write deadline, where chance would decide.
"""

import dataclasses
import itertools
import random

KIB = 1024
CONNECTIONS = 18
CLIENT_KINDS = 'client', 'tls', 'websocket'
# MQTT needs JetStream, which in a cluster would need a quorum. So a story has MQTT or routes.
MQTT_KINDS = 'mqtt', 'leaf', 'dialled leaf'
ROUTE_KINDS = 'route', 'dialled route', 'leaf'
DISTURBANCES = ('outage', 'write_behind_closed_window', 'pause', 'outage', 'change_round_trip',
                'silence')
ENDINGS = 'half_close', 'protocol_error', 'half_close', 'stop_reading'
DIRECTIONS = 'down', 'up', 'both'  # "down" leads away from the server
# SO_RCVBUF and SO_SNDBUF; None: Linux tunes them. With 2 KiB, chance decides whether Linux offers
# less than one segment, and both transports then crawl.
BUFFERS = 4 * KIB, 8 * KIB, 32 * KIB, None
ROUND_TRIPS = 0.001, 0.01, 0.04, 0.15
DEFAULT_DEADLINE, LONG_DEADLINE = 10, 600
# A socket of the server takes 128 KiB, so the write deadline never applies to this backlog.
SMALL_BACKLOG = 100 * KIB
LARGE_BACKLOG = 600 * KIB


@dataclasses.dataclass(frozen=True)
class Episode:
    """`action` names a method of Player. `down` and `up` are bytes of messages."""

    action: str
    seconds: float = 0
    down: int = 0
    up: int = 0
    direction: str = ''  # of an outage
    is_window_closed: bool = False

    def __str__(self):
        details = (f'{name}={value}' for name, value in vars(self).items()
                   if value and name != 'action')
        return f'{self.action}({", ".join(details)})'

    @property
    def cost(self):
        """Estimated seconds. A doubling timeout can end an outage twice as late."""
        return 2 + self.seconds * (2 if self.direction else 1)


@dataclasses.dataclass(frozen=True)
class Script:
    number: int
    kind: str
    buffer: int | None
    round_trip: float
    message_bytes: int
    episodes: tuple = ()

    def __str__(self):
        return (f'connection {self.number} ({self.kind}, buffers of {self.buffer or "any size"}, '
                f'round trip of {self.round_trip} s, messages of {self.message_bytes} bytes)')


class Story:
    """The write deadline, MQTT or routes, the crash and the workers follow from remainders of the
    seed, so that a few consecutive seeds have all of them."""

    def __init__(self, seed, is_long=False, has_ipv6=True, buffers=BUFFERS):
        self.seed, self.random = seed, random.Random(seed)
        self.write_deadline = DEFAULT_DEADLINE if seed & 1 else LONG_DEADLINE
        self.has_mqtt, self.has_crash = bool(seed & 2), seed % 3 == 2
        self.workers = 2 if seed % 5 < 2 else 1
        self.has_offloads = self.random.random() < 0.5
        self.is_ipv6 = self.random.random() < 0.3 and has_ipv6
        self.durations = (1, 2, 4, 7, 13, 20, 30, 45, 60) if is_long else (1, 4, 12)
        self.budget = 150 if is_long else 28
        self.disturbances, self.directions = self.deck(DISTURBANCES), self.deck(DIRECTIONS)
        self.endings, self.buffers = self.deck(ENDINGS), self.deck(buffers)
        kinds = self.deck(CLIENT_KINDS + (MQTT_KINDS if self.has_mqtt else ROUTE_KINDS))
        self.scripts = [self.draw_script(number, next(kinds))
                        for number in range(1, CONNECTIONS + 1)]

    def __str__(self):
        return (f'seed {self.seed} (IPv{6 if self.is_ipv6 else 4}, workers: {self.workers}, '
                f'offloads: {self.has_offloads}, write deadline of {self.write_deadline} s)')

    def deck(self, values):
        """Yields every value once before it repeats any."""
        return itertools.chain.from_iterable(
            self.random.sample(values, len(values)) for _ in itertools.count())

    def draw_script(self, number, kind):
        script = Script(number, kind, next(self.buffers), self.random.choice(ROUND_TRIPS),
                        self.random.choice((300, 1400, 9000)))
        episodes, round_trip, left = [], script.round_trip, self.budget
        while not episodes or left > self.budget * 2 / 3:
            episode = self.draw_disturbance(script, round_trip, left)
            if episode.action == 'change_round_trip':
                round_trip = episode.seconds
            episodes.append(episode)
            left -= episode.cost
        return dataclasses.replace(script, episodes=(*episodes, self.draw_ending(script, left)))

    def draw_seconds(self, left, is_outage):
        """Returns a duration that fits into the time that is left. A long one is more likely."""
        longest = max(1, (left - 2) / (2 if is_outage else 1))
        fitting = [each for each in self.durations if each <= longest]
        return max(self.random.choices(fitting, k=2))

    def draw_amounts(self, script, round_trip, seconds):
        """Returns the bytes down and up, which the line carries in a few dozen round trips.

        The reader or the line is away for `seconds`."""
        most = int((script.buffer or LARGE_BACKLOG) * min(20, 2 / round_trip))
        is_safe = self.write_deadline == LONG_DEADLINE or seconds <= 1
        down = self.random.choice((1, SMALL_BACKLOG, LARGE_BACKLOG if is_safe else SMALL_BACKLOG))
        up = self.random.choice((0, 1, 30 * KIB, 300 * KIB))
        return min(down, most), min(up, most)

    def draw_disturbance(self, script, round_trip, left):
        action = next(self.disturbances)
        if action == 'change_round_trip':
            other = self.random.choice([each for each in ROUND_TRIPS if each != round_trip])
            return Episode(action, other, *self.draw_amounts(script, other, 0))
        seconds = self.draw_seconds(left, action == 'outage')
        if action == 'silence':
            return Episode(action, seconds)
        down, up = self.draw_amounts(script, round_trip, seconds)
        if action == 'pause':
            return Episode(action, seconds, max(down, self.window_filler(script)))
        if action == 'write_behind_closed_window':
            return Episode(action, 2, self.window_filler(script),
                           min(300 * KIB, 16 * (script.buffer or LARGE_BACKLOG)))
        is_window_closed = self.random.random() < 0.25
        if is_window_closed:
            down = self.window_filler(script)
        elif self.random.random() < 0.15:
            down = up = 0
        return Episode(action, seconds, down, up, next(self.directions), is_window_closed)

    def window_filler(self, script):
        """A backlog that closes the reader's window, if the write deadline allows one."""
        if script.buffer:
            return min(SMALL_BACKLOG, 8 * script.buffer)
        return LARGE_BACKLOG if self.write_deadline == LONG_DEADLINE else SMALL_BACKLOG

    def draw_ending(self, script, left):
        action = 'crash' if self.has_crash else next(self.endings)
        if action == 'stop_reading':
            if self.write_deadline == DEFAULT_DEADLINE and script.buffer and left > 12:
                return Episode(action, DEFAULT_DEADLINE, LARGE_BACKLOG)
            action = 'protocol_error'
        direction = self.random.choice(('', '', 'down'))
        # When the server closes a socket, only what the kernel has taken is still delivered.
        backlog = min(self.window_filler(script), SMALL_BACKLOG)
        down = self.random.choice((0, backlog, backlog))
        if action == 'crash':
            return Episode(action, down=down, up=self.random.choice((0, 1, 10 * KIB)))
        seconds = self.random.choice((0, *3 * [self.draw_seconds(min(left, 45), direction)]))
        return Episode(action, seconds, down, self.random.choice((1, 10 * KIB)),
                       direction if seconds else '')
