// The membership of a session in shared subscriptions. While a member with QoS 1 gives the group
// a consumer, the members with QoS 0 read from that consumer too.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "dataplane/broker/mqtt/mqtt_session.hh"
#include "protocol/mqtt/topics.hh"

namespace wirebird::broker {

shared_group mqtt_session::group_of(const std::string& sid) const {
  const std::string_view pattern = mqtt::without_share(sid);
  return {store_, sid, std::string(pattern.substr(0, pattern.find(' ')))};
}

std::map<std::string, bool> mqtt_session::groups_in(const mqtt::session_record& record) {
  std::map<std::string, bool> groups;
  for (const auto& [subject, qos] : record.filters)
    if (qos > 0 && !mqtt::queue_of(subject).empty())
      for (const filter_part& part : parts_of({subject, qos})) groups[part.sid] = false;
  return groups;
}

shared_group::member mqtt_session::member_of(const std::string& sid) const {
  return {uses_group_consumer(sid) ? hash_ : std::string(),
          client_->denied_subjects(mqtt::queue_of(sid))};
}

void mqtt_session::decline_shared(const std::string& sid, const internal_message& message) {
  group_of(sid).decline(member_of(sid), message);
}

mqtt::reason_code mqtt_session::add_membership(const filter_part& part) {
  constexpr std::size_t memberships_max = 2048;
  const bool is_new = !memberships_.contains(part.sid);
  if (is_new && memberships_.size() >= memberships_max) return mqtt::reason_code::quota_exceeded;
  const mqtt::reason_code outcome = client_->subscribe(part.subject, part.sid, part.qos);
  if (!is_new || outcome != mqtt::reason_code::success) return outcome;
  const std::string hash = group_of(part.sid).hash();
  group_copies& added = store_.groups.add_member(hash);
  memberships_.emplace(part.sid, membership{hash, &added});
  if (part.qos == 0) {
    ++job_->open_requests;
    added.find_consumer(while_connected([this] { end_filter_request(); }));
  }
  return outcome;
}

void mqtt_session::remove_membership(const std::string& sid) {
  if (!memberships_.contains(sid)) return;
  stop_listening(sid);
  update_announcement(sid);
  store_.groups.remove_member(memberships_.extract(sid).mapped().hash);
}

void mqtt_session::update_announcement(const std::string& sid) {
  const auto found = memberships_.find(sid);
  if (found == memberships_.end()) return;
  membership& own = found->second;
  const bool takes_all = client_ != nullptr && client_->takes_messages() && has_joined_group(sid) &&
                         client_->may_receive_all(sid) && client_->may_use_consumers();
  if (takes_all == (own.announcement != 0)) return;
  if (!takes_all) return store_.stop_listening(std::exchange(own.announcement, 0));
  own.announcement =
      store_.groups.announce_consumer(own.hash, group_of(sid).subject(), mqtt::queue_of(sid));
}

void mqtt_session::review_groups() {
  for (const auto& [sid, each] : memberships_) update_announcement(sid);
}

void mqtt_session::join_group(const std::string& sid) {
  constexpr std::size_t groups_max = 256;
  const auto on_joined = [this, sid](const mqtt::api_response& response) {
    constexpr std::string_view action = "join a shared subscription";
    if (client_ == nullptr || (response.is_outage() && !fail_unless_ended(action, response)))
      return;
    if (response.failed() && !response.is_outage()) client_->report(action, response);
    if (response.failed()) return end_filter_request();
    groups_[sid] = job_->has_joined = true;
    store_.groups.broadcast(group_of(sid).hash(), {group_event::consumer_created});
    update_announcement(sid);
    end_request_after_workers();
  };
  if (groups_.size() >= groups_max && !groups_.contains(sid))
    return on_joined({mqtt::api_error::other, "the session has too many shared subscriptions"});
  groups_.try_emplace(sid, false);
  when_groups_left(while_connected([this, sid, on_joined] {
    group_of(sid).join(member_of(sid), record_.is_clean, before_successor(on_joined));
  }));
}

void mqtt_session::leave_group(const std::string& sid, int attempts) {
  ++open_leaves_;
  const auto on_left = before_successor([this, sid, attempts](const mqtt::api_response& response) {
    mqtt_context& context = store_.context();
    if (!response.is_outage() || attempts <= 1) {
      if (response.is_outage()) context.state.counts.mqtt_storage_errors.add();
      --open_leaves_;
      return;
    }
    context.after(2s, before_successor([this, sid, attempts] {
                    --open_leaves_;
                    leave_group(sid, attempts - 1);
                  }));
  });
  store_.when_free([this, sid, on_left] { group_of(sid).leave(hash_, on_left); });
}

void mqtt_session::when_groups_left(const continuation& next) {
  if (open_leaves_ == 0) return next();
  store_.context().after(5ms, [self = shared_from_this(), next] { self->when_groups_left(next); });
}

void mqtt_session::leave_clean_groups(const continuation& done) {
  // A shutdown calls this twice, and another member would get a returned message twice.
  const std::size_t listeners_before = listeners_.size();
  for (const auto& [sid, each] : memberships_) stop_listening(sid);
  if (listeners_.size() < listeners_before) deliveries.return_shared();
  if (record_.is_clean && sequence_ != 0)
    for (const auto& [sid, is_joined] : std::exchange(groups_, {})) leave_group(sid);
  review_groups();
  when_groups_left(done);
}

void mqtt_session::listen_to_group(const std::string& sid) {
  if (uses_group_consumer(sid)) renew_consumers_later();
  if (listeners_.contains(sid) || !client_->takes_messages()) return;
  const shared_group group = group_of(sid);
  const auto on_message = [this, sid,
                           consumer = group.consumer()](const internal_message& message) {
    // Only a subscription that was granted QoS 0 may be served without acknowledgements.
    const auto granted = record_.filters.find(filter_of(sid));
    const std::uint8_t qos = granted != record_.filters.end() && granted->second == 0 ? 0 : 1;
    if (client_->takes_messages() && client_->is_subscribed(sid) &&
        (qos == 0 || (has_joined_group(sid) && client_->may_use_consumers())))
      return deliveries.on_shared_message(sid, consumer, qos, message);
    stop_listening(sid);
    update_announcement(sid);
    return_to_group(store_, message.reply);
  };
  listeners_[sid] = store_.listen(group.deliver_subject(), on_message, shared_group::queue);
}

}  // namespace wirebird::broker
