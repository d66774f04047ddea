"""Runs workloads on servers and network paths, for compare, overview and related measurements."""
