"""The baselines of the measurements show a disturbed run, on given figures."""

import contextlib
import io
import unittest
from unittest import mock

from common import cli
from common.options import Options
from common.processes import Report
from common.tables import Row, Table
from comparison import ice, placement, runs
from measurements import client_library, dpdk_table

# µs of bare forwarding in a run whose first row was disturbed
BARE = {'relay senders=100': 0.24, 'relay senders=1000': 0.075, 'relay senders=10000': 0.11,
        'fan-in senders=1000': 0.084, 'ticks senders=8': 0.019, 'pairs size=1024': 0.28}
NEAR, FAR = 0.16, 0.55  # µs of the bare rings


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


class PlacementTest(unittest.TestCase):
    def setUp(self) -> None:
        self.options = cli.parser_of('client_library').read(['--rounds', '3'])

    def kept(self, **times: list[tuple[float, float]]) -> dict[str, list[tuple[float, float]]]:
        """Each subject has the times around its runs, all of which must be taken."""
        results = placement.alternate(self.options, times, lambda own: {placement.KEY: own.pop(0)})
        self.assertFalse(any(times.values()))
        return {name: [run[placement.KEY] for run in runs] for name, runs in results.items()}

    def test_runs_with_another_placement_are_repeated(self) -> None:
        far = [(FAR, FAR)] * 3
        self.assertEqual(self.kept(a=[(NEAR, NEAR), (NEAR, FAR), *far], b=[(0, 0), *far]),
                         {'a': far, 'b': far})
        self.assertEqual(self.options.disturbances, [])

    def test_a_subject_that_never_has_the_usual_placement_is_a_disturbance(self) -> None:
        self.kept(a=[(NEAR, FAR)] * 6, b=[(FAR, FAR)] * 3)
        cause, = self.options.disturbances
        self.assertRegex(cause, 'from 0.16 to 0.55 µs.*: a$')


class TailTest(unittest.TestCase):
    def setUp(self) -> None:
        self.options = cli.parser_of('client_library').read([])

    def row(self, histograms: dict[str, list[str]]) -> Row:
        results: dict[str, list[Report]] = {
            name: [{'latency_histogram_ns': text} for text in texts]
            for name, texts in histograms.items()}
        table, _ = client_library.output_of(self.options, results)
        assert isinstance(table, Table)
        row, = table.rows
        return row[1:]

    def test_the_rounds_are_merged_and_a_short_pause_is_part_of_the_floor(self) -> None:
        rounds = ['160:9000 500:1000', '160:10000', '160:9900 900000:100']
        self.assertEqual(self.row({client_library.FLOOR: rounds}), ('0.16', '0.5', '900'))
        self.assertEqual(self.options.disturbances, [])

    def test_pauses_that_decide_the_99th_percentile_of_the_floor_are_a_disturbance(self) -> None:
        self.row({client_library.FLOOR: ['160:10000', '160:10000', '160:9500 900000:500']})
        self.assertEqual(self.options.disturbances,
                         ['the 99th percentile of the bare rings was 900 µs'])

    def test_a_starved_generator_is_a_disturbance(self) -> None:
        options = cli.parser_of('dpdk_table').read(['--binary', __file__, '--rounds', '1'])
        reports = [{'faults': [], 'generator_starved_percent': share, placement.KEY: [FAR, FAR],
                    'latency_histogram_ns': '8000:30000'} for share in (0, 2, 68)]
        with mock.patch.object(runs, 'run_once', side_effect=reports):
            self.assertEqual(dpdk_table.latency(options)[-1], ('99.9th percentile', '8', '8', '8'))
        self.assertEqual(options.disturbances,
                         ['memif: the generator lacked CPU time for 68 % of a run'])

    def test_a_percentile_needs_20_samples_above_it(self) -> None:
        for count, last in (20_000, '1'), (19_000, 'too few samples'):
            self.assertEqual(self.row({client_library.SHM: [f'1000:{count}']}), ('1', '1', last))

    def test_each_cell_of_nats_server_has_the_better_figure(self) -> None:
        self.assertEqual(self.row({
            client_library.PEER: ['30000:20000 900000:1000'],
            client_library.PEER + client_library.TWO_THREADS: ['40000:21000']}), ('30', '40', '40'))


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
