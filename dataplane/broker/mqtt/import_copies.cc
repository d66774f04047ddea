#include "dataplane/broker/mqtt/import_copies.hh"

#include "protocol/subject.hh"

#include <algorithm>
#include <set>

namespace wirebird::broker {

namespace {

/// Subjects of stored copies, each with its account.
using stored_places = std::set<std::pair<account_id, std::string>>;

/// As in nats-server, such an exporter always gets a copy, and its failure is the publisher's.
bool is_required(const import_target& target) noexcept {
  return target.services == 1 && has_mappings(*target.account);
}

/// An older server would deliver both copies. It listens to claims, but not to unstored messages.
bool has_older_server(subscriptions& interest, account_id account) {
  const std::size_t servers = interest.match("$MQTT.JSA.any.SP.any.any", account)->routes().size();
  return servers > 0 &&
         servers > interest.match("$MQTT.JSA.unstored.GL.all.any", account)->routes().size();
}

/// returns: the places of the copies that have the same ID as the one in the publisher's account.
/// Imports may carry that copy too, and JetStream then discards the second one.
stored_places places_with_same_id(import_targets& imports, const account_state& origin,
                                  std::string_view subject,
                                  const std::vector<import_target>& targets) {
  const std::string stored = mqtt::message_stream.subject(subject);
  stored_places places;
  places.emplace(origin.id, stored);
  for (const import_target& each : imports.find(origin, stored, true))
    if (each.subject.starts_with(mqtt::message_stream.prefix))
      places.emplace(each.account->id, each.subject);
  for (const import_target& each : targets)
    if (each.subject == subject) places.emplace(each.account->id, stored);
  return places;
}

/// Whether a stream gets copies with different subjects, all but one of which it would discard.
bool has_id_conflict(const stored_places& places) {
  return std::ranges::adjacent_find(places, {}, &stored_places::value_type::first) != places.end();
}

/// The export decides, because its importers may be known only on other servers.
bool has_stream_export(const account_state& account, std::string_view subject) {
  const auto covers = [subject](const auto& rule) {
    return protocol::matches(rule.subject, subject);
  };
  return account.defined != nullptr && std::ranges::any_of(account.defined->stream_exports, covers);
}

/// An imported message is not exported again, but a copy that is written in the importing account
/// is. Removes the accounts whose copy could so get anywhere but to `places` and the targets.
void remove_reexporters(import_targets& imports, const account_state& origin, stored_places places,
                        std::vector<import_target>& targets) {
  for (const import_target& each : targets)
    places.emplace(each.account->id, mqtt::message_stream.subject(each.subject));
  const auto is_expected = [&](const import_target& next) {
    return places.contains({next.account->id, next.subject}) ||
           (next.account == &origin && !next.subject.starts_with(mqtt::message_stream.prefix));
  };
  // The header of the live copy names accounts, so each gets all of its copies or none.
  std::set<account_id> removed;
  for (const import_target& each : targets)
    if (const std::string stored = mqtt::message_stream.subject(each.subject);
        has_stream_export(*each.account, stored) ||
        !std::ranges::all_of(imports.find(*each.account, stored, true), is_expected))
      removed.insert(each.account->id);
  for (const import_target& each : targets)
    if (is_required(each)) removed.erase(each.account->id);
  std::erase_if(targets,
                [&](const import_target& each) { return removed.contains(each.account->id); });
}

/// Calls `done` with the first failure, or after so many successes.
response_handler after_all(std::size_t count, const response_handler& done) {
  return [done, open = std::make_shared<std::size_t>(count)](const mqtt::api_response& response) {
    if (*open == 0) return;
    *open = response.failed() ? 0 : *open - 1;
    if (*open == 0) done(response);
  };
}

/// A replicated stream gives this answer until it has committed another copy with the same ID.
constexpr auto duplicate_in_flight = static_cast<mqtt::api_error>(10158);

/// Repeats a write until the other copy is committed or has failed. `append`: how the store writes.
void write_unique(mqtt_store& in, decltype(&mqtt_store::append) append,
                  const std::shared_ptr<const kept_message>& copy, const response_handler& done,
                  duration pause = 2ms) {
  (in.*append)(copy->view(), [=, &in](const mqtt::api_response& response) {
    if (response.error != duplicate_in_flight || pause > in.context().rules().api_timeout)
      return done(response);
    in.context().after(pause, [=, &in] { write_unique(in, append, copy, done, 2 * pause); });
  });
}

/// A write without an answer may have succeeded, which only its repetition with the same ID shows.
void write_copy(mqtt_store& in, const std::shared_ptr<const kept_message>& copy, bool may_repeat,
                const response_handler& done) {
  write_unique(in, &mqtt_store::append_if_used, copy, [=, &in](const mqtt::api_response& response) {
    if (!may_repeat || response.error != mqtt::api_error::timeout) return done(response);
    write_copy(in, copy, false, done);
  });
}

}  // namespace

import_copies::import_copies(mqtt_service& service, const account_state& origin,
                             const mqtt::message& message, std::string id)
    : service_(service), id_(std::move(id)) {
  // Only the live copy of a request has a reply subject that leads back through a service import.
  const bool with_services = message.properties.find(mqtt::response_header) == std::string::npos;
  std::vector<import_target> found = service.imports.find(origin, message.subject, with_services);
  if (found.empty()) return;
  const stored_places same_id =
      places_with_same_id(service.imports, origin, message.subject, found);
  const bool may_share_id = !has_id_conflict(same_id);
  remove_reexporters(service.imports, origin, same_id, found);
  client_state& state = service.state;
  std::erase_if(found, [&](const import_target& each) {
    if (each.subject.size() > mqtt::subject_bytes_max) return true;
    return !is_required(each) &&
           (state.interest.match(mqtt::message_stream.subject(each.subject), each.account->id)
                    ->fan_out() == 0 ||
            !service.store_of(*each.account).may_be_used());
  });
  std::string tags;
  for (const import_target& each : found)
    tags.append(" ").append(mqtt::account_tag(each.account->name));
  constexpr std::size_t header_bytes = 128;
  const auto limit =
      std::min<std::int64_t>(state.limits.max_payload, *service.rules().hub_payload_max);
  const std::size_t size =
      header_bytes + tags.size() + message.properties.size() + message.payload.size();
  const auto is_older = [&](const auto& each) {
    return has_older_server(state.interest, each.account->id);
  };
  if (!may_share_id || std::cmp_greater(size, limit) ||
      tags.size() > mqtt::property_lines_bytes_max / 2 || std::ranges::any_of(found, is_older))
    std::erase_if(found, std::not_fn(is_required));
  if (!std::ranges::all_of(found, is_required))
    live_line_.append(mqtt::stored_in_header).append(":").append(tags).append("\r\n");
  if (id_.empty() && may_share_id && !found.empty() && std::cmp_less_equal(size, limit))
    id_ = service.unique_name();
  for (const import_target& each : found) {
    const bool shares_id =
        id_.empty() ||
        (may_share_id &&
         same_id.contains({each.account->id, mqtt::message_stream.subject(each.subject)}));
    targets_.emplace_back(each, shares_id ? id_ : id_ + service.short_hash(each.subject));
  }
}

void import_copies::store(const mqtt::message& message, const response_handler& done) const {
  if (targets_.empty()) return done({});
  const response_handler on_stored = after_all(targets_.size(), done);
  const std::string headers = mqtt::block_of(message.properties);
  for (const auto& [target, id] : targets_) {
    mqtt_store& in = service_.store_of(*target.account);
    const auto copy = std::make_shared<const kept_message>(
        internal_message{mqtt::message_stream.subject(target.subject), message.payload,
                         mqtt::stored_headers(message, id)});
    const bool must_succeed = is_required(target);
    const auto on_response = [&in, on_stored, copy, must_succeed,
                              headers](const mqtt::api_response& response) {
      const bool has_stream = response.error != mqtt::api_error::no_responders;
      if (!response.failed() || (must_succeed && has_stream)) return on_stored(response);
      if (has_stream) in.context().state.counts.mqtt_storage_errors.add();
      const std::string_view subject = copy->subject;
      const internal_message live{subject.substr(mqtt::message_stream.prefix.size()), copy->payload,
                                  headers};
      in.peers.post({"unstored", mqtt::live_envelope, "all"}, live);
      in.groups.relay_unstored(live);
      on_stored({});
    };
    write_copy(in, copy, !must_succeed && !id.empty(), on_response);
  }
}

void import_copies::store_with_own(mqtt_store& own, const mqtt::message& message,
                                   const response_handler& done) const {
  const std::string subject = mqtt::message_stream.subject(message.subject);
  const std::string headers = mqtt::stored_headers(message, id_);
  const internal_message copy{subject, message.payload, headers};
  if (targets_.empty()) return own.append(copy, done);
  const response_handler on_stored = after_all(2, done);
  write_unique(own, &mqtt_store::append, std::make_shared<const kept_message>(copy), on_stored);
  store(message, on_stored);
}

mqtt_store* import_copies::busy_store() const {
  for (const auto& [target, id] : targets_)
    if (mqtt_store& in = service_.store_of(*target.account); in.is_busy()) return &in;
  return nullptr;
}

void deliver_unstored(mqtt_store& store, const internal_message& message) {
  client_state& state = store.context().state;
  message_builder builder(state.messages);
  std::optional<publication> made = publication_of(builder, message);
  if (!made) return state.counts.deliveries_no_memory.add();
  made->from.account = &store.account();
  made->received = store.context().now;
  const match_ref plan = made->match(state.interest);
  state.output.enter(*made, made->received);
  for (subscription* const each : plan->plain())
    if (each->has_consumer) state.output.clients.to(*each, *made);
  state.output.end();
}

}  // namespace wirebird::broker
