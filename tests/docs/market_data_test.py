"""Follows the guide to market data: with a feed handler that answers, and with a stream.

WIREBIRD_LIBRARY names libwirebird, in the directory that also has its pkg-config file."""

import collections
import contextlib
import json
import os
import pathlib
import re
import signal

from tests.docs import manual
from tests.docs.shell import Shell
from tests.harness import (WIREBIRD, Server, expect, folder, free_port, main, newest, programs,
                           wait_for)

BUSY = [f'S{number}' for number in range(50)]
QUIET = dict.fromkeys((f'S{number}' for number in range(50, 100)), 1)  # They trade in round 1.


@contextlib.contextmanager
def frozen(process):
    os.kill(process, signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(process, signal.SIGCONT)


class Market:
    """The server of the guide, on a free port and with a socket of its own."""

    def __init__(self):
        programs.require_node()
        library = str(pathlib.Path(os.environ['WIREBIRD_LIBRARY']).resolve().parent)
        self.shell = Shell(CPATH=str(manual.ROOT / 'client/include'), LIBRARY_PATH=library,
                           LD_LIBRARY_PATH=library, PKG_CONFIG_PATH=library)
        (self.shell.home / 'node_modules').symlink_to(
            manual.ROOT / 'tests/system/node/node_modules')
        self.port, self.http_port, files = free_port(), free_port(), folder()
        text = ''.join((manual.ROOT / page).read_text()
                       for page in ('docs/market-data.md', 'tools/examples/LAST_PRICES.md'))
        for old, new in ((':4222', f':{self.port}'), (':8222', f':{self.http_port}'),
                         ('/tmp/market.sock', files / 'market.sock'),
                         ('"store"', f'"{files}/store"')):
            assert old in text, old
            text = text.replace(old, str(new))
        guide, self.variant = text.split('\n# Last prices in a stream\n')
        self.steps, _ = guide.split('\n## A feed that cannot answer\n')
        self.config, = manual.blocks(self.steps, 'conf')

    def save(self, name, text, language):
        block, = manual.blocks(text, language)
        (self.shell.home / name).write_text(block)

    def start_server(self):
        self.server = Server(WIREBIRD, '--jetstream_engine', newest(), port=self.port,
                             http_port=self.http_port, config=self.config)
        self.feed = self.server.client(user='feed', **{'pass': 'secret'})

    def restart_server(self):
        self.server.stop()
        self.start_server()

    def start_screen(self):
        (self.shell.home / 'screen.log').touch()
        self.screen = int(self.shell.run('node screen.mjs >screen.log & echo $!')[1])

    def shown(self):
        """Returns all prices that the screen has shown of each symbol."""
        prices = collections.defaultdict(list)
        for line in (self.shell.home / 'screen.log').read_text().split('\n')[:-1]:
            symbol, price = line.split()
            prices[symbol].append(int(price))
        return prices

    def wait_for_prices(self, wanted):
        def are_shown():
            last = {symbol: prices[-1] for symbol, prices in self.shown().items()}
            return wanted.items() <= last.items()
        wait_for(f'the last prices of {len(wanted)} symbols', are_shown)

    def expect_no_price_went_backwards(self):
        for prices in self.shown().values():
            expect(prices, sorted(prices))


class MarketWithHandler(Market):
    def __init__(self):
        super().__init__()
        self.save('feed.cc', self.steps, 'cpp')
        self.save('screen.mjs', self.steps, 'js')
        compile_feed, self.run_feed = manual.blocks(self.steps, 'sh')[0].splitlines()
        self.shell.expect(compile_feed)
        self.start_server()

    def start_handler(self, last_round=''):
        """Returns when the first round has passed, or the last one if it is given."""
        observer = self.server.client(user='feed', **{'pass': 'secret'}).subscribe('px.S49')
        self.handler = int(self.shell.run(f'{self.run_feed} {last_round} >feed.log 2>&1 & '
                                          'echo $!')[1])
        while int(observer.take().body) < (last_round or 2):
            pass
        observer.close()

    def stop_handler(self):
        self.shell.run(f'kill {self.handler}; wait {self.handler}')


class MarketWithStream(Market):
    def __init__(self):
        super().__init__()
        self.save('screen.mjs', self.variant, 'js')
        of_file, of_account = re.search(r'Add `(.+?)` to the file and `(.+?)` to the account',
                                        ' '.join(self.variant.split())).groups()
        self.config = self.config.replace('MARKET {', f'MARKET {{ {of_account}') + of_file
        self.start_server()
        code, answer = self.shell.run(manual.blocks(self.variant, 'sh')[0])
        assert code == 0 and '"error"' not in answer, answer

    def store(self, symbol, price):
        return json.loads(self.feed.request(f'feed.{symbol}', str(price)).body)['seq']

    def wait_for_end_of_snapshot(self):
        wait_for('the end of the snapshot', lambda: json.loads(
            self.feed.request('$JS.API.CONSUMER.NAMES.PRICES', '').body)['total'] == 0)


def test_a_screen_that_joins_inside_a_burst_gets_the_quiet_symbols_from_the_handler():
    market = MarketWithHandler()
    market.start_handler()
    market.start_screen()
    market.wait_for_prices(QUIET)
    wait_for('live prices', lambda: len(set(market.shown()['S49'])) > 2)
    market.expect_no_price_went_backwards()

    def counts():
        return market.server.json_of('/connz?auth=1&user=screen')['connections'][0]['wirebird']
    wait_for('a replaced price', lambda: counts()['conflated_msgs'] > 0)
    final = counts()
    expect(final['dropped_msgs'] - final['replaced_msgs'], 0)


def test_a_screen_and_the_handler_recover_from_restarts_of_the_server():
    market = MarketWithHandler()
    market.start_handler(last_round=3)
    market.start_screen()
    market.wait_for_prices(dict.fromkeys(BUSY, 3) | QUIET)
    market.stop_handler()

    # The screen misses all new prices, and its first request finds no handler.
    with frozen(market.screen):
        market.restart_server()
        market.start_handler(last_round=7)
        os.kill(market.handler, signal.SIGSTOP)
        market.restart_server()
        market.feed.subscribe('again')
    try:
        for _ in 'after the reconnect', 'a second later':
            expect(market.feed.take().body.split(), [*BUSY, *QUIET])
    finally:
        os.kill(market.handler, signal.SIGCONT)
    market.wait_for_prices(dict.fromkeys(BUSY, 7))


def test_a_screen_that_joins_a_stream_inside_a_burst_or_reconnects_misses_no_symbol():
    market, wanted = MarketWithStream(), {f'Q{number}': number for number in range(3000)}
    for symbol, price in wanted.items():
        market.feed.publish(f'feed.{symbol}', str(price))
    wanted['S0'] = market.store('S0', 0)

    def trade():
        """The stream keeps replacing the busy symbols. Each other symbol trades only once, so no
        later price can hide a gap."""
        for symbol in *BUSY, f'T{wanted["S0"]}':
            wanted[symbol] = wanted.get(symbol, 0) + 1
            market.feed.publish(f'feed.{symbol}', str(wanted[symbol]))
        market.store('S0', wanted['S0'])  # The engine loses no price that it keeps up with.
        return len(market.shown()) > 3000
    market.start_screen()
    wait_for('the snapshot', trade)
    market.wait_for_prices(wanted)
    market.wait_for_end_of_snapshot()

    with frozen(market.screen):
        market.restart_server()
        market.store('Q0', 4711)
    market.wait_for_prices({'Q0': 4711})
    market.expect_no_price_went_backwards()


def test_the_snapshot_ends_although_the_last_message_of_the_stream_was_deleted():
    market = MarketWithStream()
    market.store('QUIET', 7)
    deletion = json.dumps({'seq': market.store('GONE', 8)})
    assert json.loads(market.feed.request('$JS.API.STREAM.MSG.DELETE.PRICES', deletion).body)[
        'success']
    market.start_screen()
    market.wait_for_prices({'QUIET': 7})
    market.wait_for_end_of_snapshot()


if __name__ == '__main__':
    main(globals())
