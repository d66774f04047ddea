"""Writes man pages in roff."""

import re

import examples
from help_text import Command, Entry

SERVER_DESCRIPTION = [
    'Without a command, wirebird runs a NATS server. It takes the flags and the configuration file',
    'of nats-server and joins its clusters. It uses kernel sockets, or with --nic its own TCP/IP',
    'stack on a NIC that it drives through DPDK. It starts wirebird-control, which serves',
    'monitoring and manages the cluster. wirebird-client implements the commands.']
SERVER_APPENDIX = {
    'Signals': [('SIGHUP', 'Reloads the configuration.'), ('SIGUSR1', 'Reopens the log file.'),
                ('SIGUSR2', 'Enters lame duck mode: closes the clients gradually, then exits.'),
                ('SIGINT, SIGTERM', 'Shuts down.')],
    'Exit status': [('0', 'SIGINT, SIGTERM, or the end of lame duck mode.'),
                    ('1', 'An invalid configuration or a failed start.'),
                    ('2', 'An invalid flag.'),
                    ('69', 'The device of --nic is gone.')],
    'Files': [('/etc/wirebird/wirebird.conf', 'The configuration of wirebird.service.')],
}


def escaped(text: str) -> str:
    """The text as one line of roff that is neither a request nor has escape sequences."""
    for character, replacement in ('\\', r'\e'), ('-', r'\-'), ("'", r'\(aq'), ('`', r'\(ga'):
        text = text.replace(character, replacement)
    return '\\&' + text.strip()


def bold(text: str) -> str:
    return rf'\fB{escaped(text)}\fR'


def heading(title: str) -> str:
    return f'.SH "{title.upper()}"'


def head(name: str, section: int, summary: str, release: tuple[str, str]) -> list[str]:
    version, date = release
    return [f'.TH "{name.upper()}" {section} "{date}" "Wirebird {version}" "Wirebird Manual"',
            '.nh', '.ad l', heading('Name'), rf'{name} \- {escaped(summary)}']


def item(entry: Entry) -> list[str]:
    value = rf' \fI{escaped(entry.value)}\fR' if entry.value else ''
    return ['.TP', ', '.join(map(bold, entry.names)) + value, escaped(entry.help)]


def sections_of(command: Command) -> list[str]:
    lines = [heading('Options')]
    for title, entries in command.sections.items():
        if len(command.sections) > 1:
            lines.append(f'.SS "{title[0].upper()}{title[1:]}"')
        lines += [line for entry in entries for line in item(entry)]
    return lines


def see_also(*pages: tuple[str, int]) -> list[str]:
    return [heading('See also'), ',\n'.join(f'{bold(name)}({number})' for name, number in pages)]


def paragraphs(lines: list[str]) -> list[str]:
    """Empty lines separate paragraphs, and an indented line stays a line of its own."""
    made = []
    for paragraph in re.split(r'\n{2,}', '\n'.join(lines).strip()):
        made.append('.PP')
        for line in paragraph.splitlines():
            made += ['.br', escaped(line)] if line.startswith(' ') else [escaped(line)]
    return made[1:]


def examples_section(shown: list[examples.Example]) -> list[str]:
    lines = [heading('Examples')]
    for sentence, *code in shown:
        lines += ['.PP', escaped(sentence), '.IP', '.EX']
        lines += [line[:len(line) - len(line.lstrip())] + escaped(line) for line in code] + ['.EE']
    return lines


def command_page(command: Command, release: tuple[str, str]) -> list[str]:
    further = [('Further examples:', *command.examples)] if command.examples else []
    return [*head(f'wirebird-{command.name}', 1, command.summary, release),
            heading('Synopsis'), f'{bold("wirebird " + command.name)} {escaped(command.usage)}',
            heading('Description'), *paragraphs(command.description),
            *sections_of(command), *examples_section(examples.COMMANDS[command.name] + further),
            *see_also(('wirebird', 1))]


def server_page(server: Command, commands: list[Command], release: tuple[str, str]) -> list[str]:
    lines = [*head('wirebird', 1, server.summary, release), heading('Synopsis'),
             f'{bold("wirebird")} {server.usage}', '.br', f'{bold("wirebird")} COMMAND [OPTION...]',
             heading('Description'), *map(escaped, SERVER_DESCRIPTION), heading('Commands')]
    lines += [line for each in commands for line in item(Entry([each.name], '', each.summary))]
    lines += sections_of(server)
    for title, rows in SERVER_APPENDIX.items():
        lines.append(heading(title))
        lines += [line for name, text in rows for line in item(Entry([name], '', text))]
    lines += examples_section(examples.SERVER)
    return lines + see_also(('wirebird.conf', 5),
                            *((f'wirebird-{each.name}', 1) for each in commands))


def option_item(row: dict[str, str]) -> list[str]:
    names = row.get('In a file', row.get('Field', '')).split()
    if not names:
        return []
    facts = [f'{column}: {row[column]}.' for column in ('Default', 'Flag', 'At a reload')
             if row.get(column)]
    lines = item(Entry(names, f"({row['Value']})", row['Meaning']))
    return lines + ['.br', escaped(' '.join(facts))] if facts else lines


def configuration_page(markdown: str, release: tuple[str, str]) -> list[str]:
    """Converts docs/options.md, which a unit test keeps equal to the option table."""
    lines = [*head('wirebird.conf', 5, 'configuration file of wirebird', release),
             heading('Description'),
             escaped('The file has the syntax of nats-server: "name: value", blocks in braces, '
                     'lists in brackets, comments after #, $VARIABLES and include. Check it with '
                     '"wirebird -t -c FILE". A reload that changes a refused option changes '
                     'nothing.')]
    columns: list[str] = []
    without_links = re.sub(r'\[([\w ]+)\]\(#[\w-]+\)', r'\1', markdown)
    for line in without_links[markdown.index('\n## '):].replace('`', '').splitlines():
        cells = [cell.strip().replace('\\', '') for cell in re.split(r'(?<!\\)\|', line)[1:-1]]
        if line.startswith('### '):
            lines.append(f'.SS "{line[4:]}"')
        elif line.startswith('## '):
            lines.append(heading(line[3:]))
        elif 'Meaning' in cells:
            columns = cells
        elif line.startswith('| '):
            lines += option_item(dict(zip(columns, cells)))
        elif line and not cells:
            lines.append(escaped(line))
    return lines + examples_section(examples.CONFIGURATION) + see_also(('wirebird', 1))
