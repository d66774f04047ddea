"""Links resolve, the README leads to every page, and the pages agree with the sources."""

import pathlib
import re
import tempfile
import unittest

from tests.docs import manual

# What a newcomer must find from the index: a page, and its section.
TASKS = {
    'docs/running.md': 'run-on-a-nic',
    'docs/security.md': 'enable-mutual-tls',
    'docs/clustering.md': 'join-an-existing-cluster',
    'docs/monitoring.md': 'prometheus-and-grafana',
    'docs/troubleshooting.md': 'a-consumer-is-behind',
    'tools/CONTRIBUTING.md': 'add-an-option replay-a-failed-simulation',
}


def targets(page):
    return [((page.parent / path).resolve() if path else page, anchor)
            for path, anchor in manual.links(page.read_text())]


def broken_links(page):
    return [f'{target}#{anchor}' for target, anchor in targets(page)
            if not target.exists() or anchor and anchor not in manual.anchors(target.read_text())]


def reachable_from(start):
    found, waiting = {start}, [start]
    while waiting:
        for target, _ in targets(waiting.pop()):
            if target.suffix == '.md' and target.exists() and target not in found:
                found.add(target)
                waiting.append(target)
    return found


class LinksTest(unittest.TestCase):
    def test_every_link_resolves(self):
        for page in manual.pages():
            with self.subTest(page=page):
                self.assertEqual(broken_links(page), [])

    def test_every_page_is_reachable_from_the_readme(self):
        self.assertEqual(reachable_from(manual.README), set(manual.pages()))

    def test_the_index_links_every_page_of_the_manual(self):
        index = manual.ROOT / 'docs/README.md'
        linked = {index} | {target for target, _ in targets(index)}
        self.assertEqual(set((manual.ROOT / 'docs').glob('*.md')) - linked, set())

    def test_common_tasks_have_a_section(self):
        for path, sections in TASKS.items():
            found = manual.anchors((manual.ROOT / path).read_text())
            self.assertLessEqual(set(sections.split()), found, path)

    def test_a_missing_file_and_a_missing_anchor_are_found(self):
        with tempfile.TemporaryDirectory() as folder:
            page = pathlib.Path(folder).resolve() / 'a.md'
            page.write_text("# A `b`'s c\n[1](#a-bs-c) [2](#d) [3](e.md)\n```sh\n# d\n```\n")
            self.assertEqual(broken_links(page), [f'{page}#d', f'{page.parent}/e.md#'])


class GuidesToTheCodeTest(unittest.TestCase):
    @staticmethod
    def defines(file, function):
        """A member that is defined inside its class has no qualified name there."""
        owner, _, name = function.rpartition('::')
        code = re.sub(r'//.*', '', file.read_text())
        is_inside = not owner or re.search(rf'\b(class|struct) {owner}\b[^;]*\{{', code)
        return any(re.search(rf'[\w>&*] {each}\([^;]*\{{', code)
                   for each in ([function, name] if is_inside else [function]))

    def test_every_named_function_is_defined_in_its_file(self):
        for page in 'PACKET_PATH.md', 'RECIPES.md':
            text = (manual.ROOT / 'dataplane' / page).read_text()
            located = re.findall(r'`([\w:]+)\(\)`\s+in\s+\[[^]]*\]\((\S+?)\)', text)
            self.assertGreater(len(located), 10)
            self.assertEqual(set(re.findall(r'`([\w:]+)\(\)`', text)), set(dict(located)))
            self.assertEqual([(name, file) for name, file in located
                              if not self.defines(manual.ROOT / 'dataplane' / file, name)], [])

    def test_a_call_or_a_declaration_is_no_definition(self):
        file = manual.ROOT / 'dataplane/tcp/burst.cc'
        self.assertFalse(self.defines(file, 'parse_usual'))
        self.assertFalse(self.defines(file, 'connection::on_burst'))
        self.assertFalse(self.defines(file.with_name('stack.hh'), 'stack::on_burst'))


class AlertsTest(unittest.TestCase):
    def test_every_alert_has_a_row_with_its_meaning_and_remedy(self):
        rules = (manual.ROOT / 'tools/monitoring/alerts.yml').read_text()
        alerts = re.findall(r'- alert: (\w+).*?severity: (\w+)', rules, re.DOTALL)
        rows = re.findall(r'^\| `(Wirebird\w+)`( \(critical\))? \| [^|]+ \| [^|]+ \|$',
                          (manual.ROOT / 'docs/alerts.md').read_text(), re.MULTILINE)
        self.assertCountEqual([(name, bool(is_critical)) for name, is_critical in rows],
                              [(name, severity == 'critical') for name, severity in alerts])


class PauseReasonsTest(unittest.TestCase):
    def setUp(self):
        page = (manual.ROOT / 'dataplane/FLOW_CONTROL.md').read_text()
        self.rows, self.life = (
            [[cell.strip() for cell in line.strip('|').split('|')]
             for line in page.partition(heading)[2].partition('\n## ')[0].splitlines()
             if line.startswith('| `')]
            for heading in ('## Why a connection pauses', '## The life of a connection'))

    def test_every_reason_has_one_complete_row(self):
        sources = ''.join(path.read_text() for path in manual.ROOT.glob('dataplane/**/*.hh'))
        (body,) = re.findall(r'enum class pause_reason\b[^;{]*\{(.*?)\}',
                             re.sub(r'//.*', '', sources), re.DOTALL)
        reasons = re.findall(r'(?:^|,)\s*(\w+)', body)
        for rows, columns in (self.rows, 7), (self.life, 4):
            self.assertCountEqual([row[0].strip('`') for row in rows], reasons)
            for row in rows:
                self.assertEqual(len([cell for cell in row if cell]), columns, row)

    def test_every_counter_is_a_metric(self):
        metrics = (manual.ROOT / 'docs/metrics.md').read_text()
        counters = [name for row in self.rows for name in re.findall(r'`(\w+)`', row[-1])]
        self.assertTrue(counters)
        self.assertEqual([name for name in counters
                          if f'`wirebird_broker_{name}_total`' not in metrics], [])


if __name__ == '__main__':
    unittest.main()
