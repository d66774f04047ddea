#include "dataplane/mqtt/message_copies.hh"

#include "dataplane/accounts/imported_subjects.hh"
#include "dataplane/mqtt/imported_copies.hh"
#include "dataplane/mqtt/mqtt_service.hh"
#include "dataplane/mqtt/retained_messages.hh"
#include "protocol/subject.hh"

namespace wirebird::mqtt {

namespace {

using broker::account_port, broker::import_target;
/// Subjects of stored copies, each with its account.
using stored_places = std::set<std::pair<accounts::account_id, std::string>>;

/// Follows the tag of an account that imports a message under several names, but stores only some.
constexpr std::string_view partly_stored_mark = "?";

bool has_mappings(const account_port& account) noexcept {
  return account.definition() != nullptr && !account.definition()->mappings.empty();
}

/// As in nats-server, such an exporter always gets a copy, and its failure is the publisher's.
bool is_required(worker_services& worker, const import_target& target) {
  return target.services == 1 && has_mappings(worker.account(target.account));
}

/// A nats-server would deliver both copies. It listens to claims, but not to unstored messages.
bool has_nats_server(const account_port& account) {
  const std::size_t servers = account.interested_peers("$MQTT.JSA.any.SP.any.any");
  return servers > 0 && servers > account.interested_peers("$MQTT.JSA.unstored.GL.all.any");
}

/// returns: the places of the copies that have the same ID as the one in the publisher's account.
/// Imports may carry that copy too, and JetStream then discards the second one.
stored_places places_with_same_id(account_port& origin, std::string_view subject,
                                  const std::vector<import_target>& targets) {
  const std::string stored = message_stream.subject(subject);
  stored_places places{{origin.id(), stored}};
  for (const import_target& each : origin.importers_of(stored, true))
    if (each.subject.starts_with(message_stream.prefix)) places.emplace(each.account, each.subject);
  for (const import_target& each : targets)
    if (each.subject == subject) places.emplace(each.account, stored);
  return places;
}

/// Whether a stream gets copies with different subjects, all but one of which it would discard.
bool has_id_conflict(const stored_places& places) {
  return std::ranges::adjacent_find(places, {}, &stored_places::value_type::first) != places.end();
}

/// `kind`: the exports of streams or of services.
bool exports(const account_port& account, auto kind, std::string_view subject) {
  const auto covers = [subject](const auto& rule) {
    return protocol::matches(rule.subject, subject);
  };
  return account.definition() != nullptr &&
         std::ranges::any_of(account.definition()->*kind, covers);
}

/// An imported message is not exported again, but a copy that is written in the importing account
/// is. Removes the accounts whose copy could so get anywhere but to `places` and the targets.
void remove_reexporters(mqtt_store& origin, stored_places places,
                        std::vector<import_target>& targets) {
  for (const import_target& each : targets)
    places.emplace(each.account, message_stream.subject(each.subject));
  const auto is_expected = [&](const import_target& next) {
    return places.contains({next.account, next.subject}) ||
           (next.account == origin.account.id() &&
            !next.subject.starts_with(message_stream.prefix));
  };
  // The header of the live copy names accounts, so each gets all of its copies or none.
  std::set<accounts::account_id> removed;
  for (const import_target& each : targets) {
    account_port& importer = origin.worker.account(each.account);
    const std::string stored = message_stream.subject(each.subject);
    // The export decides, because its importers may be known only on other servers.
    if (exports(importer, &accounts::account::stream_exports, stored) ||
        !std::ranges::all_of(importer.importers_of(stored, true), is_expected))
      removed.insert(each.account);
  }
  for (const import_target& each : targets)
    if (is_required(origin.worker, each)) removed.erase(each.account);
  std::erase_if(targets, [&](const import_target& each) { return removed.contains(each.account); });
}

/// Calls `done` with the first failure, or after so many successes.
response_handler after_all(std::size_t count, const response_handler& done) {
  return [done, open = std::make_shared<std::size_t>(count)](const api_response& response) {
    if (*open == 0) return;
    *open = response.failed() ? 0 : *open - 1;
    if (*open == 0) done(response);
  };
}

/// Repeats a write until another copy with the same ID is committed or has failed.
void write_unique(mqtt_store& in, const std::shared_ptr<const kept_message>& copy,
                  const response_handler& done, duration pause = 2ms) {
  in.append(copy->view(), [=, &in](const api_response& response) {
    if (response.error != duplicate_in_flight || pause > in.rules().api_timeout)
      return done(response);
    in.worker.after(pause, [=, &in] { write_unique(in, copy, done, 2 * pause); });
  });
}

/// Makes no store for an account that cannot have the stream.
bool accepts_copy(mqtt_service& service, const import_target& target) {
  const std::string subject = message_stream.subject(target.subject);
  worker_services& worker = service.worker;
  return (service.has_store(target.account) ||
          import_queue::may_have_stream(worker, worker.account(target.account), subject)) &&
         service.store_of(target.account).imports.accepts(subject);
}

}  // namespace

message_copies::message_copies(mqtt_store& own, const mqtt::message& content, std::string id)
    : own_(own), message_(content), id_(std::move(id)) {
  if (content.flags.qos == 0) return;
  // Only the live copy of a request has a reply subject that leads back through a service import.
  auto found = own.account.importers_of(content.subject, !has_response_topic(content));
  if (own.rules().no_import_storage)
    std::erase_if(found, [&](const import_target& each) { return !is_required(own.worker, each); });
  if (!found.empty()) choose_targets(std::move(found));
}

void message_copies::choose_targets(std::vector<import_target> found) {
  worker_services& worker = own_.worker;
  const auto is_optional = [&](const import_target& each) { return !is_required(worker, each); };
  const stored_places same_id = places_with_same_id(own_.account, message_.subject, found);
  const bool may_share_id = !has_id_conflict(same_id);
  remove_reexporters(own_, same_id, found);
  std::set<accounts::account_id> incomplete;
  std::erase_if(found, [&](const import_target& each) {
    const bool is_stored =
        each.subject.size() <= subject_bytes_max &&
        (!is_optional(each) ||
         (rules_allow_storing(worker, message_.subject, each) && accepts_copy(own_.service, each)));
    if (!is_stored) incomplete.insert(each.account);
    return !is_stored;
  });
  std::string tags;
  for (const import_target& each : found) {
    tags.append(" ").append(account_tag(worker.account(each.account).name()));
    if (incomplete.contains(each.account)) tags.append(partly_stored_mark);
  }
  constexpr std::size_t header_bytes = 128;
  const bool fits = std::cmp_less_equal(
      header_bytes + tags.size() + message_.properties.size() + message_.payload.size(),
      std::min<std::int64_t>(worker.limits.max_payload, worker.hub_max_payload()));
  const auto is_older = [&](const auto& one) {
    return has_nats_server(worker.account(one.account));
  };
  // The tags travel in a header, and add at most half of what the properties may take there.
  if (!may_share_id || !fits || tags.size() > property_lines_bytes_max / 2 ||
      std::ranges::any_of(found, is_older))
    std::erase_if(found, is_optional);
  if (std::ranges::any_of(found, is_optional))
    live_line_.append(stored_in_header).append(":").append(tags).append("\r\n");
  if (id_.empty() && may_share_id && !found.empty() && fits) id_ = unique_name(worker);
  for (const import_target& each : found) {
    const bool shares_id =
        id_.empty() ||
        (may_share_id && same_id.contains({each.account, message_stream.subject(each.subject)}));
    targets_.emplace_back(each, shares_id ? id_ : id_ + own_.rules().short_hash(each.subject));
  }
}

void message_copies::publish(broker::message_source& from, std::string_view reply) const {
  std::string buffer;
  from.publish({message_.subject, message_.payload, publish_headers(message_, buffer, live_line_),
                reply, message_.flags.qos > 0 || is_to_be_retained(message_)},
               message_.flags.qos > 0 ? own_.groups.choose_live_queues(message_) : std::nullopt);
}

void message_copies::store_imported(const response_handler& done) const {
  if (targets_.empty()) return done({});
  const response_handler on_stored = after_all(targets_.size(), done);
  const std::string headers = block_of(message_.properties);
  // An import of the stored copy fills the stream in any case, so QoS 0 would add a duplicate.
  stored_places carried;
  for (import_target& each :
       own_.account.importers_of(message_stream.subject(message_.subject), true))
    carried.emplace(each.account, std::move(each.subject));
  for (const auto& [target, id] : targets_) {
    const bool must_succeed = is_required(own_.worker, target);
    const std::string subject = message_stream.subject(target.subject);
    mqtt_store& importer = own_.service.store_of(target.account);
    // nats-server stores these copies too, so the operator's rules for its subjects apply.
    const bool is_explicit = must_succeed || carried.contains({target.account, subject});
    const std::string copy_headers =
        is_explicit ? stored_headers(message_, id) : imported_headers(importer, message_, id);
    import_queue& queue = importer.imports;
    queue.add({.copy = kept_message(internal_message{subject, message_.payload, copy_headers}),
               .live_headers = headers,
               .done = on_stored,
               .has_id = !id.empty(),
               .is_required = must_succeed,
               .ignores_quota = is_explicit});
  }
}

void message_copies::store_all(const response_handler& done) const {
  const std::string subject = message_stream.subject(message_.subject);
  const std::string headers = stored_headers(message_, id_);
  const internal_message copy{subject, message_.payload, headers};
  if (targets_.empty()) return own_.append(copy, done);
  const response_handler on_stored = after_all(2, done);
  write_unique(own_, std::make_shared<const kept_message>(copy), on_stored);
  store_imported(on_stored);
}

import_queue* message_copies::busy_importer() const {
  for (const auto& [target, id] : targets_)
    if (import_queue& in = own_.service.store_of(target.account).imports; in.is_busy()) return &in;
  return nullptr;
}

stored_copy stored_copy_of(const mqtt_store& subscriber, const broker::live_message& live) {
  using enum stored_copy;
  const std::string_view headers = live.content.headers;
  const std::string_view reply = live.content.reply;
  const auto value_of = [headers,
                         is_plain = headers.size() <= publish_headers(0).size()](auto name) {
    return is_plain ? std::string_view() : header_value(headers, name);
  };
  if (live.qos == 0 || !value_of("Nats-Stream").empty()) return none;
  // Only the request of a device has both a reply subject and a stored copy.
  const bool is_request = !value_of(response_header).empty();
  if (!reply.empty() && (reply.starts_with("_R_.") || reply.starts_with("$JS.ACK.") || !is_request))
    return none;
  const bool is_service = live.is_imported || !value_of("Nats-Request-Info").empty();
  if (is_service && is_request) return none;
  // Permissions, imports and mappings on the way may have separated the two copies.
  const stored_copy promised =
      live.claims_stored_copy && !live.is_from_other_cluster ? certain : possible;
  const account_port& account = subscriber.account;
  if (!is_service && live.source == account.id()) return promised;
  const std::string_view listed = value_of(stored_in_header);
  const std::string tag =
      live.claims_stored_copy && !listed.empty() ? account_tag(account.name()) : std::string();
  if (const std::size_t at = listed.find(tag); !tag.empty() && at != std::string_view::npos) {
    // The import rules of routes refuse a stored copy, but let a wider subscription get a live one.
    const bool is_complete = !listed.substr(at + tag.size()).starts_with(partly_stored_mark) &&
                             accounts::permits_imported(subscriber.worker.rules.route.imports,
                                                        account.definition(), live.content.subject);
    return is_complete ? promised : possible;
  }
  // The publisher's server has made no copy for this import, but an import may carry its own copy.
  const std::string stored = message_stream.subject(live.content.subject);
  if (live.source != account.id()) return account.imports(live.source, stored) ? possible : none;
  if (listed.empty() && has_mappings(account)) return promised;
  const bool is_exported = exports(account, &accounts::account::service_exports, stored);
  return is_exported || live.is_from_other_cluster ? possible : none;
}

}  // namespace wirebird::mqtt
