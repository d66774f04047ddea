#pragma once

#include "dataplane/broker/leaf/leaf_permissions.hh"
#include "dataplane/broker/link/interest_watchers.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// Finds the imports that both ends of a leaf connection have. Neither end applies those to this
/// connection, because their messages cross on the connection of the exporter's account.
///
/// The spoke *offers* each import of the connection's account in an INFO. The hub confirms those
/// that it has too, for as long as it sees an open marker (types/topology_names.hh) of that spoke
/// in the exporter's account. That marker may come through a route or a gateway. Permissions may
/// leave only one direction open, and then only one end shares the import.
///
/// Invariant: an end shares an import only while the hub sees the markers for that end's messages,
/// so a disagreement between the ends doubles messages and loses none. Lives in the session, at
/// either end.
class shared_imports final : private stream::task {
 public:
  shared_imports(link_session& link, const subject_table& table, const leaf_census& census,
                 interest_watchers& watchers, std::string_view server_id)
      : link_(link), table_(table), census_(census), watchers_(watchers), server_id_(server_id) {}
  ~shared_imports() override = default;

  /// returns: the subjects with which a spoke announces what this connection carries. One marker
  /// stands for every message. With permissions, each direction of an imported subject has its own,
  /// and finding them costs a walk over all accounts.
  [[nodiscard]] std::set<std::string> open_markers(const leaf_permissions&) const;

  /// Begins the offers, or follows a snapshot with other accounts.
  void follow_accounts();
  void stop() noexcept {
    watches_.clear();
    name_watch_.reset();
    dequeue();
  }
  /// returns: whether the INFO was a list of imports.
  [[nodiscard]] bool take_info(std::string_view json);

 private:
  /// An import of the connection's account.
  struct own_import {
    const accounts::import_rule* rule = nullptr;
    const account_state* exporter = nullptr;
    bool is_service = false;
    const accounts::export_rule* offer = nullptr;  ///< of a service
  };

  void step(instant /*now*/) override { follow_accounts(); }
  [[nodiscard]] std::vector<own_import> own_imports() const;
  /// returns: a digest of the rule, of its export, and of the mappings that apply to its subjects.
  [[nodiscard]] std::string digest_of_import(const own_import&) const;
  /// These return whether the import is shared, and add to the list for the peer.
  [[nodiscard]] bool offer(const own_import&, std::vector<std::string>& list) const;
  [[nodiscard]] bool confirm(const own_import&, std::vector<std::string>& list);
  /// Whether the exporter's connection carries all messages of the import in this direction of the
  /// spoke. `connection`: the digest in its open marker.
  [[nodiscard]] bool is_carried(const own_import&, std::uint64_t connection, link_direction);
  /// The next change of the marker repeats follow_accounts().
  [[nodiscard]] bool sees_marker(std::uint64_t digest, const account_state& exporter);

  link_session& link_;
  const subject_table& table_;
  const leaf_census& census_;
  interest_watchers& watchers_;
  std::string server_id_;
  std::vector<std::string> received_;  ///< the peer's last list, sorted
  std::vector<std::string> sent_;
  std::vector<interest_watchers::marker_watch> watches_;
  std::optional<interest_watchers::name_watch> name_watch_;
};

}  // namespace wirebird::broker
