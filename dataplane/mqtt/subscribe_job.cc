#include "dataplane/mqtt/mqtt_client.hh"

namespace wirebird::mqtt {

namespace {

constexpr std::size_t filter_batch_max = 64;
/// With more filters than this, SUBACK does not wait for their lookups.
constexpr std::size_t prompt_suback_filters = 16;
constexpr std::uint64_t retained_backlog_bytes_max = 4 * 1024 * 1024;

}  // namespace

std::vector<filter_part> parts_of(const topic_filter& filter) {
  std::vector<filter_part> parts;
  const std::string& whole = filter.subject;
  if (whole.empty()) return parts;
  const std::string subject(without_share(whole));
  if (subject.ends_with(".>"))
    parts.push_back({subject.substr(0, subject.size() - 2),
                     whole.substr(0, whole.size() - 2) + " fwc", filter.qos});
  parts.push_back({subject, whole, filter.qos});
  return parts;
}

void subscribe_job::start(const std::vector<filter_packet>& packets) {
  is_for_login_ = client_->awaits_connack();
  for (const filter_packet& each : packets) {
    requests_.emplace_back(each.id, each.filters.size());
    std::ranges::copy(each.filters, std::back_inserter(filters_));
  }
  // nats-server creates consumers for `$share` as an ordinary level, and so stores may have them.
  for (auto each = record_.consumers.lower_bound("$share.");
       each != record_.consumers.end() && is_shared(each->first);)
    session_.consumers.drop(std::string((each++)->first));
  if (!is_resuming()) retained_catch_up::prepare(session_);
  add_filters();
}

std::vector<filter_part> subscribe_job::consumer_parts_of(const topic_filter& filter) const {
  if (filter.qos == 0) return {};
  std::vector<filter_part> parts = parts_of(filter);
  if (filter.qos == 2 && !record_.is_clean) parts.push_back({{}, pubrel_sid, 2});
  return parts;
}

/// Requests the consumers of a batch of filters at once, and is called again after each batch.
void subscribe_job::add_filters() {
  for (; next_ < filters_.size(); ++next_) {
    topic_filter& filter = filters_[next_];
    const auto is_same = [&](std::size_t other) {
      return filters_[other].subject == filter.subject;
    };
    if (batch_.size() >= filter_batch_max || std::ranges::any_of(batch_, is_same)) break;
    if (filter.qos == 2 && (is_shared(filter.subject) || store_.rules().downgrades_qos2))
      filter.qos = 1;
    if (const reason_code outcome = add_subscriptions(filter); outcome != reason_code::success) {
      refuse(filter, outcome);
      continue;
    }
    // The messages that arrive for a new filter are encoded before it is granted.
    if (is_resuming() || !record_.filters.contains(filter.subject)) set_options(filter);
    if (filter.options.keeps_retain) {
      store_.request_retain_flags();
      begin_request_for_workers()();
    }
    batch_.push_back(next_);
    request_consumers(filter);
    if (open_requests_ == 0) finish_batch();
  }
  if (open_requests_ > 0) return;
  // The record of a clean session serves only to find its consumers and groups.
  if ((has_changed_ && !record_.is_clean) || has_joined_ || session_.consumers.has_changed())
    session_.save();
  client_->wait_for_workers([this] {
    // The subscriptions are in effect. A retained message of this client would arrive twice.
    client_->answers.begin_answer(gate::unretained_messages);
    session_.when_saved([this] { load_retained(); });
  });
}

reason_code subscribe_job::add_subscriptions(const topic_filter& filter) {
  using enum reason_code;
  const bool is_member = is_shared(filter.subject);
  if (without_share(filter.subject).starts_with("$MQTT.")) return not_authorized;
  if (filter.subject.empty() || (is_member && queue_of(filter.subject).empty()))
    return invalid_filter;
  for (const filter_part& part : parts_of(filter)) {
    const bool is_new_member = is_member && session_.groups.member_for(part.sid) == nullptr;
    if (is_new_member && session_.groups.is_full()) return quota_exceeded;
    const reason_code outcome = client_->subscriber.subscribe(part.subject, part.sid, part.qos);
    if (outcome != success) return outcome;
    // SUBACK waits until all workers know the filter of the group.
    if (is_new_member) session_.groups.add_member(part, begin_request_for_workers());
  }
  return success;
}

void subscribe_job::request_consumers(const topic_filter& filter) {
  for (const filter_part& part : parts_of(filter))
    if (part.qos == 0 && record_.consumers.contains(part.sid) &&
        !record_.backlog_ends.contains(part.sid)) {
      has_changed_ = true;
      session_.consumers.keep_backlog(part.sid, !is_resuming(), begin_request());
    }
  for (const filter_part& part : consumer_parts_of(filter)) {
    // Creating a consumer again does no harm, and brings back one that has been lost.
    const auto known = record_.consumers.find(part.sid);
    const bool is_needed = known == record_.consumers.end() || known->second.is_volatile ||
                           (!is_resuming() && part.sid != pubrel_sid);
    if (!is_needed || !requested_.insert(part.sid).second) continue;
    session_.when_free([this, part, done = begin_request()] {
      if (!is_shared(part.sid)) return session_.consumers.create(part, done);
      session_.groups.join(part.sid, [this, done](bool is_joined) {
        has_joined_ = has_joined_ || is_joined;
        is_joined ? store_.after_other_workers(done) : done();
      });
    });
  }
}

continuation subscribe_job::begin_request() {
  ++open_requests_;
  return session_.while_connected([this] {
    if (--open_requests_ > 0) return;
    finish_batch();
    add_filters();
  });
}

continuation subscribe_job::begin_request_for_workers() {
  return session_.while_connected(
      [this, done = begin_request()] { store_.after_other_workers(done); });
}

void subscribe_job::finish_batch() {
  requested_.clear();
  const auto exists = [this](const filter_part& part) {
    return is_shared(part.sid) ? session_.groups.has_joined(part.sid)
                               : record_.consumers.contains(part.sid);
  };
  for (const std::size_t index : std::exchange(batch_, {}))
    if (topic_filter& filter = filters_[index];
        std::ranges::all_of(consumer_parts_of(filter), exists))
      grant(filter);
    else
      refuse(filter, reason_code::unspecified_error);
}

void subscribe_job::set_options(const topic_filter& filter) {
  if (filter.options.is_no_local) session_.has_no_local = true;
  if (session_.options_of(filter.subject) == filter.options) return;
  has_changed_ = true;
  if (filter.options == filter_options())
    record_.options.erase(filter.subject);
  else
    record_.options[filter.subject] = filter.options;
}

void subscribe_job::grant(const topic_filter& filter) {
  set_options(filter);
  const bool wants_retained =
      filter.retained == retain_handling::always ||
      (filter.retained == retain_handling::if_new && !record_.filters.contains(filter.subject));
  for (filter_part& part : parts_of(filter)) {
    client_->subscriber.set_qos(part.sid, part.qos);
    const auto backlog = record_.backlog_ends.find(part.sid);
    if (part.qos > 0)
      record_.backlog_ends.erase(part.sid);
    else if (backlog == record_.backlog_ends.end())
      session_.stop_storing(part.sid);
    else if (is_resuming())
      session_.consumers.watch_backlog(part.sid, backlog->second);
    part.wants_retained = is_resuming() ? session_.deliveries.retained.contains(part.sid)
                                        : wants_retained && !is_shared(filter.subject);
    granted_.push_back(std::move(part));
  }
  const auto known = record_.filters.try_emplace(filter.subject, refused_qos).first;
  if (std::exchange(known->second, filter.qos) != filter.qos) has_changed_ = true;
}

/// A filter that the session had before stays as it was.
void subscribe_job::refuse(topic_filter& filter, reason_code reason) {
  filter.qos = static_cast<std::uint8_t>(reason);
  const auto known = record_.filters.find(filter.subject);
  const bool is_new = known == record_.filters.end();
  if (is_new) record_.options.erase(filter.subject);
  for (const filter_part& part : parts_of(filter)) {
    if (is_new || !client_->port->is_subscribed(filter.subject)) {
      client_->port->unsubscribe(part.sid);
      session_.groups.remove_member(part.sid);
    }
    if (is_new || (known->second == 0 && !record_.backlog_ends.contains(part.sid)))
      session_.stop_storing(part.sid);
  }
}

void subscribe_job::load_retained() {
  // The index of a pattern is also that of its subscription.
  std::ranges::stable_sort(granted_, std::greater(), &filter_part::wants_retained);
  if (granted_.empty() || !granted_.front().wants_retained || !client_->takes_messages())
    return session_.when_saved([this] { finish(); });
  std::vector<std::string> patterns;
  patterns.reserve(granted_.size());
  for (const filter_part& part : granted_) {
    // A repeated filter has a running consumer, whose messages may be newer than those loaded now.
    if (session_.order.has_started(part.sid)) session_.deliveries.hold();
    if (part.wants_retained) patterns.push_back(part.subject);
  }
  const auto send = [this](std::size_t part, const mqtt::message& found, std::uint64_t sequence) {
    return on_retained(part, found, sequence);
  };
  const auto is_congested = [this] {
    // Messages with QoS 2 join the output when the record is written.
    const std::size_t queued = session_.is_writing() ? session_.deliveries.queued_bytes() : 0;
    // A replay stays well below `max_pending`, which it could otherwise exceed before the client
    // has had a chance to read.
    return client_->takes_messages() &&
           client_->port->output_bytes() + queued + early_bytes_ >
               std::min(worker_.rules.max_pending / 4, retained_backlog_bytes_max);
  };
  const auto on_loaded = [this](const api_response& outcome) { on_retained_loaded(outcome); };
  const auto on_started = [this](std::uint64_t last) {
    for (const filter_part& part : granted_) {
      if (!part.wants_retained || is_resuming()) continue;
      retained_ledger& owed = session_.deliveries.retained;
      part.qos > 0 && !record_.is_clean ? owed.begin(part.sid, last) : owed.erase(part.sid);
    }
    // Otherwise SUBACK waits for the first match, so that the client's next message is not found.
    if (granted_.size() > prompt_suback_filters) acknowledge();
  };
  has_recorded_lookup_ = is_resuming();
  store_.retained.visit(
      {std::move(patterns), session_.while_connected(send), session_.while_connected(on_loaded),
       session_.while_connected(is_congested), session_.while_connected(on_started)});
}

bool subscribe_job::on_retained(std::size_t part, const mqtt::message& found,
                                std::uint64_t sequence) {
  const retained_ledger& owed = session_.deliveries.retained;
  const std::string& sid = granted_[part].sid;
  if (is_resuming() && (found.flags.qos == 0 || !owed.is_due(sid, sequence))) return true;
  // After a crash, only the record shows that the client may lack retained messages.
  const bool records =
      found.flags.qos > 0 && owed.contains(sid) && !std::exchange(has_recorded_lookup_, true);
  if (records) session_.save([this] { send_early_matches(); });
  if (records || !early_matches_.empty()) {
    early_matches_.push_back({part, found, sequence});
    early_bytes_ += sizeof(early_match) + found.subject.size() + found.payload.size();
    if (early_bytes_ > retained_backlog_bytes_max || !worker_.has_spare_heap())
      send_early_matches();
  } else {
    send_retained(part, found, sequence);
  }
  return client_ != nullptr && client_->takes_messages();
}

void subscribe_job::send_early_matches() {
  early_bytes_ = 0;
  for (const early_match& each : std::exchange(early_matches_, {}))
    if (client_ != nullptr) send_retained(each.part, each.message, each.sequence);
}

void subscribe_job::send_retained(std::size_t part, const mqtt::message& found,
                                  std::uint64_t sequence) {
  acknowledge();
  if (client_ == nullptr || !client_->takes_messages()) return;
  if (session_.catch_up != nullptr) session_.catch_up->on_loaded(sequence);
  session_.deliveries.send_retained(granted_[part].sid, granted_[part].qos, found, sequence);
}

void subscribe_job::on_retained_loaded(const api_response& outcome) {
  // The device would not subscribe again, so it has to connect again.
  if (is_resuming() && !session_.goes_on_after("load retained messages", outcome)) return;
  if (!is_resuming() && outcome.failed()) client_->report("load retained messages", outcome);
  for (const filter_part& part : granted_)
    if (part.wants_retained && session_.catch_up != nullptr && !is_resuming())
      session_.catch_up->add(part.sid,
                             {part.subject, part.qos, outcome.sequence, outcome.failed()});
  session_.when_saved([this, is_complete = !outcome.is_outage()] {
    for (const filter_part& part : granted_)
      if (part.wants_retained && is_complete && client_->takes_messages())
        session_.deliveries.finish_lookup(part.sid, has_recorded_lookup_);
    session_.when_saved([this] { finish(); });
  });
}

void subscribe_job::acknowledge() {
  if (std::exchange(is_acknowledged_, true)) return;
  client_->reader.set_gate(gate::open);
  if (is_resuming()) {
    if (!is_for_login_) return;
    client_->resume_reading();
    if (client_ != nullptr) client_->accept(true);
    return session_.deliveries.resume();
  }
  std::string answers;
  std::span<const topic_filter> rest = filters_;
  for (const auto& [id, count] : requests_) {
    const auto own = rest.first(count);
    answers.append(
        client_->subscriber.filter_answer(packet_type::suback, {id, {own.begin(), own.end()}}));
    rest = rest.subspan(count);
  }
  client_->send(answers);
}

void subscribe_job::finish() {
  acknowledge();
  if (client_ == nullptr) return;
  session_.consumers.listen(pubrel_sid);
  for (const filter_part& part : granted_)
    if (!is_shared(part.sid)) session_.consumers.listen(part.sid, is_resuming());
  // The jobs of groups and the live messages follow what an earlier connection has left open.
  const auto end = [this, &session = session_] {
    for (const filter_part& part : granted_)
      if (is_shared(part.sid) && client_ != nullptr) session.consumers.listen(part.sid);
    session.job.reset();
    session.deliveries.release();
    if (session.client() != nullptr) session.client()->answers.end_answer();
  };
  const auto has_started = [this](const auto& part) {
    return session_.order.has_started(part.sid);
  };
  if (is_resuming() && std::ranges::any_of(granted_, has_started))
    return session_.order.recover(end);
  end();
}

}  // namespace wirebird::mqtt
