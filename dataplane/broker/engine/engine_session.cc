#include "dataplane/broker/engine/engine_session.hh"

#include "dataplane/auth/password.hh"
#include "dataplane/broker/engine/engine_api.hh"
#include "dataplane/broker/engine/engine_links.hh"
#include "dataplane/broker/engine/engine_subjects.hh"
#include "dataplane/broker/engine/server_table.hh"
#include "dataplane/broker/tenants/system_imports.hh"
#include "protocol/json_writer.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"
#include "protocol/route/leaf.hh"
#include "protocol/statsz_role.hh"
#include "protocol/writer.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstring>
#include <utility>

namespace wirebird::broker {

namespace {

constexpr duration engine_login_time_max = std::chrono::seconds(10);
/// The engine's monitoring responses have no bound. One that is too large for a link is skipped,
/// because closing the link would interrupt all streams.
constexpr protocol::limits engine_parser_limits{
    .max_control_line = protocol::route_limits.max_control_line, .max_payload = 999'999'999};

constexpr std::string_view whole_api = "$JS.API.>";
/// Leaf nodes need interest in an account's API. These subjects leave out pulls and direct gets,
/// which have no responder once their consumer or stream is gone.
constexpr std::array account_api_subjects{"$JS.API.*",
                                          "$JS.API.STREAM.>",
                                          "$JS.API.CONSUMER.*.*",
                                          "$JS.API.CONSUMER.*.*.*",
                                          "$JS.API.CONSUMER.CREATE.>",
                                          "$JS.API.CONSUMER.DURABLE.>"};

/// On other workers, the subscriptions of clients to that subject are filtered (hidden_events.hh).
bool includes_control(const match_result& plan) noexcept {
  return plan.sure_workers() != 0 || std::ranges::any_of(plan.plain(), [](const subscription* one) {
           return !one->retired && !one->is_shadow && one->owner->terms().is_control;
         });
}

/// Unlike starts_with(), this compiles to a few comparisons and no call.
[[gnu::always_inline]] inline bool has_fixed_prefix(std::string_view text,
                                                    std::string_view prefix) noexcept {
  return text.size() >= prefix.size() &&
         std::memcmp(text.data(), prefix.data(), prefix.size()) == 0;
}

/// The members that each INFO to the engine has.
protocol::json_object_writer info_for_engine(const engine_gate& gate) {
  protocol::json_object_writer info;
  info.add("server_id", gate.server_id);
  info.add("server_name", gate.server_name);
  info.add("version", gate.version);
  info.add("headers", true);
  info.add("auth_required", true);
  return info;
}

}  // namespace

engine_session::engine_session(engine_links& owner, engine_gate& gate, broker_state& shared,
                               links& all, stream::connection& connection, std::uint64_t id,
                               instant now)
    : link_session(all, shared, connection, link_class::inner, id, now),
      owner_(owner),
      gate_(gate) {
  if (!is_route()) speak_as_leaf();
  output_form_.engine_trace = &traces_;
}

bool engine_session::greet(const endpoint& local, instant now) {
  protocol::json_object_writer info = info_for_engine(gate_);
  info.add("host", to_string(local.address));
  info.add("port", local.port);
  if (is_route()) {
    info.add("proto", 2);
    info.add("cluster", gate_.cluster);
    info.add("jetstream", true);  // see server_table
  } else {
    info.add("proto", 1);
    // Without these two, nats-server takes this for a client port.
    info.add("client_id", id());
    info.add_json("leafnode_urls", "[]");
    info.add("info_on_connect", true);
    info.add("domain", gate_.server_id);  // never the engine's, which it would extend
  }
  if (!output().append_copy(as_bytes("INFO " + std::move(info).finish() + "\r\n"))) return false;
  state_.timers.arm(login_timer_, now + engine_login_time_max);
  on_output(now);
  return true;
}

client_identity engine_session::identity() const noexcept {
  return {id(), remote(), "storage engine", {}, {}, link_class::inner};
}

bool engine_session::may_begin(char first, instant now) {
  if (is_registered() || first == 'C' || first == 'c') return true;
  refuse("Authorization Violation", now);
  return false;
}

void engine_session::on_info(std::string_view json, instant) {
  protocol::route_info info;
  if (!is_route() || !protocol::read_info(json, info)) return;
  terms_.traces = terms_.traces || info.proto >= protocol::tracing_route_proto;
  if (!info.version.empty()) traces_.set_engine_version(info.version);
  if (!info.server_id.empty()) owner_.servers().on_route(info.server_id);
}

void engine_session::on_connect(std::string_view json, instant now) {
  protocol::route_connect said;
  if (is_registered() || !protocol::read_connect(json, said))
    return refuse("Authorization Violation", now);
  is_later_ = !is_route() && auth::is_clear_password(gate_.later_secret, said.pass);
  if (!is_later_ && !auth::is_clear_password(gate_.secret, said.pass))
    return refuse("Authorization Violation", now);
  input_.parser().set_limits(engine_parser_limits);
  login_timer_.disarm();
  terms_.headers = true;
  protocol::leaf_connect leaf;
  if (!is_route() && protocol::read_connect(json, leaf)) {
    terms_.traces = leaf.protocol >= protocol::tracing_route_proto;
    traces_.set_engine_version(leaf.version);
  }
  if (!is_route()) return admit_leaf(said.user, leaf.server_id, now);
  carry_system_account();
  static_cast<void>(register_link());
}

void engine_session::carry_system_account() {
  output_form_.system = &owner_.servers();
  output_form_.system_account = state_.tenants.system().name;
}

void engine_session::admit_leaf(const std::string& account_name, const std::string& engine_id,
                                instant now) {
  account_state* const account = state_.tenants.find(account_name);
  // The engine dials again soon, by when a resolver may have loaded the account.
  if (account == nullptr) return close_for({}, "Unknown Account", now);
  protocol::json_object_writer info = info_for_engine(gate_);
  info.add("connect_info", true);
  info.add("remote_account", account_name);
  reply("INFO " + std::move(info).finish() + "\r\n", now);
  output_form_.replaces_requester = output_form_.is_storage_engine = true;
  hides_system_ = account != &state_.tenants.system();
  if (hides_system_) {
    output_form_.filter = this;
  } else {
    output_form_.api = &owner_.api();
    carry_system_account();
  }
  if (!hides_system_ || is_later_) {
    // New permissions replace those by which the engine keeps JetStream off this link.
    protocol::json_object_writer permissions = info_for_engine(gate_);
    permissions.add("remote_account", account_name);
    for (const char* const key : {"import", "export"}) permissions.add_json(key, "{}");
    reply("INFO " + std::move(permissions).finish() + "\r\n", now);
  }
  if (!is_open() || !register_link({.account = account}) || !is_open()) return;
  if (hides_system_)
    for (const char* const subject : account_api_subjects) assume_interest(subject, {}, true);
  else
    set_interest(*account, {}, {whole_api, {}, 1});
  if (!owner_.api().add(*this, engine_id, now) || !gate_.has_unlimited_links)
    payload_max_ = state_.limits.max_payload;
}

void engine_session::assume_interest(std::string_view subject, std::string_view queue,
                                     bool wanted) {
  if (accepts_interest(subject))
    set_interest(*only_account(), {}, {subject, queue, wanted ? 1U : 0U});
}

void engine_session::on_subscribe(const protocol::route_subscribe_op& op, instant now) {
  if (is_route() && op.account == output_form_.system_account &&
      server_table::is_for_connection_counts(op.subject))
    return;
  if (is_source_reply(op.account, op.subject)) {
    source_requests& requests = sources_of(op.account);
    requests.on_opened(op.subject);
    if (!has_answered_) requests.on_reachable();  // the request may be older than this link
  }
  if (is_later_) owner_.api().on_interest(*this, op.subject, op.queue, true);
  link_session::on_subscribe(op, now);
}

void engine_session::on_unsubscribe(const protocol::route_unsubscribe_op& op, instant now) {
  if (only_account() != nullptr && op.subject == whole_api) return;
  if (is_registered() && is_source_reply(op.account, op.subject))
    sources_of(op.account).on_closed(op.subject, now);
  if (is_later_ && owner_.api().on_interest(*this, op.subject, op.queue, false)) return;
  link_session::on_unsubscribe(op, now);
}

void engine_session::publish(publication& message, std::string_view queues, instant now) {
  if (message.from.account == &state_.tenants.system() ||
      has_fixed_prefix(message.item.subject, engine_traces::prefix) ||
      has_fixed_prefix(message.item.reply, source_requests::reply_prefix))
    return publish_inspected(message, queues, now);
  link_session::publish(message, queues, now);
}

[[gnu::noinline]] void engine_session::publish_inspected(publication& message,
                                                         std::string_view queues, instant now) {
  if (message.item.subject.starts_with(engine_traces::prefix))
    return traces_.on_event(message, now);
  if (message.from.account == &state_.tenants.system() &&
      ((message.item.subject.starts_with("$SYS.") && take_system_message(message, queues, now)) ||
       (!is_route() && owner_.api().take(message, now))))
    return;
  if (const std::string_view account = message.from.account->name;
      is_source_reply(account, message.item.reply))
    sources_of(account).on_sent(message.item.reply, message.item.subject);
  link_session::publish(message, queues, now);
}

[[gnu::noinline]] bool engine_session::take_system_message(const publication& message,
                                                           std::string_view queues, instant now) {
  const std::string_view subject = message.item.subject;
  const bool is_statsz = system_editor::is_event(subject);
  if (!is_statsz && !is_end_event(subject))
    return stays_in_engine(subject) || is_claims_update(subject);
  std::string pieces;
  std::string event(payload_of(message, pieces));
  if (is_statsz && gate_.is_leaving)
    event = owner_.servers().leaving().edited(std::move(event), now);
  // wirebird-control merges the event into that of the node. While it is away, the other engines
  // get the event as it is.
  message_builder builder(state_.messages);
  std::optional<publication> copy =
      builder.make(protocol::engine_events_subject(gate_.server_id), event);
  if (!copy) return false;
  copy->from = message.from;
  if (includes_control(*copy->match(state_.interest))) {
    control_source_ = *message.from.link;
    control_source_.text.front() = static_cast<char>(link_class::route);
    copy->from.link = &control_source_;
  } else {
    copy = builder.make(subject, event);
    if (!copy) return false;
    copy->from = message.from;
    copy->hash_subject(state_.interest);
  }
  copy->received = message.received;
  link_session::publish(*copy, queues, now);
  return true;
}

bool engine_session::is_source_reply(std::string_view account, std::string_view subject) const {
  return subject.starts_with(source_requests::reply_prefix) &&
         (is_route() ? account != output_form_.system_account : hides_system_);
}

source_requests& engine_session::sources_of(std::string_view account) {
  if (!is_route()) account = only_account()->name;
  return sources_.try_emplace(std::string(account), *this, state_.timers, account).first->second;
}

void engine_session::send_message(std::string_view account, std::string_view subject,
                                  std::string_view payload, instant now) {
  std::string text = is_route() ? "RMSG " + std::string(account) : "LMSG";
  text.append(" ").append(subject).append(" ").append(std::to_string(payload.size()));
  if (is_open()) reply(text.append("\r\n").append(payload).append("\r\n"), now);
}

void engine_session::retry_sources(std::string_view account, instant now) {
  if (!is_open()) return;
  if (const std::string line = begin_source_retry(account); !line.empty()) reply(line, now);
}

/// nats-server retries on each INFO of a leaf connection. In a cluster, the keeper provides one.
std::string engine_session::begin_source_retry(std::string_view account) const {
  if (is_route()) {
    gate_.has_new_leaf = true;
    return {};
  }
  protocol::json_object_writer info = info_for_engine(gate_);
  info.add("remote_account", account);
  return "INFO " + std::move(info).finish() + "\r\n";
}

void engine_session::on_interest_sent(instant now) {
  if (is_open()) keepalive_.start(state_, now);
  reply(protocol::ping_line, now);
}

/// The engine sends its own interest before it reads on.
void engine_session::on_pong(instant now) {
  link_session::on_pong(now);
  awaits_pong_ = false;
  if (!is_registered()) return;
  if (is_route()) return on_interest_known();
  owner_.api().on_pong(*this, now);
}

void engine_session::on_interest_known() noexcept {
  if (std::exchange(has_answered_, true) || !is_open()) return;
  // Other workers must see the interest first, so that none answers `no responders` afterwards.
  state_.peers.publish();
  is_up_ = true;
  ++gate_.links_up;
}

void engine_session::follow_reload(instant now) {
  if (!is_open() || !is_registered()) return;
  traces_.forget_interest();
  if (is_route()) return walk_alone({});
  if (state_.limits.max_payload > payload_max_) close_for({}, "Maximum Payload Raised", now);
}

void engine_session::refuse(std::string_view error, instant now) {
  state_.events.on_client_error(identity(), error);
  close_for(error, error, now);
}

void engine_session::on_peer_error(std::string_view text, instant now) {
  state_.events.on_client_error(identity(), "Error '" + std::string(text) + "'");
  close_for({}, "Client Closed", now);
}

void engine_session::on_protocol_error(protocol::protocol_error error, instant now) {
  state_.events.on_client_error(identity(), "malformed or unknown operation");
  close_for_error(error, now);
}

void engine_session::on_closed(std::string_view) {
  login_timer_.disarm();
  if (only_account() != nullptr) owner_.api().remove(*this);
  if (std::exchange(is_up_, false)) --gate_.links_up;
}

void engine_session::on_finished() {
  traces_.expire(never, closed_at());
  owner_.destroy(*this);
}

bool engine_session::lets_out(std::string_view subject, std::string_view) const {
  // A consumer subscribes to some requests itself, such as CONSUMER.RESET.
  return !subject.starts_with('$') || !may_be_system_import(subject) ||
         interest_of_peer().has(*only_account(), subject, {});
}

bool engine_session::accepts_interest(std::string_view subject) const {
  if (is_hidden(subject) || is_claims_update(subject) || (!is_route() && subject == whole_api))
    return false;
  // With a full disk, the API, acknowledgements and replication go on, so that room can be made.
  if (is_for_full_disk_)
    return subject.starts_with("$JS") || subject.starts_with("$SYS.") ||
           subject.starts_with("$NRG.") || subject.starts_with("_R_.");
  // The engine has no other link, so it cannot be part of a loop.
  return !subject.starts_with(loop_detection_prefix);
}

void engine_session::append_interest_line(std::string& lines, std::string_view account,
                                          const announcement& told) const {
  // A leaf connection has come up, on any worker.
  const bool is_new_leaf = told.subject.starts_with(loop_detection_prefix) && told.members > 0;
  if (is_new_leaf) lines.append(begin_source_retry(account));
  if (is_new_leaf || (told.members > 0 && is_domain_api(told.subject)))
    if (const auto found = sources_.find(account); found != sources_.end())
      found->second.on_reachable(told.subject);
  if (told.subject.starts_with(loop_detection_prefix) || is_hidden(told.subject)) return;
  if (is_route() && told.members > 0) append_account_load(lines, account);
  announcement plain = told;
  plain.origin = {};
  append_route_interest(lines, is_route() ? account : std::string_view(), plain);
}

/// For a subscription in an account that it has not loaded, nats-server registers an empty account
/// and fills it in later. JetStream requests that arrive meanwhile get error 10039. A message makes
/// it load the account before it reads on, and a subject with an empty token matches nothing.
void engine_session::append_account_load(std::string& lines, std::string_view account) const {
  const accounts::account_table& table = state_.tenants.table();
  const std::optional<account_id> number = table.id_of(account);
  const accounts::account* const defined = number ? table.find(*number).get() : nullptr;
  if (defined != nullptr && defined->claims != nullptr && defined->has_jetstream &&
      loaded_accounts_.insert(*number).second)
    lines.append("RMSG ").append(account).append(" . 0\r\n\r\n");
}

}  // namespace wirebird::broker
