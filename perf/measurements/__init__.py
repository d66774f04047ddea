"""A module for each subcommand of perf/run. Its docstring is the help text, and it defines:

    def add_options(parser: Parser) -> None
    def measure(options: Options) -> Output
"""
