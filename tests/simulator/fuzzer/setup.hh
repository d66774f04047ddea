#pragma once

#include "dataplane/auth/flow_rules.hh"
#include "dataplane/auth/rules.hh"
#include "tests/simulator/fuzzer/input.hh"
#include "tests/simulator/options.hh"

#include <array>
#include <optional>
#include <span>

namespace wirebird::simulator {
class client;
struct subscription;
}  // namespace wirebird::simulator

namespace wirebird::simulator::fuzzer {

/// The configuration that the first records of an input describe. The options that this class
/// returns refer to it, so a reload applies the records that have been replaced since.
class setup {
 public:
  /// Missing records are 0.
  explicit setup(std::span<const std::uint64_t> input);

  [[nodiscard]] bool has(feature one) const {
    return one == feature::always ||
           (records[features_record] >> static_cast<unsigned>(one) & 1U) != 0;
  }
  [[nodiscard]] bool has_engine() const { return has(feature::mqtt) || has(feature::jetstream); }
  /// Whether two nodes have a route without Wirebird's extensions, as with nats-server.
  [[nodiscard]] bool has_plain_route() const;
  /// Whether such a route can keep the ends of a leaf connection from agreeing on their imports.
  [[nodiscard]] bool may_import_twice() const {
    return has_plain_route() && has(feature::imports) && nodes.back().hub;
  }

  /// returns: empty if clients need no login.
  [[nodiscard]] std::string user_name(unsigned user) const;
  void configure(broker::options&) const;
  void configure(unsigned user, auth::user&) const;
  /// returns: the policy of the user, or else that of its account.
  [[nodiscard]] auth::slow_consumer_rule policy_of(unsigned user) const;

  /// returns: those of the client's user; nothing if it may do everything.
  [[nodiscard]] std::optional<auth::permissions> permissions_of(const client&) const;
  /// Whether the subscriber may read the subject there. A forbidden MQTT filter is suspended.
  [[nodiscard]] bool permits(const subscription&, std::string_view subject) const;
  /// Whether this record describes the client's user or its account.
  [[nodiscard]] bool applies_to(std::size_t record, const client&) const;

  /// Without them, a reload lifts the features `small_limits` and `policies`.
  bool has_limits = true;
  std::array<std::uint64_t, first_operation_record> records{};
  std::uint64_t seed = 1;
  std::vector<node_options> nodes;
  account_options accounts;
  machine_options machine;

 private:
  void add_nodes(choices&);
  void add_accounts();
  void configure(accounts::account&) const;
  void configure_imports(accounts::account&, choices&) const;
  [[nodiscard]] auth::flow_rules flow_rules_of(choices&) const;

  bool is_route_plain_ = false;  ///< no reload changes that
};

/// With the feature `small_memory`, the limit of the heap.
inline constexpr std::size_t small_heap_bytes = std::size_t{2} << 20U;

}  // namespace wirebird::simulator::fuzzer
