#include "tests/simulator/clients/nats_client.hh"

#include "tests/simulator/simulation.hh"

#include <charconv>

namespace wirebird::simulator {

namespace {

constexpr std::string_view inbox_prefix = "inbox.";

/// returns: the number at the front of the text, or SIZE_MAX.
std::size_t leading_number(std::string_view text) {
  std::size_t value = SIZE_MAX;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

nats_client::nats_client(simulation& world, node& server, const client_options& given)
    : client(world, server, given, client_port) {
  if (!options.sends_connect) return;
  send(options.is_verbose ? R"(CONNECT {"verbose":true)" : R"(CONNECT {"verbose":false)");
  send(R"(,"protocol":1)");
  if (options.has_headers) send(R"(,"headers":true,"no_responders":true)");
  if (!options.has_echo) send(R"(,"echo":false)");
  if (!user.empty()) send(R"(,"pass":"secret","user":")" + user + "\"");
  send(options.connect_fields + "}\r\n");
}

subscription& nats_client::subscribe(const std::string& subject, const std::string& queue) {
  subscription& made =
      world_.record.add(subscription{.owner = this, .subject = subject, .queue = queue});
  send("SUB " + subject + " " + queue + " " + std::to_string(made.sid) + "\r\n");
  unconfirmed_.push_back(&made.confirmed);
  subscriptions.push_back(&made);
  return made;
}

subscription& nats_client::serve(const std::string& subject, const std::string& queue,
                                 duration delay) {
  subscription& made = subscribe(subject, queue);
  made.response_delay = delay;
  return made;
}

void nats_client::unsubscribe(subscription& left) {
  if (left.ended && (left.max == 0 || left.end_confirmed)) return;
  if (!left.ended) left.ended = world_.record.stamp();
  if (!left.gone) left.gone = left.max == 0 ? left.ended : world_.record.stamp();
  send("UNSUB " + std::to_string(left.sid) + "\r\n");
  unconfirmed_.push_back(&left.end_confirmed);
}

void nats_client::unsubscribe_after(subscription& limited, std::size_t max) {
  if (limited.ended) return;
  limited.ended = world_.record.stamp();
  limited.max = max;
  send("UNSUB " + std::to_string(limited.sid) + " " + std::to_string(max) + "\r\n");
  unconfirmed_.push_back(&limited.max_confirmed);
}

message& nats_client::send_message(message content) {
  content.publisher = this;
  message& made = world_.record.add(std::move(content));
  const std::string payload = payload_of(made);
  const std::string_view headers = made.has_headers ? message_headers : "";
  std::string line = made.has_headers ? "HPUB " : "PUB ";
  line += (made.alias.empty() ? made.subject : made.alias) + " ";
  if (made.inbox != nullptr) line += made.inbox->subject + " ";
  if (made.has_headers) line += std::to_string(headers.size()) + " ";
  send(line.append(std::to_string(headers.size() + payload.size()))
           .append("\r\n")
           .append(headers)
           .append(payload)
           .append("\r\n"));
  if (is_open()) made.stream_end = sent_bytes();
  unconfirmed_.push_back(&made.confirmed);
  return made;
}

message& nats_client::publish(const std::string& subject, std::size_t bytes, bool has_headers) {
  return send_message({.subject = subject, .bytes = bytes, .has_headers = has_headers});
}

message& nats_client::request(const std::string& subject, std::size_t bytes) {
  subscription& inbox =
      subscribe(std::string(inbox_prefix) + std::to_string(world_.record.subscriptions.size()));
  inbox.request = &send_message({.subject = subject, .bytes = bytes, .inbox = &inbox});
  return *inbox.request;
}

message& nats_client::respond(message& request, const std::string& reply, std::size_t bytes) {
  return send_message({.subject = reply, .bytes = bytes, .response_to = &request});
}

void nats_client::flood(const std::string& subject, std::size_t bytes, std::size_t count) {
  flood(count, [this, subject, bytes] { publish(subject, bytes); });
}

void nats_client::flood(std::size_t count, std::function<void()> send_one) {
  flood_left_ = count;
  flood_one_ = std::move(send_one);
  on_writable();
}

void nats_client::on_writable() {
  for (; flood_left_ > 0 && is_open() && backlog() < 2 * send_buffer_bytes; --flood_left_)
    flood_one_();
}

void nats_client::ping(std::function<void()> on_pong) {
  pings_.push_back({time_.now(), std::exchange(unconfirmed_, {}), std::move(on_pong)});
  send("PING\r\n");
}

void nats_client::flush() {
  if (options.sends_connect) ping();
}

void nats_client::drop_callbacks() {
  on_message = nullptr;
  flood_left_ = 0;
  for (open_ping& each : pings_) each.on_pong = nullptr;
}

void nats_client::on_end() {
  for (subscription* const each : subscriptions) {
    if (!each->ended) each->ended = world_.record.stamp();
    if (!each->gone) each->gone = each->max == 0 ? each->ended : world_.record.stamp();
  }
}

void nats_client::on_pong() {
  if (pings_.empty())
    return world_.checks.fail("protocol", describe(*this) + " got a PONG without a PING");
  const open_ping answered = std::move(pings_.front());
  pings_.pop_front();
  longest_ping = std::max(longest_ping, time_.now() - answered.sent);
  world_.checks.on_pong(*this, answered.sent);
  const moment now = world_.record.stamp();
  for (moment* const each : answered.confirms) *each = now;
  if (answered.on_pong) answered.on_pong();
}

/// Any subscription of this client that matches the inbox may get the 503.
void nats_client::on_no_responders(std::string_view inbox) {
  history& record = world_.record;
  const std::size_t sid = inbox.starts_with(inbox_prefix)
                              ? leading_number(inbox.substr(inbox_prefix.size()))
                              : SIZE_MAX;
  message* const request =
      sid < record.subscriptions.size() ? record.subscriptions[sid].request : nullptr;
  if (request != nullptr && request->publisher == this) {
    ++request->no_responders;
  } else if (!accepts_unrecorded) {
    world_.checks.fail("intact", describe(*this) + " got a 503 on " + std::string(inbox));
  }
}

std::size_t nats_client::parse(std::string_view unparsed) {
  const std::size_t end = unparsed.find("\r\n");
  if (end == std::string_view::npos) return 0;
  const std::string_view line = unparsed.substr(0, end);
  if (line.starts_with("MSG ") || line.starts_with("HMSG "))
    return parse_message(line, unparsed.substr(end + 2));
  if (line == "PING") {
    if (options.sends_connect) send("PONG\r\n");
  } else if (line == "PONG") {
    on_pong();
  } else if (line.starts_with("INFO ")) {
    has_seen_lame_duck = line.find(R"("ldm":true)") != std::string_view::npos;
  } else if (line.starts_with("-ERR ") && may_be_closed) {
    errors.emplace_back(line);
  } else if (line != "+OK" || !options.is_verbose) {
    world_.checks.fail("protocol", describe(*this) + " got " + std::string(line.substr(0, 80)));
  }
  return end + 2;
}

std::size_t nats_client::parse_message(std::string_view line, std::string_view behind) {
  std::array<std::string_view, 6> words;
  std::size_t count = 0;
  for (std::string_view rest = line; !rest.empty() && count < words.size(); ++count) {
    words[count] = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(rest.size(), words[count].size() + 1));
  }
  const std::size_t total = leading_number(words[--count]);
  if (behind.size() < 2 || behind.size() - 2 < total) return 0;
  const std::size_t length = line.size() + total + 4;
  const std::size_t header_bytes = line[0] == 'H' ? leading_number(words[--count]) : 0;
  const std::string_view headers = behind.substr(0, header_bytes);
  const std::string_view payload = behind.substr(header_bytes, total - header_bytes);
  const std::size_t sid = leading_number(words[2]);
  if (sid == SIZE_MAX) return length;

