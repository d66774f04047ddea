"""The rows of `perf/run features`, with a module for each area, and the code that runs them."""
