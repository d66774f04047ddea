#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

namespace wirebird::engine {

/// The streams of a clustered engine that have one replica, which no other node can serve.
struct single_replica_list {
  using names = std::set<std::string, std::less<>>;
  struct of_account {
    names streams;
    names subjects;
    names deliver_subjects;      ///< of their push consumers
    bool is_incomplete = false;  ///< the account may have further such streams
  };

  std::map<std::string, of_account, std::less<>> accounts;
  bool may_have_sources = false;  ///< a mirror or a source may wait for a leaf connection
};

/// What the main thread and all workers share about the storage engine's links. The texts are set
/// before a worker has the listener.
struct engine_gate {
  std::string secret;  ///< the password in the engine's CONNECT
  /// The password of an account that the engine did not know at its start.
  std::string later_secret;
  // What INFO says of this server.
  std::string server_id;
  std::string server_name;
  std::string version;
  /// Empty: the engine is standalone, and opens one leaf connection for each account, with the
  /// account's name as the user. Otherwise it opens one route for all accounts.
  std::string cluster;
  std::string domain;  ///< of the engine's JetStream
  /// Links that open now hold their messages for the disk (commit/output_hold.hh). The main thread
  /// writes it before it starts a keeper.
  std::atomic<bool> has_group_commit{false};
  /// The store's disk is full. nats-server would leave publishes unanswered, so workers then ignore
  /// the interest of its streams, and publishers get `no responders`. The main thread writes it.
  std::atomic<bool> is_full{false};
  /// The engine has recovered its streams, but its links are not up yet. New clients wait for the
  /// first snapshot after the main thread has cleared this.
  std::atomic<bool> is_starting{false};
  /// A clustered engine must wait for its node's first route or gateway. The main thread writes it,
  /// and then publishes a snapshot.
  std::atomic<bool> is_isolated{false};
  /// Null until the running engine has listed them. The main thread writes it while the workers
  /// have all snapshots, and they read it only with a new one.
  std::shared_ptr<const single_replica_list> single_replicas;
  /// A worker has applied such a list (single_replica_watch.hh).
  std::atomic<bool> is_watching{false};
  /// The first link of each account takes messages of any size. The main thread writes it.
  std::atomic<bool> has_unlimited_links{false};
  /// The engine has known security advisories, so accounts without a link must not reach its API.
  /// The main thread writes it.
  std::atomic<bool> has_advisories{false};
  /// The store had streams when it was opened. The main thread writes it.
  std::atomic<bool> has_stored_streams{false};
  /// The server is in lame duck mode (leaving_statsz.hh). The main thread writes it.
  std::atomic<bool> is_leaving{false};
  /// An account has had `cluster_traffic: owner` (server_table.hh). The main thread writes it.
  std::atomic<bool> has_used_cluster_traffic{false};
  /// How often the engine has applied a change. The main thread writes it.
  std::atomic<std::uint32_t> reloads{0};
  /// Links on which the engine's first interest has arrived. The workers write it.
  std::atomic<std::size_t> links_up{0};
  /// A leaf connection has come up, which a clustered engine cannot see. A worker sets it, and the
  /// main thread clears it.
  std::atomic<bool> has_new_leaf{false};
  /// Not 0 while a stopping server awaits a PONG (stop_confirmation.hh). The workers write it.
  std::atomic<std::uint64_t> unconfirmed_bytes{0};
};

}  // namespace wirebird::engine
