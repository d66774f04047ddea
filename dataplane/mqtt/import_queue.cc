#include "dataplane/mqtt/import_queue.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/mqtt/mqtt_service.hh"

namespace wirebird::mqtt {

namespace {

constexpr duration progress_check_interval = 100ms;
/// Publishers wait only for so many checks for a stream that may not exist.
constexpr unsigned unknown_stream_checks = 3;
/// A shutdown has only seconds, and other work follows the writes.
constexpr unsigned shutdown_checks = 10;
/// The first write may be lost with the old leader, and the second may await its commit. A stream
/// answers the third at once, because it knows the ID.
constexpr unsigned ignored_attempts_max = 3;
/// If no rule is known, silence is far more likely to come from a busy cluster than from the rules
/// of another server. The writes are then repeated at every fourth check, so these take 5 s.
constexpr unsigned ignored_attempts_without_rules_max = 12;
/// A batch leaves half of the store's open requests to the account's own clients.
constexpr std::size_t import_batch_max = 512;
constexpr std::size_t queued_import_bytes_max = 8 * 1024 * 1024;
constexpr std::size_t blocked_subjects_max = 256;

/// All servers with a replica are down, so no election will help.
constexpr api_error stream_offline{10118};

/// The followers of a stream without a leader answer STREAM.INFO too.
bool names_leader(const api_response& info) {
  raw_members cluster = split_object(split_object(info.json)["cluster"]);
  return !info.failed() && (cluster.contains("leader") || !cluster.contains("replicas"));
}

std::string leader_in(const api_response& info) {
  raw_members cluster = split_object(split_object(info.json)["cluster"]);
  return std::string(cluster["leader"]).append(cluster["leader_since"]);
}

bool fails_publisher(const import_queue::entry& of, const api_response& failure) noexcept {
  return of.is_required && failure.error != api_error::stream_not_found &&
         failure.error != api_error::no_responders;
}

}  // namespace

/// A stream subscribes to its subjects only while it has a leader.
bool import_queue::may_have_stream(const worker_services& worker,
                                   const broker::account_port& account, std::string_view subject) {
  return account.has_subscribers(subject) ||
         (worker.has_links() && account.definition() != nullptr &&
          account.definition()->has_jetstream);
}

bool import_queue::accepts(const std::string& subject) {
  using enum stream_state;
  worker_services& worker = store_.worker;
  if (state_ == missing || state_ == unknown) {
    const bool has_subscribers = store_.account.has_subscribers(subject);
    if (has_subscribers && !has_other_subscriber_) state_ = unknown;
    const bool is_possible =
        state_ == unknown && (has_had_login_ || may_have_stream(worker, store_.account, subject));
    if ((has_subscribers || is_possible) && worker.now >= next_lookup_at_) {
      next_lookup_at_ = worker.now + 1s;
      if (state_ == missing || !has_subscribers) check_stream();
    }
    return is_possible;
  }
  const auto blocked = blocked_until_.find(subject);
  if (state_ == present && (blocked == blocked_until_.end() || worker.now >= blocked->second) &&
      !(is_busy() && worker.is_heap_full()))
    return true;
  report(worker.counts.mqtt_imports_abandoned, "they do not reach its stream");
  return false;
}

void import_queue::on_login() noexcept {
  has_had_login_ = true;
  // Without an API, only a write can show that the stream is back.
  if (state_ == stream_state::missing || (state_ == stream_state::unreachable && !quota_.has_api()))
    state_ = stream_state::unknown;
}

void import_queue::on_reload() noexcept {
  quota_.expire();
  blocked_until_.clear();
}

bool import_queue::is_busy() const noexcept {
  return bytes_ >= queued_import_bytes_max;
}

void import_queue::add(entry added) {
  // A subscription such as `>` is no sign of a stream.
  if (state_ == stream_state::unknown && store_.account.has_subscribers(added.copy.subject) &&
      (has_had_login_ || !store_.account.has_subscribers("$MQTT.none")))
    state_ = stream_state::present;
  if (state_ == stream_state::unknown && idle_checks_ >= unknown_stream_checks)
    release_publisher(added);
  if (bytes_ == 0) ++store_.worker.shutdown_holds;
  bytes_ += added.copy.bytes();
  waiting_.push_back(std::move(added));
  watch_progress();
  if (!batch_.empty() || std::exchange(is_starting_, true)) return;
  store_.worker.soon([this] {
    is_starting_ = false;
    start_batch();
  });
}

void import_queue::start_batch() {
  using enum import_quota::decision;
  if (!batch_.empty()) return;
  while (!waiting_.empty() && batch_.size() < import_batch_max) {
    entry& next = waiting_.front();
    const auto decision = next.ignores_quota ? store : quota_.take(next.copy, batch_.empty());
    if (decision == wait) break;
    if (decision == store) {
      batch_.splice(batch_.end(), waiting_, waiting_.begin());
      // A leader that appears in the middle of a batch would get its later messages first.
      if (batch_.size() == 1 && !store_.account.has_subscribers(next.copy.subject)) break;
      continue;
    }
    report(store_.worker.counts.mqtt_imports_unstored,
           "they may fill only three quarters of its JetStream file storage");
    finish(next, {api_error::store_failed});
    waiting_.pop_front();
  }
  if (batch_.empty()) return;
  ignored_attempts_ = 0;
  commit_pause_ = 1ms;
  send_batch();
  // A link is known to drop copies, so waiting for their silence would delay the publishers.
  if (!blocked_until_.empty()) check_stream();
}

void import_queue::send_batch() {
  ++attempt_;
  is_committing_ = false;
  open_writes_ = batch_.size();
  for (auto each = batch_.begin(); each != batch_.end(); ++each) {
    if (each->request != 0 && !each->has_id) continue;
    store_.cancel(each->request);
    store_.append(each->copy.view(),
                  [this, each](const api_response& response) { on_response(each, response); });
    each->request = store_.last_request();
  }
}

void import_queue::on_response(std::list<entry>::iterator written, const api_response& response) {
  written->request = 0;
  if (response.error == duplicate_in_flight || response.error == api_error::unavailable) {
    is_committing_ = true;
    ignored_attempts_ = 0;
  } else if (!response.is_outage() || (response.error == api_error::timeout && !written->has_id)) {
    if (!response.failed()) state_ = stream_state::present;
    response.failed() ? abandon(*written, response) : finish(*written, response);
    batch_.erase(written);
  }
  if (--open_writes_ > 0) return;
  if (batch_.empty()) {
    ++attempt_;
    start_batch();
  } else if (is_committing_) {
    commit_pause_ = std::min<duration>(2 * commit_pause_, 1s);
    store_.worker.after(commit_pause_, [this, attempt = attempt_] {
      if (attempt == attempt_) send_batch();
    });
  } else if (ignored_attempts_ == 0) {
    check_stream();
  }
}

/// Counts its checks instead of reading the time, so that a stall of this worker is no outage.
void import_queue::watch_progress() {
  if (bytes_ == 0 || std::exchange(is_watching_, true)) return;
  store_.worker.after(progress_check_interval, [this] {
    is_watching_ = false;
    start_batch();
    if (bytes_ == 0) return;
    const bool is_unknown = state_ == stream_state::unknown;
    if (++idle_checks_ * progress_check_interval >
        std::max(election_time_max, store_.rules().api_timeout))
      give_up(stream_state::unreachable,
              {api_error::timeout, "its stream has no leader, or does not respond"});
    if (store_.service.is_stopping && idle_checks_ >= shutdown_checks) fail_for_shutdown();
    // The first check may directly follow a write.
    if (idle_checks_ % 4 == 2) check_stream();
    if (is_unknown && idle_checks_ == unknown_stream_checks)
      for (auto* const list : {&batch_, &waiting_})
        for (entry& each : *list) release_publisher(each);
    watch_progress();
  });
}

/// A publisher without an acknowledgement sends its message again, to another server.
void import_queue::fail_for_shutdown() {
  const api_response cause{api_error::timeout, "the server stops during an outage of the stream"};
  batch_.splice(batch_.end(), waiting_);
  for (entry& each : batch_) std::exchange(each.done, ignore_response)(cause);
  give_up(state_, cause);
}

void import_queue::release_publisher(entry& of) {
  if (!of.is_required)
    store_.worker.soon([done = std::exchange(of.done, ignore_response)] { done({}); });
}

/// The barrier follows the open writes, so a slow line or a backlog causes no repetition.
void import_queue::check_stream() {
  const auto on_barrier = [this, attempt = attempt_](const api_response& barrier) {
    if (attempt == attempt_ && (!barrier.is_outage() || barrier.error == api_error::no_responders))
      on_leader(!barrier.is_outage());
  };
  const auto on_info = [this, on_barrier, attempt = attempt_](const api_response& info) {
    if (attempt != attempt_) return;
    if (names_leader(info)) {
      // Writes may have been lost with the former leader.
      const std::string former = std::exchange(leader_, leader_in(info));
      if (former != leader_) ignored_attempts_ = 0;
      return store_.await_writes(message_stream, on_barrier);
    }
    if (info.error == stream_offline) return give_up(stream_state::unreachable, info);
    const bool has_no_api = info.error == api_error::no_responders && !quota_.has_api();
    if (has_no_api && state_ == stream_state::present) return give_up(stream_state::missing, info);
    if (has_no_api || (info.failed() && !info.is_outage()))
      give_up(stream_state::missing, {api_error::stream_not_found});
  };
  store_.call("STREAM.INFO", message_stream, {}, on_info);
}

bool import_queue::may_be_blocked() const {
  const broker::options& rules = store_.worker.rules;
  // A JetStream domain does not extend over a leaf connection.
  if (!blocked_until_.empty() || (rules.leaf != nullptr && !store_.is_local())) return true;
  return std::ranges::any_of(batch_, [&rules](const entry& each) {
    return !accounts::permits_imported(rules.route.exports, nullptr, each.copy.subject) ||
           !accounts::permits_imported(rules.route.imports, nullptr, each.copy.subject);
  });
}

void import_queue::on_leader(bool is_reachable) {
  if (is_reachable) state_ = stream_state::present;
  if (batch_.empty()) return;
  const auto awaits_timeout = [](const entry& each) { return each.request != 0 && !each.has_id; };
  if (is_committing_ || std::ranges::any_of(batch_, awaits_timeout)) return send_batch();
  const bool has_rules = may_be_blocked();
  // Without rules, a leader that cannot be reached is an outage, which watch_progress() bounds.
  ignored_attempts_ = is_reachable || has_rules ? ignored_attempts_ + 1 : 1;
  if (ignored_attempts_ < (has_rules ? ignored_attempts_max : ignored_attempts_without_rules_max)) {
    send_batch();
    if (is_reachable && has_rules) check_stream();
    return;
  }
  const api_response cause{api_error::no_responders, "a link keeps them from its stream"};
  if (!is_reachable) return give_up(stream_state::unreachable, cause);
  ++attempt_;
  for (entry& each : std::exchange(batch_, {})) {
    if (blocked_until_.size() == blocked_subjects_max) blocked_until_.clear();
    blocked_until_[each.copy.subject] = store_.worker.now + 10s;
    abandon(each, cause);
  }
  start_batch();
}

void import_queue::give_up(stream_state next, const api_response& cause) {
  ++attempt_;
  state_ = next;
  batch_.splice(batch_.end(), waiting_);
  if (!batch_.empty())
    has_other_subscriber_ = store_.account.has_subscribers(batch_.front().copy.subject);
  for (entry& each : std::exchange(batch_, {}))
    cause.error == api_error::stream_not_found ? finish(each, cause) : abandon(each, cause);
  await_recovery();
}

void import_queue::await_recovery() {
  if (state_ != stream_state::unreachable || std::exchange(awaits_recovery_, true)) return;
  store_.worker.after(1s, [this] {
    awaits_recovery_ = false;
    if (state_ == stream_state::unreachable) check_stream();
    await_recovery();
  });
}

void import_queue::abandon(entry& failed, const api_response& cause) {
  if (!fails_publisher(failed, cause))
    report(store_.worker.counts.mqtt_imports_abandoned, cause.description);
  finish(failed, cause);
}

void import_queue::finish(entry& ended, const api_response& response) {
  store_.cancel(ended.request);
  idle_checks_ = 0;
  bytes_ -= ended.copy.bytes();
  if (bytes_ == 0) --store_.worker.shutdown_holds;
  if (!is_busy())
    for (continuation& each : std::exchange(publishers_, {})) store_.worker.soon(std::move(each));
  if (!response.failed() || fails_publisher(ended, response)) return ended.done(response);
  const std::string_view subject = ended.copy.subject;
  const internal_message live{subject.substr(message_stream.prefix.size()), ended.copy.payload,
                              ended.live_headers};
  store_.post({"unstored", live_envelope, "all"},
              {live.subject, live.payload, live.headers, store_.cluster_tag()});
  store_.groups.relay_unstored(live);
  ended.done({});
}

void import_queue::report(counter& kind, std::string_view cause) {
  worker_services& worker = store_.worker;
  kind.add();
  worker.counts.mqtt_storage_errors.add();
  if (worker.now < next_log_at_[&kind]) return;
  next_log_at_[&kind] = worker.now + 60s;
  worker.log("Account " + worker.quote(store_.account.name()) +
             " gets imported MQTT messages with QoS 0, and its absent devices miss them: " +
             worker.quote(cause));
}

}  // namespace wirebird::mqtt
