"""Reads the --help output of the programs, which they print from their option tables."""

import dataclasses
import re
import subprocess

SERVER_FLAG = re.compile(r' {4,8}(-[\w-]+(?:, -[\w-]+)*)(?: (<\S+))? +(\S.*)')
# The format of Boost.Program_options. Values are in capitals, and quoted if they have a space.
COMMAND_FLAG = re.compile(r"  (?:(-\w) \[ (--[\w-]+) \]|(--[\w-]+))"
                          r"(?: ('[^']+'|arg\b|[^\sa-z]+(?=\s|$)))? *(.*)")
NAMED_LINE = re.compile(r'  ([a-z][\w-]*)  +(\S.*)')


@dataclasses.dataclass
class Entry:
    """A flag with its spellings, or a word such as a mode of `bench`."""
    names: list[str]
    value: str
    help: str


@dataclasses.dataclass
class Command:
    name: str  # empty for the server
    summary: str
    usage: str = ''
    description: list[str] = dataclasses.field(default_factory=list)
    sections: dict[str, list[Entry]] = dataclasses.field(default_factory=dict)
    examples: list[str] = dataclasses.field(default_factory=list)

    def names(self) -> list[str]:
        """The name, and the alias that the summary gives."""
        return [self.name, *re.findall(r'\(alias: (\w+)\)', self.summary)]

    def entries(self) -> list[Entry]:
        return [entry for section in self.sections.values() for entry in section]

    def flags(self) -> list[Entry]:
        return [entry for entry in self.entries() if entry.names[0].startswith('-')]

    def words(self) -> list[list[str]]:
        """The literal words that the first arguments can be, such as `render`, then `nginx`."""
        if listed := [entry.names[0] for entry in self.entries() if entry not in self.flags()]:
            return [listed]
        positions = []
        for argument in self.usage.split():
            choices = [word for word in argument.split('|') if re.fullmatch('[a-z][a-z-]*', word)]
            if not choices:
                break
            positions.append(choices)
        return positions


def output_of(*command: str) -> list[str]:
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    return (done.stdout or done.stderr).splitlines()


def read_server(program: list[str]) -> Command:
    server = Command('', 'NATS server that can bypass the kernel', '[OPTION...]')
    title = ''
    for line in output_of(*program, '--help'):
        if re.fullmatch(r'\S.*:', line):
            title = line[:-1]
        elif found := SERVER_FLAG.fullmatch(line):
            value = re.sub('[<>]', '', found[2] or '').upper()
            entry = Entry(found[1].split(', '), value, found[3])
            server.sections.setdefault(title, []).append(entry)
        elif line.lstrip().startswith('-'):
            raise ValueError(f'cannot read this line of --help: {line}')
    if not server.sections:
        raise ValueError(f'{program[-1]} --help lists no options')
    return server


def read_command(program: list[str], name: str, summary: str) -> Command:
    command = Command(name, summary)
    title = ''
    last = None
    for line in output_of(*program, '--help'):
        if found := re.fullmatch(rf'usage: wirebird[ -]{name} ?(.*)', line, re.IGNORECASE):
            command.usage = found[1]
        elif re.fullmatch(r'\w+( \w+){0,2}:|modes|examples', line):
            title = line.rstrip(':')
        elif title == 'examples' and line.startswith(' '):
            command.examples.append(line.strip())
        elif title and (found := COMMAND_FLAG.fullmatch(line)):
            last = Entry([each for each in found.groups()[:3] if each], found[4] or '', found[5])
            command.sections.setdefault(title, []).append(last)
        elif title and (found := NAMED_LINE.fullmatch(line)):
            last = Entry([found[1]], '', found[2])
            command.sections.setdefault(title, []).append(last)
        elif last and line.startswith('   '):
            last.help = f'{last.help.strip()} {line.strip()}'.strip()
        elif not line.startswith(f'wirebird-{name} - '):
            last = None
            command.description.append(line)
    if not command.flags():
        raise ValueError(f'wirebird {name} --help lists no options')
    return command


def read_commands(client: list[str], bench: list[str]) -> list[Command]:
    listed = [found for line in output_of(*client) if (found := NAMED_LINE.fullmatch(line))]
    if not listed:
        raise ValueError(f'{client[-1]} lists no commands')
    # Under an emulator, the client cannot start another program.
    return [read_command(bench if name == 'bench' else [*client, name], name, summary)
            for name, summary in (found.group(1, 2) for found in listed)]
