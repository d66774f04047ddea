"""The baselines of the measurements show a disturbed run, on given figures."""

import contextlib
import io
import unittest
from unittest import mock

from common import cli
from common.options import Options
from comparison import ice
from measurements import dpdk_table

# µs of bare forwarding in a run whose first row was disturbed
BARE = {'relay senders=100': 0.24, 'relay senders=1000': 0.075, 'relay senders=10000': 0.11,
        'fan-in senders=1000': 0.084, 'ticks senders=8': 0.019, 'pairs size=1024': 0.28}


class BareForwardingTest(unittest.TestCase):
    def disturbances(self, bare: dict[str, float], slow_load: str = '', *flags: str) -> list[str]:
        """The machine takes three times as long during the row of `slow_load`."""
        def figures(_options: Options, load: str, *_command: str) -> ice.Figures:
            time = bare[load.partition(' bare=1')[0]] * (3 if current == slow_load else 1)
            return {'ns': 1000 * time} | dict.fromkeys(
                ('packets_in', 'packets_out', 'full rings', 'retransmissions'), 0)

        titles = [title for title, load in dpdk_table.ROWS.items() if load.settings in bare]
        options = cli.parser_of('dpdk_table').read(
            ['--binary', __file__, '--nats-server', __file__, *flags])
        rows = dpdk_table.rows_of_times(options, titles)
        with mock.patch.multiple(ice, on_rings=figures, on_sockets=figures):
            for title in titles:
                current = dpdk_table.ROWS[title].settings
                self.assertEqual(len(next(rows)), 6)
            self.assertEqual(list(rows), [])
        return options.disturbances

    def test_fewer_clients_must_not_take_much_longer(self) -> None:
        self.assertEqual(self.disturbances(BARE), [
            'bare forwarding took 0.24 µs in "relay, 100 clients", and 0.075 in '
            '"relay, 1,000 clients"'])

    def test_different_loads_may_take_different_times(self) -> None:
        self.assertEqual(self.disturbances(BARE | {'relay senders=100': 0.08}), [])

    def test_the_fixed_load_shows_a_disturbance_in_any_row(self) -> None:
        self.assertEqual(self.disturbances(BARE | {'relay senders=100': 0.08}, 'ticks senders=8'), [
            'bare forwarding of one load took 0.225 µs beside "ticks", and 0.075 beside '
            '"relay, 100 clients"'])

    def test_a_brief_run_is_not_judged(self) -> None:
        self.assertEqual(self.disturbances(BARE, '', '--brief'), [])


class ExitCodeTest(unittest.TestCase):
    def test_a_disturbed_run_names_the_cause_and_fails(self) -> None:
        def output_of(_name: str, options: Options) -> list[str]:
            options.report_disturbance('a pause')
            return []

        with (mock.patch.multiple(cli, output_of=output_of, harness=mock.DEFAULT),
              contextlib.redirect_stdout(io.StringIO()) as printed):
            self.assertEqual(cli.run('links', []), 1)
        self.assertEqual(printed.getvalue(), 'DISTURBED: a pause\n')


if __name__ == '__main__':
    unittest.main()
