"""The most instructions that a row of perf/instructions may take."""

MIXED = {
    'ticks, 1 worker': 600,
    'ticks, 4 workers': 850,
    'ticks, route': 1500,
    'jobs, 1 worker': 600,
    'jobs, 4 workers': 900,
    'jobs, route': 2000,
    'replies, 1 worker': 700,
    'replies, 4 workers': 1000,
    'replies, route': 2000,
    'ticks, 1 worker, pedantic': 600,
    'ticks, 1 worker, account and four publish rules': 650,
    # Half the gain of ticks, from the 2,114 and 4,512 instructions without batches.
    'ticks with churn, 1 worker': 1370,
    'ticks with churn, 4 workers': 2150,
}
UNIFORM = {
    'to 1': 64,
    'to 1 on another worker': 103,
    'to 1, 50 subjects in turn': 350,
    'to 1 on another worker, 50 subjects in turn': 520,
    'to one of a queue group of 4': 200,
    'to 8': 115,
    'to 1, 1 KiB': 255,
    'to 1, one PUB a read': 2073,
}
TOLERANCE = 1.05


def bound(workload: str, saved: dict[str, int]) -> int | None:
    """Returns the row's target, or else 5 % more than its saved count."""
    if workload in MIXED | UNIFORM:
        return (MIXED | UNIFORM)[workload]
    return int(saved[workload] * TOLERANCE) if workload in saved else None
