// The filters of a session. A SUBSCRIBE adds the subscriptions, creates their consumers, stores the
// record, waits for the other workers and sends the retained messages. New messages follow those.
#include "dataplane/broker/mqtt/mqtt_client.hh"
#include "protocol/mqtt/topics.hh"
#include "protocol/subject.hh"

namespace wirebird::broker {

namespace {

constexpr std::size_t filter_batch_max = 64;
/// With more filters than this, SUBACK does not wait for their lookups.
constexpr std::size_t prompt_suback_filters = 16;
constexpr std::uint64_t retained_backlog_bytes_max = 4 * 1024 * 1024;

}  // namespace

std::vector<mqtt_session::filter_part> mqtt_session::parts_of(const mqtt::topic_filter& filter) {
  std::vector<filter_part> parts;
  const std::string& whole = filter.subject;
  if (whole.empty()) return parts;
  const std::string subject(mqtt::without_share(whole));
  if (subject.ends_with(".>"))
    parts.push_back({subject.substr(0, subject.size() - 2),
                     whole.substr(0, whole.size() - 2) + " fwc", filter.qos});
  parts.push_back({subject, whole, filter.qos});
  return parts;
}

std::string mqtt_session::filter_of(std::string_view sid) {
  return std::string(sid.substr(0, sid.find(' '))).append(sid.ends_with(" fwc") ? ".>" : "");
}

std::uint8_t mqtt_session::granted_qos(const std::string& sid) const {
  const auto found =
      sid.ends_with(" fwc") ? record_.filters.find(filter_of(sid)) : record_.filters.find(sid);
  return found == record_.filters.end() ? mqtt::refused_qos : found->second;
}

mqtt::filter_options mqtt_session::options_of(std::string_view sid) const {
  if (record_.options.empty()) return {};
  const auto found = record_.options.find(filter_of(sid));
  return found == record_.options.end() ? mqtt::filter_options() : found->second;
}

void mqtt_session::set_options(const mqtt::topic_filter& filter) {
  if (filter.options.is_no_local) has_no_local_ = true;
  if (options_of(filter.subject) == filter.options) return;
  job_->has_changed = true;
  if (filter.options == mqtt::filter_options())
    record_.options.erase(filter.subject);
  else
    record_.options[filter.subject] = filter.options;
}

std::vector<std::string> mqtt_session::sids_for(std::string_view subject) const {
  std::vector<std::string> sids;
  for (const auto& [filter, qos] : record_.filters) {
    const std::string_view parent = std::string_view(filter).substr(0, filter.size() - 2);
    if (!mqtt::is_shared(filter) &&
        (protocol::matches(filter, subject) ||
         (filter.ends_with(".>") && protocol::matches(parent, subject))) &&
        client_->may_receive(filter, subject))
      sids.push_back(filter);
  }
  return sids;
}

void mqtt_session::subscribe(const std::vector<mqtt::filter_packet>& packets) {
  job_ = std::make_unique<filter_job>(filter_job{{packets.front().id}});
  for (const mqtt::filter_packet& each : packets) {
    job_->requests.emplace_back(each.id, each.filters.size());
    std::ranges::copy(each.filters, std::back_inserter(job_->packet.filters));
  }
  // nats-server and older releases create consumers for `$share` as an ordinary level.
  for (auto each = record_.consumers.lower_bound("$share.");
       each != record_.consumers.end() && mqtt::is_shared(each->first);)
    drop_consumer(std::string((each++)->first));
  if (job_->packet.id != 0) retained_catch_up::prepare(*this);
  add_filters();
}

std::vector<mqtt_session::filter_part> mqtt_session::consumer_parts_of(
    const mqtt::topic_filter& filter) const {
  if (filter.qos == 0) return {};
  std::vector<filter_part> parts = parts_of(filter);
  if (filter.qos == 2 && !record_.is_clean) parts.push_back({{}, mqtt::pubrel_sid, 2});
  return parts;
}

/// Requests the consumers of a batch of filters at once, and is called again after each batch.
void mqtt_session::add_filters() {
  std::vector<mqtt::topic_filter>& filters = job_->packet.filters;
  for (; job_->next < filters.size(); ++job_->next) {
    mqtt::topic_filter& filter = filters[job_->next];
    const auto is_same = [&](std::size_t other) {
      return filters[other].subject == filter.subject;
    };
    if (job_->batch.size() >= filter_batch_max || std::ranges::any_of(job_->batch, is_same)) break;
    const bool is_shared = mqtt::is_shared(filter.subject);
    if (filter.qos == 2 && (is_shared || store_.context().rules().downgrades_qos2)) filter.qos = 1;
    using enum mqtt::reason_code;
    const std::vector<filter_part> parts = parts_of(filter);
    mqtt::reason_code outcome =
        parts.empty() || (is_shared && mqtt::queue_of(filter.subject).empty()) ? invalid_filter
                                                                               : success;
    if (mqtt::without_share(filter.subject).starts_with("$MQTT.")) outcome = not_authorized;
    for (const filter_part& part : parts)
      if (outcome == success)
        outcome =
            is_shared ? add_membership(part) : client_->subscribe(part.subject, part.sid, part.qos);
    if (outcome != success) {
      refuse_filter(filter, outcome);
      continue;
    }
    // The messages that arrive for a new filter are encoded before it is granted.
    if (job_->packet.id == 0 || !record_.filters.contains(filter.subject)) set_options(filter);
    if (filter.options.keeps_retain) {
      store_.request_retain_flags();
      ++job_->open_requests;
      end_filter_request_after_workers();
    }
    job_->batch.push_back(job_->next);
    for (const filter_part& part : parts)
      if (part.qos == 0 && record_.consumers.contains(part.sid) &&
          !record_.backlog_ends.contains(part.sid))
        keep_backlog(part.sid);
    for (const filter_part& part : consumer_parts_of(filter)) {
      if (!needs_consumer(part) || !job_->requested.insert(part.sid).second) continue;
      ++job_->open_requests;
      store_.when_free(while_connected(
          [this, part, is_shared] { is_shared ? join_group(part.sid) : create_consumer(part); }));
    }
    if (job_->open_requests == 0) finish_batch();
  }
  if (job_->open_requests > 0) return;
  // The record of a clean session serves only to find its consumers and groups.
  if ((job_->has_changed && !record_.is_clean) || job_->has_joined || !unsaved_.empty() ||
      !obsolete_.empty())
    save([] {});
  client_->wait_for_workers([this] {
    // The subscriptions are in effect. A retained message of this client would arrive twice.
    client_->begin_answer(mqtt_client::gate::unretained_messages);
    when_saved([this] { load_retained(); });
  });
}

void mqtt_session::end_filter_request_after_workers() {
  store_.after_other_workers(while_connected([this] { end_filter_request(); }));
}

void mqtt_session::end_filter_request() {
  if (--job_->open_requests > 0) return;
  finish_batch();
  add_filters();
}

void mqtt_session::finish_batch() {
  job_->requested.clear();
  const auto exists = [this](const filter_part& part) {
    if (mqtt::is_shared(part.sid)) return has_joined_group(part.sid);
    return record_.consumers.contains(part.sid);
  };
  for (const std::size_t index : std::exchange(job_->batch, {})) {
    mqtt::topic_filter& filter = job_->packet.filters[index];
    if (std::ranges::all_of(consumer_parts_of(filter), exists))
      grant_filter(filter);
    else
      refuse_filter(filter, mqtt::reason_code::unspecified_error);
  }
}

void mqtt_session::grant_filter(const mqtt::topic_filter& filter) {
  set_options(filter);
  const bool is_shared = mqtt::is_shared(filter.subject);
  const bool wants_retained = filter.retained == mqtt::retain_handling::always ||
                              (filter.retained == mqtt::retain_handling::if_new &&
                               !record_.filters.contains(filter.subject));
  for (filter_part& part : parts_of(filter)) {
    client_->set_qos(part.sid, part.qos);
    const auto backlog = record_.backlog_ends.find(part.sid);
    if (part.qos > 0)
      record_.backlog_ends.erase(part.sid);
    else if (backlog == record_.backlog_ends.end())
      stop_storing(part.sid);
    else if (job_->packet.id == 0)
      watch_backlog(part.sid, backlog->second);
    part.wants_retained = wants_retained && !is_shared;
    job_->granted.push_back(std::move(part));
  }
  const auto known = record_.filters.try_emplace(filter.subject, mqtt::refused_qos).first;
  if (std::exchange(known->second, filter.qos) != filter.qos) job_->has_changed = true;
}

/// A filter that the session had before stays as it was.
void mqtt_session::refuse_filter(mqtt::topic_filter& filter, mqtt::reason_code reason) {
  filter.qos = static_cast<std::uint8_t>(reason);
  const auto known = record_.filters.find(filter.subject);
  const bool is_new = known == record_.filters.end();
  if (is_new) record_.options.erase(filter.subject);
  for (const filter_part& part : parts_of(filter)) {
    if (is_new || !client_->is_subscribed(filter.subject)) {
      client_->unsubscribe(part.sid);
      remove_membership(part.sid);
    }
    if (is_new || (known->second == 0 && !record_.backlog_ends.contains(part.sid)))
      stop_storing(part.sid);
  }
}

void mqtt_session::stop_storing(const std::string& sid) {
  if (!mqtt::is_shared(sid)) return drop_consumer(sid);
  if (groups_.erase(sid) > 0) leave_group(sid);
  if (memberships_.contains(sid)) memberships_.at(sid)->update_announcement();
}

void mqtt_session::drop_consumer(const std::string& sid) {
  if (const auto listener = listeners_.extract(sid)) store_.stop_listening(listener.mapped());
  copies_.erase(sid);
  record_.backlog_ends.erase(sid);
  const auto consumer = record_.consumers.extract(sid);
  if (!consumer) return;
  deliveries.free_window(consumer.mapped().name);
  deliveries.ledger.forget(consumer.mapped().name);
  obsolete_.push_back(consumer.mapped().name);
}

void mqtt_session::load_retained() {
  // The index of a pattern is also that of its subscription.
  std::ranges::stable_sort(job_->granted, std::greater(), &filter_part::wants_retained);
  if (job_->packet.id == 0 || job_->granted.empty() || !job_->granted.front().wants_retained ||
      !client_->takes_messages())
    return when_saved([this] { finish_filters(); });
  // A repeated filter has a running consumer, whose messages may be newer than those loaded now.
  for (const filter_part& part : job_->granted)
    if (listeners_.contains(part.sid)) deliveries.hold();
  std::vector<std::string> patterns;
  patterns.reserve(job_->granted.size());
  for (const filter_part& part : job_->granted)
    if (part.wants_retained) patterns.push_back(part.subject);
  const auto send = [this](std::size_t part, const mqtt::message& found, std::uint64_t sequence) {
    if (client_ != nullptr) acknowledge_filters();
    if (client_ == nullptr || !client_->takes_messages()) return false;
    const filter_part& to = job_->granted[part];
    if (catch_up != nullptr) catch_up->on_loaded(sequence);
    deliveries.send_retained(to.sid, to.qos, found);
    return true;
  };
  const auto is_congested = [this] {
    if (client_ == nullptr || !client_->takes_messages()) return false;
    // Messages with QoS 2 join the output when the record is written.
    return client_->output_bytes() + (is_writing_ ? deliveries.queued_bytes() : 0) >
           std::min(store_.context().state.rules.max_pending / 4, retained_backlog_bytes_max);
  };
  const auto on_loaded = [this](const mqtt::api_response& outcome) {
    if (outcome.failed()) client_->report("load retained messages", outcome);
    if (catch_up != nullptr)
      for (const filter_part& part : job_->granted)
        if (part.wants_retained)
          catch_up->add(part.sid, {part.subject, part.qos, outcome.sequence});
    when_saved([this] { finish_filters(); });
  };
  // Otherwise SUBACK waits for the first match, so that the client's next message is not found.
  const auto on_started = [this] {
    if (client_ != nullptr && job_->granted.size() > prompt_suback_filters) acknowledge_filters();
  };
  store_.retained.visit(
      {std::move(patterns), send, while_connected(on_loaded), is_congested, on_started});
}

void mqtt_session::acknowledge_filters() {
  if (std::exchange(job_->is_acknowledged, true)) return;
  client_->set_gate(mqtt_client::gate::open);
  if (job_->packet.id == 0) {
    client_->resume_reading();
    client_->accept(true);
    return deliveries.resume();
  }
  std::string answers;
  std::span<const mqtt::topic_filter> rest = job_->packet.filters;
  for (const auto& [id, count] : job_->requests) {
    const auto own = rest.first(count);
    answers.append(
        client_->filter_answer(mqtt::packet_type::suback, {id, {own.begin(), own.end()}}));
    rest = rest.subspan(count);
  }
  client_->send(answers);
}

void mqtt_session::finish_filters() {
  acknowledge_filters();
  if (client_ == nullptr) return;
  const auto listen_to_all = [this] {
    listen({{}, mqtt::pubrel_sid, 2});
    for (const filter_part& part : job_->granted) listen(part);
  };
  const auto finish = [this] {
    job_.reset();
    deliveries.release();
    if (client_ != nullptr) client_->end_answer();
  };
  std::vector<std::string> resumed;
  if (job_->packet.id == 0 && client_->takes_messages())
    for (const filter_part& part : job_->granted)
      if (const auto found = record_.consumers.find(part.sid); found != record_.consumers.end())
        resumed.push_back(found->second.name);
  if (!resumed.empty()) return deliveries.recover(resumed, listen_to_all, finish);
  listen_to_all();
  finish();
}

void mqtt_session::listen(const filter_part& part) {
  if (uses_group_consumer(part.sid)) renew_consumers_later();
  if (memberships_.contains(part.sid) && client_->takes_messages())
    return memberships_.at(part.sid)->start();
  const auto consumer = record_.consumers.find(part.sid);
  if (consumer == record_.consumers.end() || listeners_.contains(part.sid) ||
      !client_->takes_messages())
    return;
  if (consumer->second.is_volatile) renew_consumers_later();
  // drop_consumer() ends the listener before this entry.
  const auto on_message = [this, entry = &*consumer](const internal_message& message) {
    if (!client_->takes_messages()) return stop_deliveries();
    const std::string& sid = entry->first;
    if (sid == mqtt::pubrel_sid) return deliveries.on_stored_pubrel(message);
    std::uint8_t qos = granted_qos(sid);
    if (qos == mqtt::refused_qos) return;
    // The client has got the live copies of the messages behind the backlog.
    if (const auto end = record_.backlog_ends.find(sid); end != record_.backlog_ends.end())
      if (const auto info = mqtt::read_ack_subject(message.reply))
        qos = info->sequence <= end->second ? 1 : 0;
    deliveries.on_message(sid, entry->second.name, qos, message, store_.context().now);
  };
  count_copy(part.sid, copy_event::consumer_created);
  listeners_[part.sid] = store_.listen(consumer->second.deliver_subject, on_message);
}

void mqtt_session::unsubscribe(const std::vector<mqtt::filter_packet>& packets) {
  bool has_changed = false;
  std::string answers;
  for (mqtt::filter_packet packet : packets) {
    for (mqtt::topic_filter& filter : packet.filters) {
      record_.options.erase(filter.subject);
      if (record_.filters.erase(filter.subject) > 0)
        has_changed = true;
      else
        filter.qos = static_cast<std::uint8_t>(mqtt::reason_code::no_subscription_existed);
      for (const filter_part& part : parts_of(filter)) {
        client_->unsubscribe(part.sid);
        remove_membership(part.sid);
        stop_storing(part.sid);
        if (catch_up != nullptr) catch_up->remove(part.sid);
      }
    }
    answers.append(client_->filter_answer(mqtt::packet_type::unsuback, packet));
  }
  client_->begin_answer(mqtt_client::gate::open);
  const auto acknowledge = [this, answers] {
    when_groups_left(while_connected([this, answers] {
      client_->send(answers);
      if (client_ != nullptr) client_->end_answer();
    }));
  };
  if ((has_changed && !record_.is_clean) || !obsolete_.empty()) return save(acknowledge);
  when_saved(acknowledge);
}

}  // namespace wirebird::broker
