#pragma once

#include "dataplane/accounts/account_table.hh"
#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/tenants/stream_imports.hh"
#include "dataplane/broker/types/summaries.hh"
#include "protocol/limits.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// A service import that its exporter authorizes. It points into the current account table.
struct service_target {
  std::string_view prefix;  ///< the tokens of the local pattern in front of its first wildcard
  account_id exporter = accounts::global_id;
  const accounts::import_rule* rule = nullptr;
  const accounts::export_rule* offer = nullptr;
  bool names_importer = false;  ///< the request goes to `rule->subject` with the name for its `*`
};

/// One account on one worker: its statistics, its limits and its resolved imports. It is made when
/// the worker first needs it and stays at its address until the broker ends.
struct account_state : account_summary {
  /// returns: the clients that this server may have, after those of the other servers.
  [[nodiscard]] std::uint32_t local_clients_max() const noexcept;
  /// Counts one more client. returns: false, and counts nothing, if the cluster has as many as the
  /// account may have.
  [[nodiscard]] bool admit() noexcept;
  /// requires: admit() has counted the client, and take_surplus() has not taken it.
  void release() noexcept;
  /// The cluster has more clients than the account may have.
  [[nodiscard]] bool has_surplus() const noexcept;
  /// Takes one client off the count if has_surplus(). returns: whether it did; then the caller
  /// closes one. Workers that ask at the same time close exactly the surplus together.
  [[nodiscard]] bool take_surplus() noexcept;
  // The same for accepted leaf connections.
  [[nodiscard]] bool admit_leaf() noexcept;
  void release_leaf() noexcept;
  [[nodiscard]] bool has_leaf_surplus() const noexcept;
  [[nodiscard]] bool take_leaf_surplus() noexcept;

  /// What its clients publish needs a closer look: it has mappings or tracks latency, or the
  /// worker has a request_observer.
  bool is_inspected = false;
  bool has_mappings = false;
  bool tracks_latency = false;        ///< one of its service exports does
  bool has_reply_interest = false;    ///< this worker has announced its reply prefix here
  std::uint32_t streams_version = 0;  ///< changes with `streams`
  protocol::limits limits;            ///< the server's, narrowed by the account's
  /// Null: the configuration lacks the account, or this worker's snapshot does not have it yet.
  std::shared_ptr<const accounts::account> defined;
  std::shared_ptr<accounts::account_record> record;  ///< null until a snapshot has the id
  std::size_t unattended_bytes = 0;                ///< of its unfinished fan-outs without a waiter
  struct waiter_chain* last_unattended = nullptr;  ///< the newest of them
  // Arena memory of its clients on this worker (memory_budget.hh).
  std::size_t output_bytes = 0;   ///< pinned by output; a shared block counts for each client
  std::size_t message_bytes = 0;  ///< of unfinished messages
  std::size_t claimed_bytes = 0;  ///< that those may still take
  std::size_t line_bytes = 0;     ///< of unfinished lines
  stream_imports streams;
  std::vector<service_target> services;  ///< sorted by prefix
};

}  // namespace wirebird::broker
