// The operations of NATS clients that the checker follows.
#include "dataplane/auth/permission.hh"
#include "protocol/subject.hh"
#include "tests/simulator/fuzzer/fuzzed_run.hh"

namespace wirebird::simulator::fuzzer {

namespace {

constexpr std::size_t subscriptions_max = 1200;
/// The payload of a message that its publisher has no permission to send.
constexpr std::string_view forbidden_payload = "forbidden";

const char* any_pattern(choices& draw) {
  return draw.among({"a.x", "a.x", "a.y", "b.x", "a.*", "a.>", "b.>", "*.x", "*.*.y", ">",
                     "imported.a.x", "imported.>", "service.0", "service.*", "service.*",
                     "inbox.>"});
}

}  // namespace

std::string publish_text(const std::string& subject, const std::string& reply,
                         const std::string& headers, const std::string& payload) {
  const std::string total = std::to_string(headers.size() + payload.size());
  const std::string sizes = headers.empty() ? total : std::to_string(headers.size()) + " " + total;
  return (headers.empty() ? "PUB " : "HPUB ") + subject + (reply.empty() ? "" : " ") + reply + " " +
         sizes + "\r\n" + headers + payload + "\r\n";
}

nats_client& fuzzed_run::any_client(choices& draw) {
  const unsigned slot = draw.below(client_slots);
  nats_client*& found = clients_.at(slot);
  if (found == nullptr || (!found->is_open() && all_clients_.size() < clients_max)) {
    const std::size_t node = node_for(slot);
    found = &open_client(node, slot % user_count, options_for(slot, node));
  }
  return *found;
}

nats_client& fuzzed_run::open_client(std::size_t node, unsigned user,
                                     const client_options& options) {
  nats_client& made = sim_.connect(node, options);
  adopt(made, user);
  made.on_message = [this](const delivery& got) { check_permission(got.to, got.subject); };
  made.on_unrecorded = std::bind_front(&fuzzed_run::on_unrecorded, this, std::ref(made));
  return made;
}

/// A message may have left before a reload took the permission away.
void fuzzed_run::check_permission(const subscription& to, std::string_view subject) {
  if (!has(feature::permissions) || reloads_ > 0) return;
  const std::optional<auth::permissions> may = setup_.permissions_of(*to.owner);
  if (may && !auth::may_deliver(*may, subject, to.queue))
    sim_.checks.fail("permitted", describe(*to.owner) + " got " + std::string(subject));
}

void fuzzed_run::on_unrecorded(nats_client& reader, subscription& to, std::string_view subject,
                               std::string_view reply, std::string_view payload) {
  if (audit_) audit_->on_unrecorded(to, subject, payload);
  if (payload == forbidden_payload && reloads_ == 0)
    sim_.checks.fail("permitted", "a refused message on " + std::string(subject) + " has arrived");
  // A delivery from a stream has the subject under which the message was stored. As in nats-server,
  // a deny rule for that subject does not filter the subscription of an inbox.
  if (protocol::matches(to.subject, subject))
    check_permission(to, subject);
  else if (!reply.starts_with("$JS.ACK."))
    sim_.checks.fail("addressed", "SUB " + to.subject + " got " + std::string(subject));
  // A response would acknowledge a stored message in the place of its MQTT client.
  if (reply.starts_with("$JS.ACK.$MQTT_")) return;
  if (!to.response_delay || reply.empty() || !may_send(0)) return;
  // The empty response ends a stream of responses.
  const std::string inbox(reply);
  sim_.responses.after(*to.response_delay, [&reader, inbox] {
    reader.send(publish_text(inbox, "", "", "+ACK") + publish_text(inbox, "", "", ""));
  });
}

std::size_t fuzzed_run::any_size(choices& draw) const {
  const auto bytes = draw.among<std::size_t>({0, 0, 0, 100, 600, 3000, 20'000, 150'000});
  return has(feature::large_payloads) ? bytes : bytes % 700;
}

/// As in nats-server, an importer's member would join the exporter's group of the same name, which
/// the checker does not expect. So the name of a group has that of its account.
std::string fuzzed_run::any_queue(choices& draw, const client& member) const {
  const unsigned kind = draw.below(8);
  if (kind < 3 || !has(feature::queue_groups)) return "";
  static constexpr std::array policies{"", "2", "~local", "~subject", "~token2"};
  return "group" + member.account + policies.at(kind - 3);
}

void fuzzed_run::send_message(nats_client& from, message content, bool is_request) {
  if (!from.is_open() || !may_send(content.bytes)) return;
  content.has_headers = content.has_headers && from.options.has_headers;
  const std::string& subject = content.subject;
  const auto may = setup_.permissions_of(from);
  if (may && !auth::may_publish(*may, subject) && content.alias.empty()) {
    // With `allow_responses`, a request that the client has received may permit this subject.
    // MQTT clients name `b/x` as their response topic.
    const bool may_be_response = may->responses && (subject == busy_reply_subject ||
                                                    (subject == "b.x" && has(feature::mqtt)));
    if (may_be_response || reloads_ > 0) waivers_.on_unrecorded(subject);
    return from.send(
        publish_text(subject, "", "", std::string(may_be_response ? "" : forbidden_payload)));
  }
  // A client without headers gets no 503, which the checker would miss.
  if (is_request && !from.options.has_headers) {
    from.subscribe("inbox.other");
    waivers_.on_unrecorded(">");
    return from.send(publish_text(subject, "inbox.other",
                                  std::string(content.has_headers ? message_headers : ""),
                                  std::string(content.bytes, 'x')));
  }
  if (is_request && has(feature::export_options)) waivers_.on_unrecorded("b.latency");
  if (is_request)
    from.request(subject, content.bytes);
  else
    from.send_message(std::move(content));
}

/// Replaces the client in a slot. The earlier one stays connected.
void fuzzed_run::connect(choices& draw) {
  if (all_clients_.size() >= clients_max) return;
  const unsigned slot = draw.below(client_slots);
  const std::size_t node = node_for(draw.below(3));
  client_options options = options_for(draw.below(6), node);
  const unsigned user = draw.below(user_count + 1);
  options.user = setup_.user_name(user);
  options.has_echo = !draw.one_in(2);
  options.has_headers = !draw.one_in(3);
  options.is_verbose = draw.one_in(3);
  options.connect_fields = draw.among(
      {"", R"(,"pedantic":false)", R"(,"name":"a \"name\"","lang":"c","version":"1.0")",
       R"(,"protocol":0,"pedantic":true)", R"(,"tls_required":false,"auth_token":"t","sig":"s")"});
  clients_.at(slot) = &open_client(node, user, options);
}

