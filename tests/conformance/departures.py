"""Situations that Wirebird fails on purpose, each with the reason.

dataplane/tcp/README.md has the table of all departures from the RFCs."""

DEPARTURES = {
    'loss: timeouts double': 'the steady back-off resumes within two seconds after a short outage',
}
