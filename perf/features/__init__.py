"""Loads for the commands that measure one feature each."""
