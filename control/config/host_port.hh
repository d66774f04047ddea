#pragma once

#include "control/common/host_port.hh"

#include <optional>
#include <string>
#include <string_view>

namespace wirebird::config {

/// What `HOST`, `HOST:PORT` or `[HOST]:PORT` says, as Go's net.SplitHostPort takes it apart: a host
/// with colons of its own stands in brackets, which are taken off.
struct address_parts {
  std::string host;
  std::optional<std::string> port;  ///< the text behind the last colon, maybe empty
};

/// returns: nothing when the brackets do not pair or colons are left over.
[[nodiscard]] std::optional<address_parts> split_host_port(std::string_view text);

/// returns: Go's words for an address that is not `HOST:PORT`; empty: it is.
[[nodiscard]] std::string address_fault(std::string_view text);

using control::join_host_port;

}  // namespace wirebird::config
