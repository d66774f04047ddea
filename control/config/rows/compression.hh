#pragma once

#include "control/config/rows/row.hh"
#include "protocol/route/compression.hh"

/// The option `compression` of routes, of the listener for leaf nodes, and of a remote.
namespace wirebird::config {

/// `when_true`: the mode for `true` and `on`. An invalid value leaves `into` unchanged.
void read_compression(reading&, const entry&, protocol::compression_mode when_true,
                      protocol::compression_settings& into);
[[nodiscard]] value compression_value(const protocol::compression_settings&);

extern const block_of<struct compression_draft> compression_fields;

template <protocol::compression_mode WhenTrue>
void read_compression_as(reading& to, const entry& one, protocol::compression_settings& into) {
  read_compression(to, one, WhenTrue, into);
}
template <protocol::compression_mode WhenTrue, auto Member>
inline constexpr custom<read_compression_as<WhenTrue>, compression_value, Member> as_compression(
    "mode or block");

}  // namespace wirebird::config
