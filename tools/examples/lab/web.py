"""HTTP requests: single ones, and a steady load."""

import concurrent.futures
import http.client
import json
import threading
import time
import urllib.parse

FAILURES = (OSError, http.client.HTTPException)


def get(url, timeout=10):
    """The body, by a connection of its own. Any status but 200 is one of FAILURES."""
    host = urllib.parse.urlsplit(url).netloc
    connection = http.client.HTTPConnection(host, timeout=timeout)
    try:
        connection.request('GET', url.partition(host)[2])
        answer = connection.getresponse()
        body = answer.read().decode()
    finally:
        connection.close()
    if answer.status != 200:
        raise http.client.HTTPException(f'status {answer.status}: {body[:80]}')
    return body


def get_json(url):
    return json.loads(get(url))


class Load:
    """Within `with`, asks for a URL `rate` times a second, and repeats a failed request once."""

    def __init__(self, url, rate):
        self.url, self.rate = url, rate
        self.answers = []
        self.retried, self.failed = [], []  # the errors of first and of second attempts
        self.ends = threading.Event()
        self.pacer = threading.Thread(target=self.pace)

    def __enter__(self):
        self.pacer.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        self.pacer.join()

    def __str__(self):
        return (f'{self.url}: {len(self.answers)} answered, {len(self.retried)} retried, '
                f'{len(self.failed)} failed')

    def pace(self):
        with concurrent.futures.ThreadPoolExecutor(32) as callers:
            due = time.monotonic()
            while not self.ends.wait(due - time.monotonic()):
                callers.submit(self.call)
                due = max(due + 1 / self.rate, time.monotonic() - 1)

    def call(self):
        for errors in self.retried, self.failed:
            try:
                self.answers.append(get(self.url, timeout=30))
                return
            except FAILURES as wrong:
                errors.append(wrong)
