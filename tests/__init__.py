"""The Python tests import each other from the root of the repository: see harness/README.md."""
