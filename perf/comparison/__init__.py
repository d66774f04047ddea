"""Modules of perf/compare, some of which other commands use too."""
