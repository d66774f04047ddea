#pragma once

#include "dataplane/mqtt/group_member.hh"
#include "dataplane/mqtt/subscribe_job.hh"

namespace wirebird::mqtt {

/// returns: the sids of the record's shared subscriptions with QoS 1, each with `false`.
[[nodiscard]] std::map<std::string, bool> groups_in(const session_record&);

/// The shared subscriptions of one session. Each has a group_member while the client is connected.
/// Those with QoS 1 also join the stored state of their group, which gives it a consumer. The
/// members with QoS 0 then read from that consumer too.
class session_groups : session_part {
 public:
  using session_part::session_part;

  [[nodiscard]] bool is_full() const noexcept { return members_.size() >= 2048; }
  /// returns: null unless this is a shared subscription of the client.
  [[nodiscard]] group_member* member_for(std::string_view sid) const {
    const auto found = members_.find(sid);
    return found == members_.end() ? nullptr : found->second.get();
  }
  /// Goes on when the member knows whether its group has a consumer.
  void add_member(const filter_part&, const continuation&);
  void remove_member(const std::string& sid);
  void remove_members() {
    while (!members_.empty()) remove_member(std::string(members_.begin()->first));
  }
  void stop_deliveries() const {
    for (const auto& [sid, member] : members_) member->stop();
  }
  /// Whether the client has yet to acknowledge a message of a group.
  [[nodiscard]] bool has_open_jobs() const;
  void update_announcements() const {
    for (const auto& [sid, member] : members_) member->update_announcement();
  }

  /// Takes the groups of the record that is being claimed.
  void restore() { stored_ = groups_in(record_); }
  /// Whether the session has, or is about to have, QoS 1 in this shared subscription.
  [[nodiscard]] bool uses_consumer(const std::string& sid) const { return stored_.contains(sid); }
  [[nodiscard]] bool has_joined(const std::string& sid) const {
    return stored_.contains(sid) && stored_.at(sid);
  }
  /// Calls `done` unless the client has gone.
  void join(const std::string& sid, const std::function<void(bool is_joined)>& done);
  /// A member that leaves may have deleted a consumer by mistake, and nothing announces that.
  void renew_consumers();
  void stop_storing(const std::string& sid);
  void leave(const std::string& sid);
  /// Leaves the groups that the record does not keep beyond the connection.
  void leave_unrecorded();
  void when_left(const continuation&);
  /// Stops the deliveries, and leaves the groups if this is a clean session.
  void prepare_shutdown(const continuation& done);

 private:
  std::map<std::string, std::shared_ptr<group_member>, std::less<>> members_;  ///< by sid
  /// The sids of the groups that may list this session, and whether this connection has joined
  /// them.
  std::map<std::string, bool> stored_;
  unsigned open_leaves_ = 0;
};

}  // namespace wirebird::mqtt
