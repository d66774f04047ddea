#include "control/daemon/system/system_service.hh"

#include "control/daemon/system/server_text.hh"
#include "protocol/headers.hh"
#include "protocol/json_reader.hh"
#include "protocol/plane/messages.hh"
#include "protocol/statsz_role.hh"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

namespace wirebird::control {

namespace {

// The pauses of nats-server: short at first, so that servers that start soon know each other.
constexpr auto first_pause = std::chrono::milliseconds(250);
constexpr auto longest_pause = std::chrono::seconds(30);

constexpr std::string_view request_prefix = "$SYS.REQ.SERVER.";
constexpr std::string_view statsz_request = "$SYS.REQ.SERVER.PING.STATSZ";
constexpr std::string_view event_prefix = "$SYS.SERVER.";
constexpr std::string_view statsz_suffix = ".STATSZ";
constexpr std::string_view shutdown_suffix = ".SHUTDOWN";
constexpr std::string_view lame_duck_suffix = ".LAMEDUCK";
/// Servers make such replies for clients of other accounts.
constexpr std::string_view client_reply_prefix = "_R_.";
constexpr const char* identity_encoding = "NATS/1.0\r\nContent-Encoding: identity\r\n\r\n";

/// The client accepts compressed answers. Ours are as they are, and say so.
bool accepts_encodings(std::string_view headers) {
  for (const auto& [name, value] : protocol::headers(headers))
    if (name == "Accept-Encoding") return true;
  return false;
}

active_servers::role role_of_sender(std::string_view message) {
  std::string name;
  bool has_jetstream = false;
  std::string role;
  const std::array of_server{protocol::json_member{"jetstream", &has_jetstream},
                             protocol::json_member{"name", &name}};
  const protocol::json_members server{of_server};
  const std::array<protocol::json_member, 2> members{
      {{"server", &server}, {protocol::role_key, &role}}};
  if (!protocol::read_json_object(message, members)) return {};
  if (role == protocol::broker_role || role == protocol::node_role)
    return {.is_broker = role == protocol::broker_role,
            .lacks_storage = false,
            .is_node = role == protocol::node_role};
  return {
      .is_broker = !has_jetstream && role.empty() && name.ends_with(protocol::broker_name_suffix),
      .lacks_storage = !has_jetstream,
      .is_node = false};
}

/// The budgets of requests and replies follow the size of a worker's arena.
std::size_t arena_bytes_of(const snapshot& from) {
  constexpr std::size_t least = std::size_t{8} << 20U;
  constexpr std::size_t most = std::size_t{1} << 30U;
  return from.workers.empty() ? least : std::clamp(from.workers[0].arena_limit, least, most);
}

/// Numbers of messages begin above those of an earlier control of the same server.
std::uint64_t first_number() {
  const auto now = std::chrono::steady_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

}  // namespace

system_service::system_service(boost::asio::io_context& loop, std::string server_id,
                               order_sender& orders, server_access server, page_maker make_page)
    : server_id_(std::move(server_id)),
      statsz_subject_(std::string(event_prefix) + server_id_ + std::string(statsz_suffix)),
      engine_events_subject_(protocol::engine_events_subject(server_id_)),
      make_page_(std::move(make_page)),
      context_{.number = first_number(), .active_servers = 1},
      commands_(server_id_, orders, std::bind_front(&system_service::with_snapshot, this),
                context_),
      server_(std::move(server)),
      events_(loop, std::bind_front(&system_service::with_snapshot, this), publisher(), context_),
      timer_(loop),
      pause_(first_pause) {
  if (server_.engine)
    engine_.emplace(
        loop, server_id_, [this] { return follow_engine(); }, publisher());
  if (server_.peers)
    limits_.emplace(loop, server_id_, server_, publisher(), [this] { events_.announce_all(); });
}

system_publisher system_service::publisher() {
  return [this](std::string_view subject, std::string_view body, std::string_view reply) {
    return broker_ && broker_->publish(subject, "", body, reply);
  };
}

void system_service::observe(std::string inbox, broker_client::receiver observer) {
  observer_inbox_ = std::move(inbox);
  observer_ = std::move(observer);
}

void system_service::connect(broker_client::socket connected) {
  const auto receive = [this](const broker_client::message& one) { on_message(one); };
  broker_ = std::make_shared<broker_client>(std::move(connected), receive);
  broker_->on_written = [this] { requests_.advance(); };
  events_.connect(broker_);
  std::vector<std::string> subjects = subjects_of_requests(server_id_);
  for (std::string& each : commands_.subjects()) subjects.push_back(std::move(each));
  for (const std::string_view suffix : {statsz_suffix, shutdown_suffix, lame_duck_suffix})
    subjects.push_back(std::string(event_prefix) + "*" + std::string(suffix));
  if (limits_)
    for (std::string& each : limits_->subjects()) subjects.push_back(std::move(each));
  if (observer_) subjects.push_back(observer_inbox_ + "*");
  broker_->accept_messages_up_to(protocol::plane::broker_message_bytes_max);
  if (engine_) {
    subjects.push_back(engine_->subject());
    subjects.push_back(engine_events_subject_);
    broker_->accept_messages_up_to(engine_requests::response_bytes_max);
  }
  broker_->start(subjects);
  if (!engine_prefix_.empty()) broker_->follow(engine_prefix_ + "*");
  if (limits_)
    limits_->start();
  else
    events_.announce_all();
  pause_ = first_pause;
  set_timer();
  // The previous control may have ended before it published the event.
  with_snapshot({.accounts = true}, [this](const snapshot& from) {
    if (from.server.lame_duck) publish_lame_duck(from);
  });
}

protocol::plane::engine_settings system_service::follow_engine() {
  protocol::plane::engine_settings engine = server_.engine();
  const std::string prefix = std::string(request_prefix) + engine.id + ".";
  if (!engine.id.empty() && std::exchange(engine_prefix_, prefix) != prefix && broker_)
    broker_->follow(prefix + "*");
  return engine;
}

void system_service::with_snapshot(const rows_wanted& rows,
                                   std::function<void(const snapshot&)> user) {
  const auto render = [user = std::move(user)](const snapshot& from) {
    user(from);
    return page{};
  };
  make_page_("", {.rows = rows, .render = render, .is_short = true}, [](const page&) {});
}

void system_service::on_message(const broker_client::message& one) {
  if (observer_ && one.subject.starts_with(observer_inbox_)) return observer_(one);
  if (engine_ && engine_->on_message(one)) return;
  if (limits_ && limits_->on_message(one.subject, one.body)) return;
  if (one.subject == engine_events_subject_) return on_engine_event(one.body);
  if (one.subject.starts_with(event_prefix)) return on_event(one);
  if (engine_prefix_.empty() || !one.subject.starts_with(engine_prefix_)) return on_request(one);
  const std::string subject = std::string(request_prefix) + server_id_ + "." +
                              std::string(one.subject.substr(engine_prefix_.size()));
  broker_client::message renamed = one;
  renamed.subject = subject;
  on_request(renamed);
}

void system_service::on_engine_event(std::string_view json) {
  using enum engine_reports::event_kind;
  const auto kind =
      context_.engine.on_event(json, follow_engine().restarts, engine_reports::clock::now());
  if (kind == end) with_snapshot({}, [this](const snapshot& from) { publish_engine_end(from); });
  if (kind != first_statistics && kind != statistics) return;
  // A new engine knows no other server, and they see no new ID that would make them report.
  if (kind == first_statistics) broker_->publish(statsz_request, "", "");
  publish_statsz();
  pause_ = longest_pause;
  set_timer();
}

void system_service::on_event(const broker_client::message& one) {
  const std::string_view rest = one.subject.substr(event_prefix.size());
  const std::string_view id = rest.substr(0, rest.find('.'));
  if (id == server_id_) return;
  if (observer_) observer_(one);
  const auto now = active_servers::clock::now();
  if (!rest.ends_with(statsz_suffix)) {
    others_.on_shutdown(id);
    if (limits_) limits_->on_leaving(id);
  } else if (others_.on_figures(id, now, role_of_sender(one.body))) {
    count_servers(now);
    publish_statsz();  // so that a new server knows this one at once
    if (limits_) limits_->on_new_server();
  }
  count_servers(now);
}

void system_service::count_servers(active_servers::clock::time_point now) {
  context_.active_servers = others_.count(now) + 1;
}

void system_service::on_request(const broker_client::message& one) {
  const bool is_for_all = one.reply.empty() && one.subject.ends_with(statsz_suffix);
  if (one.reply.empty() && !is_for_all) return;
  const std::string_view named = account_of_request(one.subject);
  const bool is_imported = one.reply.starts_with(client_reply_prefix);
  const bool is_own_account = is_imported && server_.accounts()->has(named);
  // Other imported requests come from accounts to which the operator has exported them.
  const requester from{std::string(is_own_account ? named
                                   : is_imported  ? " "
                                                  : ""),
                       std::string(one.reply),
                       accepts_encodings(one.headers) ? identity_encoding : ""};
  const auto refuse = [&](const request_error& error) {
    if (!is_for_all) broker_->send(from.inbox, from.headers, error_reply(error));
  };
  if (one.headers.size() + one.body.size() > broker_client::request_bytes_max)
    return refuse({400, "the request exceeds 64 KiB"});
  constexpr std::size_t task_bytes = 256;
  const auto arrived = request_queue::clock::now();
  const auto run = [this, from, arrived, subject = std::string(one.subject),
                    body = std::string(one.body)] {
    // A command such as KICK has an effect that counts even if its sender has stopped waiting.
    if (from.inbox.empty() || commands_.serves(subject) || !requests_.is_overdue(arrived))
      return answer(from, subject, body);
    reply(from, error_reply({503, "the request has waited too long"}));
  };
  request_queue::task start{task_bytes + one.subject.size() + one.reply.size() + one.body.size(),
                            run, arrived};
  if (!requests_.add(from.account, std::move(start), arena_bytes_of(server_.recent()) / 8))
    refuse({429, "too many requests are waiting"});
}

void system_service::answer(const requester& to, const std::string& subject,
                            const std::string& body) {
  const auto respond = [this, to](std::string text) { reply(to, std::move(text)); };
  if (to.inbox.empty()) return publish_statsz(body, [respond] { respond(""); });
  if (commands_.serves(subject)) return commands_.run(subject, body, respond);
  const bool is_own_account = !to.account.empty() && to.account == account_of_request(subject);
  const audience readers =
      to.inbox.starts_with(event_prefix) ? audience::servers : audience::requester;
  auto plan = plan_answer(subject, body, context_, is_own_account, readers);
  if (!plan) return respond("");
  const rows_wanted& rows = plan->rows;
  const bool names_id = rows.lookup && *rows.lookup < protocol::plane::name_key_bit;
  // An account renders one list at a time, which leaves the second thread to the others.
  const bool is_list = plan->lists || ((rows.open || rows.closed) && !names_id);
  const std::shared_ptr<const engine_query> engine = plan->engine;
  const auto on_page = [respond](page made) { respond(std::move(made.body)); };
  if (!engine || engine->name != "PROFILEZ")
    return make_page_(is_list ? to.account : "", std::move(*plan), on_page);
  // A profile occupies the engine for seconds, so the plan first runs without the engine. Its page
  // is empty if the request selects only other servers.
  page_plan trial = *plan;
  trial.engine = nullptr;
  make_page_("", std::move(trial), [this, whole = std::move(*plan), on_page](const page& tried) {
    if (tried.body.empty()) return on_page(tried);
    make_page_("", whole, on_page);
  });
}

std::string system_service::error_reply(const request_error& error) {
  return envelope(server_.recent(), ++context_.number, "", error);
}

void system_service::reply(const requester& to, std::string text) {
  if (text.empty()) return requests_.finish(to.account, {});
  constexpr std::size_t short_bytes = 4096;  // an error would save no memory
  const std::size_t budget = arena_bytes_of(server_.recent()) / 4;
  const std::size_t bytes_max = std::min(budget, engine_requests::response_bytes_max);
  std::size_t bytes = text.size() + std::string_view(to.headers).size();
  if (bytes > bytes_max)
    text = error_reply({500, "the answer exceeds " + std::to_string(bytes_max >> 20U) +
                                 " MiB; ask with `limit` and `offset`"});
  else if (bytes > short_bytes && !requests_.has_room_for_reply(to.account, bytes, budget))
    text = error_reply({429, "too many large answers are waiting"});
  bytes = text.size();
  requests_.finish(to.account, {bytes, [this, to, text = std::move(text)] {
                                  broker_->send(to.inbox, to.headers, text);
                                }});
}

void system_service::publish_statsz(std::string_view filter, std::function<void()> then) {
  page_plan plan =
      plan_answer(statsz_request, filter, context_, false, audience::servers).value_or(page_plan{});
  plan.is_short = true;
  plan.render = [this, render = std::move(plan.render)](const snapshot& from) {
    publish_event(render(from).body, from);
    return page{};
  };
  make_page_("", std::move(plan), [then = std::move(then)](const page&) {
    if (then) then();
  });
}

void system_service::publish_event(const std::string& event, const snapshot& from) {
  // It may have waited for the storage engine, and must not follow the SHUTDOWN event.
  if (is_ending_) return;
  const protocol::plane::engine_settings& engine = from.server.engine;
  if (!engine.peer_name.empty()) neighbours_.update(from, others_, server_.send);
  if (event.empty()) return;
  broker_->publish(statsz_subject_, "", event);
  if (engine.peer_name.empty()) return;
  // The event has made the other servers take the engine for online.
  using enum engine_reports::engine_state;
  const auto state = context_.engine.state(engine, engine_reports::clock::now());
  if (state == starting || state == down) publish_engine_end(from);
}

void system_service::publish_engine_end(const snapshot& from) {
  broker_->publish(std::string(event_prefix) + engine_alias(from) + std::string(shutdown_suffix),
                   "", engine_end_event(from));
}

void system_service::publish_lame_duck(const snapshot& from) {
  publish_about_server(lame_duck_suffix, from);
  // The other servers now take the engine for offline, although it still serves its streams.
  if (!from.server.engine.peer_name.empty())
    publish_event(node_event(from, ++context_.number, context_.active_servers, context_.engine),
                  from);
}

void system_service::on_client(client_report client) {
  if (broker_) events_.on_client(std::move(client), *server_.accounts());
}

void system_service::on_lost_events() {
  if (broker_) events_.announce_all();
}

void system_service::publish_about_server(std::string_view suffix, const snapshot& from) {
  broker_->publish(std::string(event_prefix) + server_id_ + std::string(suffix), "",
                   server_message(from, ++context_.number));
}

void system_service::tell_lame_duck() {
  if (!broker_) return;
  with_snapshot({.accounts = true}, [this](const snapshot& from) { publish_lame_duck(from); });
}

void system_service::tell_end(std::function<void()> then) {
  is_ending_ = true;
  if (!broker_) return then();
  with_snapshot({}, [this, then = std::move(then)](const snapshot& from) {
    publish_about_server(shutdown_suffix, from);
    broker_->when_taken(then);
  });
}

void system_service::set_timer() {
  timer_.expires_after(pause_);
  timer_.async_wait([this](boost::system::error_code error) {
    if (error) return;
    count_servers(active_servers::clock::now());
    publish_statsz();
    pause_ = std::min<std::chrono::milliseconds>(2 * pause_, longest_pause);
    set_timer();
  });
}

}  // namespace wirebird::control
