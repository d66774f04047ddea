#pragma once

#include "protocol/plane/lookup_key.hh"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>

namespace wirebird::control {

/// The lists that a page needs besides counters. Each costs time for every row, in the workers and
/// here.
struct rows_wanted {
  bool open = false;                ///< open client connections
  bool paths = false;               ///< TCP figures of those connections
  bool closed = false;              ///< closed client connections
  bool cache = false;               ///< figures of the match caches
  bool accounts = false;            ///< statistics of each account
  bool events = false;              ///< the latest events
  bool all_new = false;             ///< no list may rest, see refresher
  bool traffic = false;             ///< the busiest subjects and clients
  bool responses = false;           ///< how subscriptions answer requests
  std::size_t history_seconds = 0;  ///< the workers' windows of that many seconds
  bool network = false;             ///< NICs, their gateways, and clients with packet loss
  bool network_lists = false;       ///< with `network`: addresses, routes and neighbours
  bool user_tokens = false;         ///< of the wanted connections; those of open ones need `paths`
  std::string
      account_keys{};  ///< accounts from tokens whose details are wanted, without separators
  /// The lists of connections are up to date, but need to have only those with this key.
  std::optional<protocol::plane::lookup_key> lookup{};
  bool only_leaves = false;    ///< with `open`: the snapshot needs no rows of clients
  bool only_abnormal = false;  ///< with `events`: see event_list::abnormal()
  bool only_first = false;     ///< with `open`: it needs only the `first_rows` lowest client IDs

  [[nodiscard]] bool needs_all_clients() const noexcept {
    return open && !only_first && !only_leaves;
  }
  [[nodiscard]] bool operator==(const rows_wanted&) const = default;
  rows_wanted& operator|=(const rows_wanted& more) {
    only_first = (open || more.open) && !needs_all_clients() && !more.needs_all_clients();
    open = open || more.open;
    paths = paths || more.paths;
    closed = closed || more.closed;
    cache = cache || more.cache;
    accounts = accounts || more.accounts;
    events = events || more.events;
    all_new = all_new || more.all_new;
    traffic = traffic || more.traffic;
    responses = responses || more.responses;
    history_seconds = std::max(history_seconds, more.history_seconds);
    network = network || more.network;
    network_lists = network_lists || more.network_lists;
    user_tokens = user_tokens || more.user_tokens;
    if (account_keys.find(more.account_keys) == std::string::npos)
      account_keys += more.account_keys;
    return *this;
  }
};

}  // namespace wirebird::control
