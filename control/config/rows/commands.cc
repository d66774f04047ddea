// What the program does instead of running a server.
#include "control/config/rows/types.hh"

namespace wirebird::config {

namespace {

constexpr auto command_rows = rows_for<options>({
    {"", command(flag_kind::boolean), "Show this message", with_flag("h help")},
    {"", command(flag_kind::boolean), "Show version", with_flag("v version")},
    {"", command(flag_kind::boolean), "TLS help", with_flag("help_tls")},
});

}  // namespace

constexpr option_table command_table{"Common Options", "", command_rows};

}  // namespace wirebird::config