  history& record = world_.record;
  subscription* const to = sid < record.subscriptions.size() ? &record.subscriptions[sid] : nullptr;
  const bool is_valid = to != nullptr && to->owner == this && behind.substr(total, 2) == "\r\n";
  if (is_valid && headers.starts_with("NATS/1.0 503")) {
    on_no_responders(words[1]);
    return length;
  }
  const std::string_view reply = count > 3 ? words[3] : "";
  // The server's copies of MQTT messages have the payloads of their originals.
  message* const what =
      accepts_unrecorded && words[1].starts_with('$') ? nullptr : record.find_message(payload);
  if (!is_valid || (what == nullptr && !accepts_unrecorded)) {
    world_.checks.fail("intact", describe(*this) + " got an unknown " + std::string(line));
    return length;
  }
  // Messages in front of the PONG may have left before the server read the UNSUB.
  if (to->max_confirmed && to->received + to->received_unrecorded >= to->max)
    world_.checks.fail("maximum", describe(*this) + " got one more " + std::string(line));
  if (to->max != 0 && !to->gone && to->received + to->received_unrecorded + 1 >= to->max)
    to->gone = record.stamp();
  if (what == nullptr) {
    ++to->received_unrecorded;
    if (on_unrecorded) on_unrecorded(*to, words[1], reply, payload);
    return length;
  }
  const delivery arrived{*what, *to, words[1], reply, headers, payload, record.stamp()};
  world_.checks.on_delivery(arrived);
  ++received;
  if (to->response_delay && !arrived.reply.empty())
    world_.responses.after(*to->response_delay,
                           [this, what, inbox = std::string(reply)] { respond(*what, inbox); });
  if (on_message) on_message(arrived);
  return length;
}

}  // namespace wirebird::simulator
