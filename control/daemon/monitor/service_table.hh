#pragma once

#include "control/daemon/plane/snapshot.hh"
#include "control/registry/instance.hh"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace wirebird::control {

/// An instance of a service, and what this server knows about its connection.
struct placed_instance {
  service_instance said;
  std::string_view node{};  ///< the server's name; empty: unknown
  bool is_counted = true;
  std::uint64_t cid = 0;  ///< 0: it is no client of this server
  std::vector<const protocol::plane::response_row*> responses{};
};

/// Joins the three sources of /servicez: the catalogue's report, the list of subscriptions and the
/// response times. It points into the snapshot. Any thread.
class service_table {
 public:
  /// The name, the kind and the account.
  using key = std::tuple<std::string, std::string_view, std::string>;
  /// The name and the id of an instance.
  using instance_name = std::pair<std::string, std::string>;

  /// Without a list of subscriptions, it has neither queue groups nor the nodes of instances.
  /// requires: rows_wanted had `open` and `responses`, and any list is that of list_for().
  service_table(const snapshot&, const services_report&);
  [[nodiscard]] static list_request list_for(const snapshot&);

  /// returns: the announced instance that the subscription belongs to, or null if that is unknown.
  [[nodiscard]] const instance_name* owner_of(const protocol::plane::response_row&) const;

  std::map<key, std::vector<placed_instance>> services;

 private:
  /// An account and a subject.
  using place = std::pair<std::string_view, std::string_view>;

  void index_own_subjects();
  void add_announced(const services_report&);
  /// `shown`: the account that the endpoint names. `home`: the one of its subscriptions.
  void add_announced(const service_instance&, std::string_view shown, std::string_view home);
  void add_queue_members();
  void add_plain_responders();
  /// Adds the rows of the instance's connection that have this subject and, if any, this queue.
  void add_responses(placed_instance&, std::string_view subject, std::string_view queue) const;
  [[nodiscard]] std::string_view node_of(const listed_subscription&) const;
  [[nodiscard]] std::uint64_t round_trip_us(std::uint64_t id) const;

  const snapshot& from_;
  std::multimap<std::uint64_t, const protocol::plane::response_row*> responses_;  ///< by client
  /// The subscriptions on which single instances answer `$SRV.STATS`.
  std::map<place, const listed_subscription*> own_subjects_;
  std::multimap<std::uint64_t, instance_name> hosted_;       ///< the same by client
  std::set<std::pair<std::string, std::string>> endpoints_;  ///< accounts and subjects
  std::map<const protocol::plane::response_row*, instance_name> owners_;
};

}  // namespace wirebird::control
