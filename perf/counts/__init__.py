"""Programs that Callgrind measures, and the check of their counts."""
