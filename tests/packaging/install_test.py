#!/usr/bin/env python3
"""What `meson install` installs: the programs, on old CPUs too, libraries and documentation."""

import functools
import os
import re
import shlex
import subprocess
import sys

from tests import harness as server
from tests.docs import manual
from tests.packaging import cmake_projects, shipped
from tests.packaging.shipped import ROOT, attempt, output, require

PROGRAMS = ('wirebird', 'wirebird-control', 'wirebird-client', 'wirebird-bench')
BASH = '''source "$1"; shift; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _wirebird
echo "${COMPREPLY[@]}"'''
# Presses Tab in an interactive zsh, and prints the command line that results.
ZSH = r'''zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell "fpath=($1 \$fpath); autoload compinit; compinit -u -D; bindkey -e"
zpty -w shell 'show() { print -r -- "<<"$BUFFER">>"; BUFFER= }; zle -N show; bindkey ^T show'
zpty -w shell 'print configured-$((1 + 1))'
zpty -r shell seen '*configured-2*'
for line in "${@:2}"; do
  zpty -w -n shell "$line"$'\t\C-t'
  zpty -r shell seen '*<<wirebird*>>*'
  print -r -- "${${seen##*<<}%%>>*}"
done'''
# Runs in a mount namespace, whose changes to the system go to memory. $1 is the build.
FRESH_SYSTEM = '''mkdir layers build
mount -t tmpfs tmpfs layers
for each in /etc /usr /var/cache; do
  mkdir -p layers$each/{upper,work}
  mount -t overlay -o lowerdir=$each,upperdir=layers$each/upper,workdir=layers$each/work none $each
done
find /usr/lib /usr/local/lib* -maxdepth 2 -name 'libwirebird*' -delete
PATH=$PATH:/usr/sbin
ldconfig
unset LD_LIBRARY_PATH PKG_CONFIG_PATH
ln -s "$1" build/install
sudo() { "$@"; }
'''
USE_THE_LIBRARY = '''cc /usr/local/share/doc/libwirebird-dev/examples/subscribe.c -o subscribe \\
  $(pkg-config --cflags --libs wirebird)
ldd subscribe'''


@functools.cache
def prefix():
    folder = shipped.temporary_folder()
    output('meson', 'install', '-C', shipped.build(), '--no-rebuild', '--destdir', folder)
    return next(folder.glob('**/bin/wirebird')).parents[1]


def wirebird():
    return prefix() / 'bin/wirebird'


def flags_of(*command):
    listed = [line for line in output(wirebird(), *command, '--help').splitlines()
              if re.match(r' {2,8}-', line)]
    return {flag for line in listed
            for flag in re.findall(r'-[\w-]+', re.match(r' *(?:-[\w-]+[ ,\[\]]*)+', line)[0])}


def test_programs_work_without_the_checkout():
    require(root=True)
    hidden = ['unshare', '--mount', 'sh', '-c',
              'mount -t tmpfs none "$1" && mount -t tmpfs none "$2" && shift 2 && exec "$@"', 'sh',
              shipped.build(), ROOT, wirebird()]
    port, monitor = server.free_port(), server.free_port()
    with shipped.running(*hidden, '-a', '127.0.0.1', '-p', port, '-m', monitor, cwd='/',
                         stderr=subprocess.DEVNULL):
        assert shipped.is_wirebird(server.wait_for('the server', lambda: shipped.info_of(port)))
        shipped.assert_sub_receives_from_pub(hidden, '-s', f'127.0.0.1:{port}')
        curl = ['curl', '-sSf', '--noproxy', '*']
        server.wait_for('monitoring',
                        lambda: attempt(*curl, f'127.0.0.1:{monitor}/healthz').returncode == 0)
        assert '<html' in output(*curl, f'127.0.0.1:{monitor}/')
        assert 'listen nats' in output(*hidden, 'lb', 'render', 'haproxy', '-s',
                                       f'127.0.0.1:{monitor}')
        output(*hidden, 'bench', 'throughput', '--server', f'127.0.0.1:{port}', '--count', '100')
        for command in shipped.commands_of(*hidden):
            assert command in output(*hidden, command, '--help')


def test_cmake_projects_link_the_shared_and_the_static_library():
    cmake_projects.check_installation(prefix(), wirebird())


def test_a_program_finds_the_library_after_the_commands_of_the_guide():
    require('cc', 'pkg-config', root=True)
    guide = (ROOT / 'docs/install.md').read_text().partition('\n## From source\n')[2]
    installation = re.findall(r'^sudo .*\n', manual.blocks(guide, 'sh')[0], re.MULTILINE)
    script = FRESH_SYSTEM + ''.join(installation) + USE_THE_LIBRARY
    printed = output('unshare', '--mount', 'bash', '-ec', script, 'bash', shipped.build(),
                     cwd=server.folder())
    assert re.search(r'libwirebird\.so\.1 => /usr/local/lib', printed), printed[-500:]


