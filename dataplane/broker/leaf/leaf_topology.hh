#pragma once

#include "dataplane/broker/leaf/entry_groups.hh"
#include "dataplane/broker/leaf/leaf_permissions.hh"
#include "dataplane/broker/leaf/shared_imports.hh"
#include "dataplane/broker/link/interest_watchers.hh"
#include "dataplane/broker/link/link_session.hh"
#include "dataplane/stream/scheduler.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace wirebird::broker {

/// What the ends of one leaf connection tell each other so that no message arrives twice
/// (protocol/route/TOPOLOGY.md). The spoke announces the markers of types/topology_names.hh, and
/// the hub follows them. It exists from the end of the handshake, if the peer knows these
/// rules. On the worker's thread.
class leaf_topology final : private stream::task {
 public:
  struct collaborators {
    link_session& link;
    const subject_table& table;
    const leaf_census& census;
    const route_table& routes;
    interest_watchers& watchers;
    const leaf_permissions& permissions;
  };
  /// `cluster`: the name of this server's; empty if no other server can share it. `is_predictable`:
  /// this end restricts the connection only by rules that the spoke knows.
  leaf_topology(const collaborators&, std::string_view server_id, std::string_view cluster,
                bool is_predictable);
  ~leaf_topology() override = default;

  /// The first list is about to begin. It must follow the entry groups, or the hub would send
  /// copies that serve no group.
  void on_listening();
  void on_interest_sent(instant now);
  /// The peer has asked for this server's interest again.
  void on_interest_repeated();
  void on_pong();
  /// These two end the sharing of imports, which needs a connection that carries every message.
  void on_interest_lacking();
  void on_leaving(instant now);
  /// The connection has closed, and its interest is about to be forgotten.
  void stop() noexcept;
  void follow_routes();
  void follow_accounts();
  /// returns: whether the INFO was for this class.
  [[nodiscard]] bool take_info(std::string_view json);

  /// The peer announces plain interest that begins with loop_detection_prefix. returns: whether it
  /// applies.
  [[nodiscard]] bool on_subscribe(std::string_view subject);
  void on_unsubscribe(std::string_view subject);
  /// Whether the entry group is that of this cluster, which has returned through a gateway.
  [[nodiscard]] bool is_own_entry(std::string_view name) const {
    return entries_ != nullptr && entries_->is_own(name);
  }

 private:
  [[nodiscard]] bool is_spoke() const noexcept {
    return with_.link.terms().link == link_class::hub;
  }
  [[nodiscard]] std::uint64_t token_of_site() const noexcept;
  /// Whether a link of these classes has plain interest in the subject.
  [[nodiscard]] bool is_held_by(class_set, std::string_view subject) const;
  void announce_site(bool is_wanted);
  void announce_open();
  void withdraw_open();
  /// Follows a lack of interest. The hub also looks for the peer's site behind its gateways.
  void step(instant now) override;

  collaborators with_;
  std::string server_id_;
  bool is_predictable_;
  bool is_listening_ = false;
  bool has_sent_interest_ = false;
  bool has_receipt_ = false;        ///< each end has read the other's first list
  bool awaits_repetition_ = false;  ///< of the hub's list, of which this spoke has refused lines
  /// Those that this spoke has announced, or that this hub has accepted.
  std::set<std::string> open_markers_;
  shared_imports imports_;
  std::unique_ptr<entry_groups> entries_;  ///< null unless this is a spoke of a cluster
  std::uint64_t token_ = 0;                ///< with `entries_`
  std::string site_;                       ///< at a hub: the peer's marker; empty: none
  std::optional<interest_watchers::marker_watch> site_watch_;
};

}  // namespace wirebird::broker
