"""One page of a headless Chromium, as a person would use the dashboard in it."""

import base64
import json
import os
import pathlib
import select
import subprocess

from tests import harness as server

START_PATIENCE_S = 120
RECORD_ERRORS = '''
    window.errors = [];
    addEventListener('error', event => errors.push(event.message || 'a file did not load'), true);
    addEventListener('unhandledrejection', event => errors.push(String(event.reason)));
    addEventListener('securitypolicyviolation', event => errors.push(event.violatedDirective));
    window.all = selector => [...document.querySelectorAll(selector)];
    window.table = title => all('table').find(one => one.ariaLabel === title);
'''


class Browser:
    def __init__(self):
        server.programs.require_node(browser=True)
        script = pathlib.Path(os.environ['WIREBIRD_NODE_TESTS'], 'remote.mjs')
        self.child = subprocess.Popen(['node', script], stdin=subprocess.PIPE,
                                      stdout=subprocess.PIPE, text=True)
        self.call('Page.addScriptToEvaluateOnNewDocument', source=RECORD_ERRORS)
        self.resize(1400, 900)

    def close(self):
        self.child.stdin.close()
        self.child.wait(server.PATIENCE)

    def call(self, method, **parameters):
        print(json.dumps([method, parameters]), file=self.child.stdin, flush=True)
        if not select.select([self.child.stdout], [], [], START_PATIENCE_S)[0]:
            raise server.Failure('the browser does not answer ' + method)
        result = json.loads(self.child.stdout.readline())
        if 'failure' in result:
            raise server.Failure(result['failure'])
        return result

    def value(self, expression):
        return self.call('Runtime.evaluate', expression=expression,
                         returnByValue=True)['result'].get('value')

    def resize(self, width, height):
        self.call('Emulation.setDeviceMetricsOverride', width=width, height=height,
                  deviceScaleFactor=1, mobile=False)

    def visit(self, url):
        self.call('Page.navigate', url=url)
        self.wait('document.querySelector("#state")?.textContent', lambda text: text and
                  text != 'connecting')

    def open(self, view, title):
        self.value(f'location.hash = {json.dumps("#/" + view)}')
        self.wait('all("h1")[0].textContent', lambda text: text == title)

    def wait(self, expression, condition=bool):
        """Returns the value of the expression once the condition holds for it."""
        last = None

        def holds():
            nonlocal last
            last = self.value(expression)
            return condition(last) or select.select([], [], [], 0.1)[0]
        try:
            server.wait_for(expression, holds, 2 * server.PATIENCE)
        except server.Failure as failure:
            page = self.value('[errors, document.body.innerText]')
            raise server.Failure(f'{failure}: it is {last!r}, on the page {page}') from None
        return last

    def wait_for_text(self, selector, *parts):
        return self.wait(f'all({json.dumps(selector)}).map(one => one.textContent).join("\\n")',
                         lambda text: all(part in text for part in parts))

    def wait_for_rows(self, title, condition):
        """The rows of the table with this title are lists of texts."""
        return self.wait(f'[...table({json.dumps(title)})?.tBodies[0].rows || []]'
                         '.map(row => [...row.cells].map(cell => cell.textContent))', condition)

    def click(self, selector, text=''):
        self.wait(f'''(one => one && (one.dispatchEvent(new MouseEvent('click', {{bubbles: true}})),
            true))(all({json.dumps(selector)}).find(one =>
            one.textContent.includes({json.dumps(text)})))''')

    def type(self, selector, text):
        self.value(f'''(one => {{ one.value = {json.dumps(text)};
            one.dispatchEvent(new Event('input')); }})(all({json.dumps(selector)})[0])''')

    def choose(self, label, value):
        self.wait(f'''(one => [...one.options].some(each => each.value === {json.dumps(value)}) && (
            one.value = {json.dumps(value)}, one.dispatchEvent(new Event('change'))))(
            all('select').find(one => one.ariaLabel === {json.dumps(label)}))''')

    def press(self, key, code):
        """A key of the keyboard, which goes to the element that has the focus."""
        for kind in 'rawKeyDown', 'keyUp':
            self.call('Input.dispatchKeyEvent', type=kind, key=key, windowsVirtualKeyCode=code)

    def reload(self):
        self.value('window.is_old = true')
        self.call('Page.reload')
        self.wait('!window.is_old && document.querySelector("#views a") !== null')

    def wait_for_status(self, title, text):
        """Of the table with this title: the line below its rows."""
        self.wait(f'table({json.dumps(title)})?.closest(".card").querySelector(".foot span")'
                  '.textContent', lambda found: found == text)

    def screenshot(self, path):
        """Of the whole page."""
        width, height = self.value('[innerWidth, document.documentElement.scrollHeight]')
        picture = self.call('Page.captureScreenshot', captureBeyondViewport=True, clip={
            'x': 0, 'y': 0, 'width': width, 'height': height, 'scale': 1})
        pathlib.Path(path).write_bytes(base64.b64decode(picture['data']))
