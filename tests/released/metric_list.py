"""Renders docs/metrics.md from the help texts and samples that servers report."""

import re

HEAD = """# Metrics

`/metrics` serves these metrics in Prometheus' text format. Every name has the prefix `wirebird_`.
A metric appears only when its transport or feature is in use; the `connection_*` metrics need
`/metrics?tcp=N`. This list is generated: `WIREBIRD_UPDATE=1 meson test -C BUILD released_names`.
"""
DEPRECATED = """
## Deprecated metrics

These names of earlier releases remain available. Use their successors in new alerts.
`promtool check metrics` mistakes the word `us` in the `*_by_us_total` names for a unit.
"""
COLUMNS = '\n| Metric | Type | Labels | Meaning |\n|---|---|---|---|\n'


def render(texts):
    """`texts` are responses of /metrics."""
    rows = {}
    for text in texts:
        for name, meaning, kind, sample in re.findall(
                r'^# HELP wirebird_(\S+) (.*)\n# TYPE \S+ (\w+)\n(wirebird_.*)?', text, re.M):
            labels = ', '.join(f'`{key}`' for key in re.findall(r'(\w+)="', sample) if key != 'le')
            meaning = re.sub(r'([|<*])', r'\\\1', meaning)
            rows[name] = f'| `{name}` | {kind} | {labels} | {meaning} |\n'
    ordered = [rows[name] for name in sorted(rows)]
    current = ''.join(row for row in ordered if '| Deprecated' not in row)
    deprecated = ''.join(row for row in ordered if '| Deprecated' in row)
    return HEAD + COLUMNS + current + DEPRECATED + COLUMNS + deprecated
