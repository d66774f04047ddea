#pragma once

#include "dataplane/broker/counters.hh"
#include "dataplane/broker/types/link_class.hh"
#include "dataplane/broker/types/summaries.hh"

#include <cstddef>

namespace wirebird::broker {

/// Counts messages that came from a link of this class.
inline void count_link_input(counters& counts, account_summary& account, link_class of,
                             std::size_t messages, std::size_t bytes) noexcept {
  const auto add = [&](counter& in_msgs, counter& in_bytes, session_traffic& traffic) {
    in_msgs.add(messages);
    in_bytes.add(bytes);
    traffic.in_msgs += messages;
    traffic.in_bytes += bytes;
  };
  add(counts.in_msgs, counts.in_bytes, account.traffic);
  if (of == link_class::route) {
    add(counts.route_in_msgs, counts.route_in_bytes, account.route_traffic);
  } else if (of == link_class::gateway) {
    add(counts.gateway_in_msgs, counts.gateway_in_bytes, account.gateway_traffic);
  } else if (is_leaf_connection(of)) {
    add(counts.leaf_in_msgs, counts.leaf_in_bytes, account.leaf_traffic);
  } else {
    counts.internal_in_msgs.add(messages);
    counts.internal_in_bytes.add(bytes);
  }
}

/// Counts messages that were written to a connection of this class. `is_control`: the connection is
/// one of the server's own clients.
inline void count_output(counters& counts, account_summary& account, link_class of,
                         std::size_t messages, std::size_t bytes,
                         bool is_control = false) noexcept {
  const auto add = [&](counter& out_msgs, counter& out_bytes, session_traffic& traffic) {
    out_msgs.add(messages);
    out_bytes.add(bytes);
    traffic.out_msgs += messages;
    traffic.out_bytes += bytes;
  };
  add(counts.out_msgs, counts.out_bytes, account.traffic);
  if (of == link_class::none && !is_control) return;
  if (of == link_class::route) {
    add(counts.route_out_msgs, counts.route_out_bytes, account.route_traffic);
  } else if (of == link_class::gateway) {
    add(counts.gateway_out_msgs, counts.gateway_out_bytes, account.gateway_traffic);
  } else if (is_leaf_connection(of)) {
    add(counts.leaf_out_msgs, counts.leaf_out_bytes, account.leaf_traffic);
  } else {
    counts.internal_out_msgs.add(messages);
    counts.internal_out_bytes.add(bytes);
  }
}

}  // namespace wirebird::broker
