"""What all measurements share: options, servers, CPU time, memory, rounds, tables and plots."""
