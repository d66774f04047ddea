#pragma once

#include "dataplane/broker/tenants/account_state.hh"
#include "dataplane/broker/tenants/client_info.hh"
#include "protocol/byte_vector.hh"
#include "protocol/trace_headers.hh"

#include <algorithm>
#include <string_view>

namespace wirebird::broker {

[[nodiscard]] inline bool traces_by_trace_parent(const account_state& account) noexcept {
  return account.defined != nullptr && !account.defined->trace.destination.empty();
}

/// Whether the block may have `Nats-Request-Info` or `Nats-Trace-Dest`, in any letter case. It
/// looks for `s-r` and `s-t`, which few other headers contain.
[[nodiscard]] inline bool may_name_special_header(std::string_view block) noexcept {
  constexpr std::size_t window = protocol::vector_bytes + 2;
  if (block.size() < window) return true;
  const char* const last = block.data() + block.size() - window;
  for (const char* at = block.data();; at = std::min(at + protocol::vector_bytes, last)) {
    const protocol::byte_vector third = protocol::load_vector(at + 2) | 0x20;
    if (protocol::bits_of(((protocol::load_vector(at) | 0x20) == 's') &
                          (protocol::load_vector(at + 1) == '-') &
                          ((third == 'r') | (third == 't'))) != 0)
      return true;
    if (at == last) return false;
  }
}

[[nodiscard, gnu::noinline]] inline bool asks_for_trace(std::string_view block,
                                                        const account_state& account) noexcept {
  const bool by_trace_parent = traces_by_trace_parent(account);
  return (by_trace_parent || may_name_special_header(block)) &&
         protocol::read_trace_request(block, by_trace_parent);
}

/// Whether the server has to act on a client's headers: it names a requester, or asks for a trace.
[[nodiscard, gnu::noinline]] inline bool has_special_headers(
    std::string_view block, const account_state& account) noexcept {
  const bool by_trace_parent = traces_by_trace_parent(account);
  return (by_trace_parent || may_name_special_header(block)) &&
         (mentions_request_info(block) || protocol::read_trace_request(block, by_trace_parent));
}

}  // namespace wirebird::broker
