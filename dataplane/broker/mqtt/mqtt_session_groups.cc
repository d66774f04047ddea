// The membership of a session in shared subscriptions. While a member with QoS 1 gives the group
// a consumer, the members with QoS 0 read from that consumer too.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

std::map<std::string, bool> mqtt_session::groups_in(const mqtt::session_record& record) {
  std::map<std::string, bool> groups;
  for (const auto& [subject, qos] : record.filters)
    if (qos > 0 && !mqtt::queue_of(subject).empty())
      for (const filter_part& part : parts_of({subject, qos})) groups[part.sid] = false;
  return groups;
}

mqtt::reason_code mqtt_session::add_membership(const filter_part& part) {
  constexpr std::size_t memberships_max = 2048;
  const bool is_new = !memberships_.contains(part.sid);
  if (is_new && memberships_.size() >= memberships_max) return mqtt::reason_code::quota_exceeded;
  const mqtt::reason_code outcome = client_->subscribe(part.subject, part.sid, part.qos);
  if (!is_new || outcome != mqtt::reason_code::success) return outcome;
  const auto& member = memberships_[part.sid] = std::make_shared<group_member>(*this, part.sid);
  copy_matcher& copies = store_.groups.add_member(member->group, *this);
  ++job_->open_requests;
  // SUBACK waits until all workers know the filter of the group.
  const auto end_request = while_connected([this] { end_filter_request_after_workers(); });
  part.qos == 0 ? copies.find_consumer(end_request) : end_request();
  return outcome;
}

void mqtt_session::remove_membership(const std::string& sid) {
  const auto member = memberships_.extract(sid);
  if (!member) return;
  member.mapped()->stop();
  store_.groups.remove_member(member.mapped()->group.hash(), *this);
}

void mqtt_session::review_groups() {
  for (const auto& [sid, member] : memberships_) member->update_announcement();
}

void mqtt_session::join_group(const std::string& sid) {
  constexpr std::size_t groups_max = 256;
  const auto member = memberships_.at(sid);
  const auto on_joined = [this, sid, member](const mqtt::api_response& response) {
    constexpr std::string_view action = "join a shared subscription";
    if (client_ == nullptr || (response.is_outage() && !fail_unless_ended(action, response)))
      return;
    if (response.failed() && !response.is_outage()) client_->report(action, response);
    if (response.failed()) return end_filter_request();
    groups_[sid] = job_->has_joined = true;
    store_.groups.broadcast(member->group.hash(), {copy_event::consumer_created});
    member->update_announcement();
    end_filter_request_after_workers();
  };
  if (groups_.size() >= groups_max && !groups_.contains(sid))
    return on_joined({mqtt::api_error::other, "the session has too many shared subscriptions"});
  groups_.try_emplace(sid, false);
  when_groups_left(while_connected([this, member, on_joined] {
    member->group.join(member->description(), record_.is_clean, before_successor(on_joined));
  }));
}

void mqtt_session::leave_group(const std::string& sid) {
  ++open_leaves_;
  const auto leave = [this, sid](const auto& next) {
    shared_group(store_, sid).leave(hash_, next);
  };
  const auto on_left = [this](const mqtt::api_response& response) {
    if (response.is_outage()) store_.context().state.counts.mqtt_storage_errors.add();
    --open_leaves_;
  };
  store_.repeat_in_outage(5, leave, before_successor(on_left));
}

void mqtt_session::when_groups_left(const continuation& next) {
  if (open_leaves_ == 0) return next();
  store_.context().after(5ms, [self = shared_from_this(), next] { self->when_groups_left(next); });
}

void mqtt_session::leave_clean_groups(const continuation& done) {
  for (const auto& [sid, member] : memberships_) member->stop();
  deliveries.return_shared();
  if (record_.is_clean && sequence_ != 0)
    for (const auto& [sid, is_joined] : std::exchange(groups_, {})) leave_group(sid);
  review_groups();
  when_groups_left(done);
}

}  // namespace wirebird::broker
