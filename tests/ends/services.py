"""Builds and controls the Go programs of this directory."""

import json
import os
import pathlib
import shutil
import subprocess

from tests.harness import Skipped, cleanup, expect, folder


def build(name):
    if not shutil.which('go'):
        raise Skipped('important: needs Go')
    program = folder() / name
    subprocess.run(['go', 'build', '-o', program, pathlib.Path(__file__).with_name(name + '.go')],
                   env=os.environ | {'GO111MODULE': 'off', 'GOPATH': '/usr/share/gocode'},
                   check=True)
    return program


class LoadedService:
    """A process of loaded_service.go, which lists the commands."""

    def __init__(self, program):
        self.child = cleanup.enter_context(subprocess.Popen(
            [program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(self.child.kill)

    def command(self, *words):
        print(*words, file=self.child.stdin, flush=True)
        expect(self.child.stdout.readline(), 'ok\n')

    def end_load(self):
        print('report', file=self.child.stdin, flush=True)

    def counts(self):
        """Follows end_load()."""
        return json.loads(self.child.stdout.readline())
