#pragma once

#include "control/config/reload.hh"
#include "control/config/rows/row.hh"
#include "control/config/tls_block.hh"

#include <cstdint>
#include <optional>
#include <string>

namespace wirebird::config {

/// Where a block `tls` stands. Only clients can be greeted before the handshake; routes always
/// show certificates. The block of a remote gateway may do without one.
enum class tls_use : std::uint8_t { client, cluster, remote_gateway, websocket };

/// Reads a block but not its files; see certificates.hh. returns: nothing if it is no block.
[[nodiscard]] std::optional<tls_block> read_tls_block(reading&, const entry&, tls_use);
/// The block as a file has it.
[[nodiscard]] std::optional<value> tls_value(const std::optional<tls_block>&);
extern const block_of<struct tls_draft> tls_fields;

template <tls_use Use>
std::optional<tls_block> read_tls_for(reading& to, const entry& one) {
  return read_tls_block(to, one, Use);
}
template <tls_use Use, auto Member>
inline constexpr custom<read_tls_for<Use>, tls_value, Member> as_tls("block");

/// Notes the change, or refuses one that admits more peers only because something is missing.
void judge_tls_block(reload_plan&, const std::string& name, const std::optional<tls_block>& now,
                     const std::optional<tls_block>& next);

/// Once file and flags are read: gives the blocks what follows from other options, and the reverse.
result<> settle_tls(reading&);
/// For --help_tls.
[[nodiscard]] std::string tls_help();

}  // namespace wirebird::config
