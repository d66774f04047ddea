// What the program does instead of running a server.
#include "control/config/rows/types.hh"

#include <array>

namespace wirebird::config {

namespace {

constexpr std::array command_table{
    option{"", "h help", "", command(flag_kind::boolean), stateless, "Show this message"},
    option{"", "v version", "", command(flag_kind::boolean), stateless, "Show version"},
    option{"", "help_tls", "", command(flag_kind::boolean), stateless, "TLS help"},
};

}  // namespace

std::span<const option> command_rows() noexcept {
  return command_table;
}

}  // namespace wirebird::config
