#pragma once

#include "dataplane/base/address.hh"

#include <optional>
#include <string>

namespace wirebird::agent {

/// Turns the host of a listener into an address: the address itself, or the first one of a name;
/// every form of "any" becomes the unspecified address. It may ask the resolver: main thread, at
/// start only. returns: nothing for an unknown name.
[[nodiscard]] std::optional<ip_address> listen_address(const std::string& host);
/// Whether the host is a form of "any". It does not ask the resolver.
[[nodiscard]] bool means_any(const std::string& host);

/// Whether an interface of the kernel has this address.
[[nodiscard]] bool is_kernel_address(const ip_address&);

}  // namespace wirebird::agent