def test_version_names_the_commit():
    found = re.fullmatch(r'wirebird: v[\d.]+ \(nats-server [\d.]+\) commit (\w+)\n',
                         output(wirebird(), '--version'))
    assert found
    if (ROOT / '.git').exists():
        output('git', '-C', ROOT, 'rev-parse', '--verify', found[1] + '^{commit}')


def test_older_cpu_is_refused():
    require('qemu-x86_64')
    for program in PROGRAMS:
        done = attempt('qemu-x86_64', '-cpu', 'qemu64', prefix() / 'bin' / program, '--help')
        assert done.returncode == 1, done
        assert 'needs an x86-64-v2 CPU, and this CPU lacks SSSE3' in done.stdout, done


def test_server_runs_on_the_oldest_x86_64_v2_cpu():
    require('qemu-x86_64')
    nehalem, port = ['qemu-x86_64', '-cpu', 'Nehalem'], server.free_port()
    with shipped.running(*nehalem, wirebird(), '-a', '127.0.0.1', '-p', port,
                         stderr=subprocess.DEVNULL):
        server.wait_for('the server', lambda: shipped.info_of(port))
        shipped.assert_sub_receives_from_pub([*nehalem, prefix() / 'bin/wirebird-client'],
                                             '-s', f'127.0.0.1:{port}')


@functools.cache
def man_page(name):
    require('man')
    done = subprocess.run(['man', '--warnings', '-M', prefix() / 'share/man', name], check=True,
                          capture_output=True, text=True,
                          env={**os.environ, 'MANWIDTH': '200', 'LC_ALL': 'C.UTF-8'})
    assert not done.stderr, (name, done.stderr)
    return done.stdout


def words_of(page):
    return set(re.findall(r'[\w-]+', man_page(page)))


def example_code(page):
    """The code is what the section indents further than its sentences."""
    section = man_page(page).partition('\nEXAMPLES\n')[2].partition('\nSEE ALSO\n')[0]
    return ''.join(re.findall(r'^ {8,}(.*\n)', section, re.MULTILINE))


def bash_completion(*words):
    file = prefix() / 'share/bash-completion/completions/wirebird'
    return set(output('bash', '-c', BASH, 'bash', file, 'wirebird', *words).split())


def test_man_pages_and_completion_have_every_flag():
    for command in [], *([name] for name in shipped.commands_of(wirebird())):
        flags = flags_of(*command)
        assert '--help' in flags
        assert not flags - words_of('-'.join(['wirebird', *command])), command
        assert bash_completion(*command, '-') == flags, command
    assert {'lame_duck_duration', 'cert_file', 'workers'} <= words_of('wirebird.conf')


def test_each_man_page_has_examples_whose_flags_exist():
    for command in [], *([name] for name in shipped.commands_of(wirebird())):
        page, flags = '-'.join(['wirebird', *command]), flags_of(*command)
        lines = example_code(page).replace('\\\n', '').splitlines()
        assert lines, page
        for line in lines:
            assert re.match('(sudo )?' + page.replace('-', '[ -]'), line), line
            words = shlex.split(line.partition(' -- ')[0])
            assert {word for word in words if word.startswith('-')} <= flags, line


def test_the_configuration_in_the_man_page_is_valid():
    file = server.folder() / 'example.conf'
    file.write_text(example_code('wirebird.conf'))
    assert 'production' in output(wirebird(), '-c', file, '--effective', env=os.environ | {
        'APP_PASSWORD': 'a', 'ROUTE_PASSWORD': 'b', 'ROUTE_URL': 'nats://route:b@127.0.0.1:6223'})


def test_bash_completes_commands_and_their_words():
    assert bash_completion('') == set(shipped.commands_of(wirebird()))
    assert bash_completion('publish', '--cre') == {'--creds'}
    assert bash_completion('lb', 'render', '') == {'haproxy', 'nginx'}
    assert bash_completion('bench', 'thr') == {'throughput'}
    assert not bash_completion('--port', '')
    assert not bash_completion('--port', '=')


def test_zsh_completes_commands_flags_and_files():
    require('zsh')
    expected = {'wirebird regi': 'wirebird register', 'wirebird --topo': 'wirebird --topology',
                'wirebird lb render hap': 'wirebird lb render haproxy',
                'wirebird pub --js': 'wirebird pub --json',
                'wirebird -c share/wirebird/ni': 'wirebird -c share/wirebird/nic.conf'}
    lines = output('zsh', '-f', '-c', ZSH, 'zsh', prefix() / 'share/zsh/site-functions', *expected,
                   cwd=prefix(), timeout=4 * server.PATIENCE).splitlines()
    assert [line.strip() for line in lines] == list(expected.values()), lines


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
