"""Removes from messages what also differs between two runs of nats-server."""

import json
import re

from .deployment import PROBE

TIME = re.compile(r'\d{4}-\d\d-\d\dT[\d:.]+Z')
# Names that are drawn, counts that include probes, and usage that servers report with a delay.
VARYING = {'id', 'server', 'cluster', 'rtt', 'api', 'memory', 'last_active', 'consumer_count'}


def normal_value(value):
    if isinstance(value, list):
        return [normal_value(each) for each in value]
    if isinstance(value, dict):
        return {key: normal_value(each) for key, each in value.items()
                if key not in VARYING and not (key == 'storage' and isinstance(each, int))}
    if not isinstance(value, str):
        return value
    if value.startswith('NATS/1.0'):  # some audit events of a cluster quote the request's headers
        value = value.partition('\r\n\r\n')[2].rstrip()
    if value.startswith('{"'):
        return normal_value(json.loads(value))
    return TIME.sub('TIME', value)


def normal_subject(subject):
    return re.sub(r'\.\d{19}\.', '.TIME.', re.sub(r'^(_INBOX|_R_)\..*', r'\1', subject))


def normal_message(message):
    """Returns text, so that messages can be counted and shown side by side."""
    return json.dumps({
        'subject': normal_subject(message.subject), 'reply': normal_subject(message.reply),
        'status': message.headers.partition('\r')[0], 'headers': normal_value(message.fields),
        'body': normal_value(message.body)}, indent=1, sort_keys=True)


def is_compared(message):
    """Leaves out the events of probes and elections, and two differences that the manual lists."""
    if '"wirebird-supervisor"' in message.body or 'not enabled for account' in message.body:
        return False
    return not (PROBE in message.body or 'PROBE"' in message.body or '.PROBE' in message.body
                or '.LEADER_ELECTED.' in message.subject or message.subject.startswith('mark.'))
