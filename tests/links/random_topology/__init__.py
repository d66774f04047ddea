"""The parts of random_topology_test.py. README.md describes them."""
