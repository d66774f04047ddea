"""The manual's examples work with the built programs.

WIREBIRD_BINARY, WIREBIRD_CONTROL and WIREBIRD_CLIENT name the programs."""

import fnmatch
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import tempfile
import unittest
import urllib.request

from tests.docs import manual
from tests.harness import free_port, wait_for

TIMEOUT = 60
PROGRAMS = {'wirebird': 'WIREBIRD_BINARY', 'wirebird-control': 'WIREBIRD_CONTROL',
            'wirebird-client': 'WIREBIRD_CLIENT'}


def section(page, title):
    return page.read_text().split(f'\n## {title}\n')[1].split('\n## ')[0]


def get(url):
    """The body of the response, or None while the server does not answer."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(url, timeout=TIMEOUT) as response:
            return response.read().decode()
    except OSError:
        return None


class ExamplesTest(unittest.TestCase):
    def setUp(self):
        """Makes a directory with the programs in build/bin, as tools/run leaves a clone."""
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        programs = self.folder / 'build/bin'
        programs.mkdir(parents=True)
        for name, variable in PROGRAMS.items():
            (programs / name).symlink_to(pathlib.Path(os.environ[variable]).resolve())
        self.wirebird = programs / 'wirebird'

    def run_program(self, *words, **how):
        done = subprocess.run(words, cwd=self.folder, capture_output=True, text=True,
                              timeout=TIMEOUT, check=False, **how)
        self.assertEqual(done.returncode, 0, f'{words}: {done.stdout}{done.stderr}')
        return done.stdout

    def start(self, *words, **how):
        process = self.enterContext(subprocess.Popen(words, cwd=self.folder, **how))
        self.addCleanup(process.send_signal, signal.SIGINT)
        return process

    def start_server(self, *flags):
        """Starts a server on loopback. Returns its client address and its monitoring address."""
        port, http_port = free_port(), free_port()
        log = self.folder / 'log'
        log.touch()
        self.start(self.wirebird, *flags, '-a', '127.0.0.1', '-p', str(port),
                   '-m', str(http_port), '-l', log)
        wait_for('the server', lambda: 'Server is ready' in log.read_text())
        wait_for('its endpoints', lambda: get(f'http://127.0.0.1:{http_port}/healthz'))
        return f'127.0.0.1:{port}', f'127.0.0.1:{http_port}'

    def test_every_configuration_passes_the_check(self):
        self.run_program('openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj',
                         '/CN=server', '-keyout', 'server-key.pem', '-out', 'server.pem')
        (self.folder / 'ca.pem').symlink_to('server.pem')
        (self.folder / 'gate').write_text('secret\n')
        (self.folder / 'passwords.conf').touch()  # the environment has the passwords
        examples = [(page, text) for page in manual.pages()
                    for text in manual.blocks(page.read_text(), 'conf')]
        self.assertGreater(len(examples), 15)
        for page, text in examples:
            with self.subTest(page=page.name, text=text):
                file = self.folder / 'example.conf'
                file.write_text(text.replace('/etc/wirebird', str(self.folder)))
                secrets = dict.fromkeys(re.findall(r'\$(\w+_PASSWORD)', text), 'secret')
                # The examples do not depend on the engine that this machine has.
                self.run_program(self.wirebird, '-t', '-c', file, '--jetstream_engine', 'absent',
                                 env=os.environ | secrets)

    def test_the_quick_start_delivers_its_message(self):
        text = section(manual.README, 'Quick start')
        run, _, check, with_dashboard = [
            shlex.split(line, comments=True) for block in manual.blocks(text, 'sh')
            for line in block.splitlines()]
        # tools/run would install packages and make a release build. It passes its flags on.
        script, *flags = with_dashboard
        self.assertEqual((run, script), (['tools/run'], 'tools/run'))
        self.assertIn(f'open port {flags[flags.index("-m") + 1]} ', text)
        clients, monitor = self.start_server(*flags)
        subscribe, publish = (
            [self.wirebird, *words.replace('$url', f'nats://{clients}').split()]
            for words in re.findall(r'"  \$program ([ps]ub [^"]+)"',
                                    (manual.ROOT / script).read_text()))

        (self.folder / 'nats-server.conf').write_text(f'listen: "{clients}"\n')
        self.run_program(*(word.removeprefix('/etc/') for word in check))

        output = self.folder / 'output'
        self.start(*subscribe, stdout=self.enterContext(output.open('w')))
        wait_for('the subscription', lambda: any(
            client.get('subscriptions_list') == subscribe[-1:]
            for client in json.loads(get(f'http://{monitor}/connz?subs=1'))['connections']))
        self.run_program(*publish)
        wait_for('the message', lambda: output.read_text().endswith('\n'))
        self.assertIn(f'prints `{output.read_text().strip()}`', ' '.join(text.split()))
        self.assertIn('<html', get(f'http://{monitor}/'))

    def test_the_endpoints_and_metrics_of_the_manual_exist(self):
        _, monitor = self.start_server()
        monitoring = manual.ROOT / 'docs/endpoints.md'
        paths = set(re.findall(r'`(/[a-z]+)`', section(monitoring, 'Endpoints')))
        self.assertIn('/varz', paths)
        self.assertEqual([path for path in paths if not get(f'http://{monitor}{path}')], [])

        metrics = get(f'http://{monitor}/metrics')
        text = ''.join((manual.ROOT / f'docs/{name}.md').read_text()
                       for name in ('alerts', 'monitoring', 'mqtt-delivery', 'mqtt-imports',
                                    'planned-stop', 'troubleshooting', 'tuning'))
        served = re.findall(r'^# TYPE (\w+)', metrics, re.M)
        named = re.findall(r'\bwirebird_[\w*]+', text)
        self.assertEqual([name for name in named if not fnmatch.filter(served, name)], [])


if __name__ == '__main__':
    unittest.main()
