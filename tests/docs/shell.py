"""Follows the code blocks of a guide, as a reader does."""

import contextlib
import os
import re
import signal
import subprocess

from tests.docs import manual
from tests.harness import PATIENCE, WIREBIRD, cleanup, folder, newest, retry, wait_for


class Shell:
    """One Bash session in an empty directory, with the programs in PATH. All that it starts ends
    with the test. `wrapper` is a command that runs Bash, such as unshare."""

    def __init__(self, *wrapper, **variables):
        self.home, self.files = folder(), folder()
        (self.files / 'wirebird').symlink_to(os.path.abspath(WIREBIRD))
        (self.files / 'nats-server').symlink_to(newest())
        inherited = {name: value for name, value in os.environ.items()
                     if not re.match(r'NATS_|XDG_|\w+_proxy$', name, re.I)}
        self.bash = cleanup.enter_context(subprocess.Popen(
            [*wrapper, 'bash'], stdin=subprocess.PIPE, text=True, cwd=self.home,
            start_new_session=True,
            env=inherited | variables | {'HOME': str(self.home),
                                         'PATH': f'{self.files}:{os.environ["PATH"]}'}))
        cleanup.callback(self.close)
        self.count = 0
        self.run("trap 'code=$?' ERR")

    def close(self):
        try:
            self.run('kill $(jobs -p) 2>/dev/null; wait')  # the engines release their stores
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.bash.pid, signal.SIGKILL)

    def run(self, commands):
        """Returns the exit code of the last command that failed, or 0, and the standard output."""
        self.count += 1
        output, code = self.files / f'output{self.count}', self.files / f'code{self.count}'
        code.touch()
        print(f'code=0; {{ {commands}\n}} </dev/null >{output}; echo $code >{code}',
              file=self.bash.stdin, flush=True)
        return int(wait_for(commands, code.read_text, 4 * PATIENCE)), output.read_text()

    def expect(self, commands, output=''):
        """The guides tell the reader to repeat a command that prints something else, so each
        command with output is safe to repeat."""
        results = []

        def attempt():
            results.append(self.run(commands))
            return results[-1] == (0, output)
        try:
            retry(commands.splitlines()[0], attempt, most=120 if output else 1, pause=0.5)
        except Exception:
            print(results[-1:], *(log.read_text()[-4000:] for log in self.home.glob('*.log')),
                  sep='\n')
            raise

    def follow(self, text):
        for language, block in manual.FENCE.findall(text):
            if language == 'sh':
                self.expect(block)
                continue
            for step in re.split(r'^\$ ', block, flags=re.M)[1:]:
                command, output = re.split(r'\n(?!> )', step, maxsplit=1)
                self.expect(command.replace('\n> ', '\n'), output)