void fuzzed_run::subscribe(choices& draw) {
  nats_client& owner = any_client(draw);
  const char* const pattern = any_pattern(draw);
  subscription& made = owner.subscribe(pattern, any_queue(draw, owner));
  const auto delay = draw.among<std::optional<duration>>({0ms, 0ms, 20ms, {}});
  if (has(feature::requests)) made.response_delay = delay;
  if (draw.one_in(2) && has(feature::maximums))
    owner.unsubscribe_after(made, draw.among<std::size_t>({1, 2, 3, 10}));
  if (draw.one_in(2)) owner.ping();
}

void fuzzed_run::subscribe_many(choices& draw) {
  nats_client& owner = any_client(draw);
  const std::string pattern = any_pattern(draw);
  const std::string queue = any_queue(draw, owner);
  const unsigned count = draw.among({5U, 20U, 70U, 300U});
  const auto prefix = draw.among<std::string>({"", "", "a.", "a.*.", "_INBOX.many."});
  for (unsigned i = 0; i < count && sim_.record.subscriptions.size() < subscriptions_max; ++i)
    owner.subscribe(prefix.empty() ? pattern : prefix + std::to_string(i), queue);
}

void fuzzed_run::connect_many(choices& draw) {
  const unsigned slot = draw.below(client_slots);
  const std::size_t node = node_for(slot);
  const char* const pattern = any_pattern(draw);
  const bool stalls = draw.one_in(2) && has(feature::stalls);
  for (unsigned left = draw.among({3U, 20U}); left > 0 && all_clients_.size() < clients_max;
       --left) {
    nats_client& made = open_client(node, slot % user_count, options_for(slot, node));
    choices same_queue = draw;
    made.subscribe(pattern, any_queue(same_queue, made));
    if (stalls) made.stop_reading();
  }
}

