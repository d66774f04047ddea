#pragma once

#include "dataplane/broker/copies/marks.hh"
#include "dataplane/broker/tenants/account_state.hh"
#include "protocol/batch_item.hh"
#include "protocol/byte_vector.hh"
#include "protocol/request_info.hh"
#include "protocol/trace_headers.hh"

#include <algorithm>
#include <string>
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

// The tests of a block end in a tail call, so that the usual block needs no stack frame.

[[nodiscard, gnu::noinline]] inline bool has_trace_request(std::string_view block,
                                                           bool by_trace_parent) noexcept {
  return static_cast<bool>(protocol::read_trace_request(block, by_trace_parent));
}

[[nodiscard, gnu::noinline]] inline bool asks_for_trace(std::string_view block,
                                                        const account_state& account) noexcept {
  if (traces_by_trace_parent(account)) return has_trace_request(block, true);
  return may_name_special_header(block) && has_trace_request(block, false);
}

[[nodiscard]] inline std::string without_trace(std::string_view block) {
  return protocol::with_header(block, protocol::trace_destination_header, protocol::trace_disabled);
}

[[nodiscard, gnu::noinline]] inline bool reads_special_headers(
    const protocol::batch_item& item, const account_state& account) noexcept {
  const std::string_view block = item.headers();
  return forwards_mqtt_message(item.subject, block) || has_imported_header(block) ||
         protocol::mentions_request_info(block) ||
         protocol::read_trace_request(block, traces_by_trace_parent(account));
}

/// Whether the server has to act on a client's headers: they name a requester, ask for a trace, or
/// belong to an MQTT message.
[[nodiscard, gnu::noinline]] inline bool has_special_headers(
    const protocol::batch_item& item, const account_state& account) noexcept {
  const std::string_view block = item.headers();
  return (claims_stored_copy(block) || traces_by_trace_parent(account) ||
          may_name_special_header(block)) &&
         reads_special_headers(item, account);
}

}  // namespace wirebird::broker
