#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

std::map<std::string, bool> groups_in(const session_record& record) {
  std::map<std::string, bool> groups;
  for (const auto& [subject, qos] : record.filters)
    if (qos > 0 && !queue_of(subject).empty())
      for (const filter_part& part : parts_of({subject, qos})) groups[part.sid] = false;
  return groups;
}

void session_groups::add_member(const filter_part& part, const continuation& next) {
  const auto& member = members_[part.sid] = std::make_shared<group_member>(session_, part.sid);
  copy_matcher& copies = store_.groups.add_member(member->group, session_);
  part.qos == 0 ? copies.find_consumer(next) : next();
}

void session_groups::remove_member(const std::string& sid) {
  const auto member = members_.extract(sid);
  if (!member) return;
  member.mapped()->stop();
  store_.groups.remove_member(member.mapped()->group.hash(), session_);
}

bool session_groups::has_open_jobs() const {
  return std::ranges::any_of(members_, [this](const auto& each) {
    return session_.deliveries.ledger.count_of(each.second->group.consumer()) > 0;
  });
}

void session_groups::join(const std::string& sid, const std::function<void(bool)>& done) {
  constexpr std::size_t groups_max = 256;
  const auto member = members_.at(sid);
  const auto on_joined = [this, sid, member, done](const api_response& response) {
    if (!session_.goes_on_after("join a shared subscription", response)) return;
    if (response.failed()) return done(false);
    stored_[sid] = true;
    store_.groups.broadcast(member->group.hash(), {copy_event::consumer_created});
    member->update_announcement();
    done(true);
  };
  if (stored_.size() >= groups_max && !stored_.contains(sid))
    return on_joined({api_error::other, "the session has too many shared subscriptions"});
  stored_.try_emplace(sid, false);
  when_left(session_.while_connected([this, member, on_joined] {
    member->group.join(member->description(), record_.is_clean,
                       session_.before_successor(on_joined));
  }));
}

void session_groups::renew_consumers() {
  for (const auto& [sid, is_joined] : stored_)
    if (is_joined) shared_group(store_, sid).ensure_consumer(record_.is_clean, ignore_response);
}

void session_groups::stop_storing(const std::string& sid) {
  if (stored_.erase(sid) > 0) leave(sid);
  if (group_member* const member = member_for(sid)) member->update_announcement();
}

void session_groups::leave(const std::string& sid) {
  ++open_leaves_;
  const auto attempt = [this, sid](const response_handler& next) {
    shared_group(store_, sid).leave(session_.hash, next);
  };
  store_.repeat_in_outage(5, attempt, session_.before_successor([this](const api_response& left) {
    if (left.is_outage()) worker_.counts.mqtt_storage_errors.add();
    --open_leaves_;
  }));
}

void session_groups::leave_unrecorded() {
  const auto kept = record_.is_clean ? decltype(stored_)() : groups_in(record_);
  for (const auto& [sid, is_joined] : std::exchange(stored_, {}))
    if (!kept.contains(sid)) leave(sid);
}

void session_groups::when_left(const continuation& next) {
  if (open_leaves_ == 0) return next();
  worker_.after(5ms, [self = session_.shared_from_this(), next] { self->groups.when_left(next); });
}

void session_groups::prepare_shutdown(const continuation& done) {
  stop_deliveries();
  session_.deliveries.return_shared();
  if (record_.is_clean && session_.is_owner()) leave_unrecorded();
  update_announcements();
  when_left(done);
}

}  // namespace wirebird::mqtt