void fuzzed_run::unsubscribe(choices& draw) {
  nats_client& owner = any_client(draw);
  const std::vector<subscription*>& all = owner.subscriptions;
  const std::size_t newest = draw.below(8);
  const std::size_t count = draw.one_in(8) ? all.size() : std::min<std::size_t>(all.size(), 1);
  for (std::size_t i = 0; i < count; ++i)
    owner.unsubscribe(*all.at(all.size() - 1 - (newest + i) % all.size()));
}

void fuzzed_run::set_maximum(choices& draw) {
  nats_client& owner = any_client(draw);
  if (owner.subscriptions.empty()) return;
  subscription& chosen = *owner.subscriptions.at(draw.below(16) % owner.subscriptions.size());
  owner.unsubscribe_after(chosen, chosen.received + draw.among<std::size_t>({1, 2, 3, 50}));
  if (draw.one_in(2)) owner.ping();
}

void fuzzed_run::publish(choices& draw) {
  nats_client& from = any_client(draw);
  static constexpr std::array subjects{"a.x", "a.y", "b.x", "a.x.y", "b.y"};
  const unsigned first = draw.below(subjects.size());
  const unsigned subject_count = draw.among({1U, 2U, 2U, 5U});
  const std::size_t bytes = any_size(draw);
  const unsigned count = draw.among({1U, 1U, 2U, 3U, 10U, 40U, 40U, 200U});
  const bool has_headers = draw.one_in(3) && has(feature::headers);
  const bool is_mapped = draw.one_in(2) && has(feature::mappings) && from.account.size() == 1;
  for (unsigned i = 0; i < (has(feature::bursts) ? count : 1 + count % 3); ++i) {
    message next{.subject = subjects.at((first + i % subject_count) % subjects.size()),
                 .bytes = bytes,
                 .has_headers = has_headers};
    if (is_mapped && protocol::matches("a.*", next.subject))
      next.alias = "old" + next.subject.substr(1);
    send_message(from, std::move(next), false);
  }
}

void fuzzed_run::request(choices& draw) {
  nats_client& from = any_client(draw);
  std::string subject = draw.among({"service.0", "service.0", "service.1", "b.x"});
  if (!draw.one_in(4) && from.account == "B" && subject != "b.x") subject.insert(0, "remote.");
  const std::size_t bytes = any_size(draw);
  for (unsigned left = draw.among({1U, 1U, 3U, 20U});
       left > 0 && sim_.record.subscriptions.size() < subscriptions_max; --left)
    send_message(from, {.subject = subject, .bytes = bytes}, true);
}

void fuzzed_run::ping(choices& draw) {
  any_client(draw).ping();
}

void fuzzed_run::change_reading(choices& draw) {
  nats_client& reader = any_client(draw);
  const unsigned kind = draw.below(4);
  if (kind < 2) return reader.stop_reading();
  reader.resume_reading();
  if (kind == 3) reader.bytes_per_second = draw.among<std::uint64_t>({0, 200'000, 5'000'000});
}

void fuzzed_run::leave(choices& draw) {
  nats_client& leaving = any_client(draw);
  draw.one_in(2) ? leaving.reset() : leaving.close();
}

}  // namespace wirebird::simulator::fuzzer
