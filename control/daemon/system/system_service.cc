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
  if (role == protocol::broker_role) return {.is_broker = true, .lacks_storage = false};
  return {
      .is_broker = !has_jetstream && role.empty() && name.ends_with(protocol::broker_name_suffix),
      .lacks_storage = !has_jetstream};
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
      make_page_(std::move(make_page)),
      context_{.number = first_number(), .active_servers = 1},
      commands_(server_id_, orders, std::bind_front(&system_service::with_snapshot, this),
                context_),
      server_(std::move(server)),
      events_(loop, std::bind_front(&system_service::with_snapshot, this), publisher(), context_),
      timer_(loop),
      pause_(first_pause) {
  if (server_.engine) engine_.emplace(loop, server_id_, server_.engine, publisher());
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
    broker_->accept_messages_up_to(engine_requests::response_bytes_max);
  }
  broker_->start(subjects);
  if (limits_)
    limits_->start();
  else
    events_.announce_all();
  pause_ = first_pause;
  set_timer();
  // The previous control may have ended before it published the event.
  with_snapshot({}, [this](const snapshot& from) {
    if (from.server.lame_duck) publish_about_server(lame_duck_suffix, from);
  });
}

void system_service::with_snapshot(const rows_wanted& rows,
                                   std::function<void(const snapshot&)> user) {
  const auto render = [user = std::move(user)](const snapshot& from) {
    user(from);
    return page{};
  };
  make_page_({.rows = rows, .render = render, .is_short = true}, [](const page&) {});
}

void system_service::on_message(const broker_client::message& one) {
  if (observer_ && one.subject.starts_with(observer_inbox_)) return observer_(one);
  if (engine_ && engine_->on_message(one)) return;
  if (one.headers.size() + one.body.size() > broker_client::request_bytes_max) return;
  if (limits_ && limits_->on_message(one.subject, one.body)) return;
  if (!one.subject.starts_with(event_prefix)) {
    answer(one);
    return;
  }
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
  context_.nodes_if_any_lacks_storage = others_.nodes_if_any_lacks_storage();
}

bool system_service::begin_request(const std::string& account) {
  if (!account.empty() && !under_way_.contains(account) && under_way_.size() > asking_accounts_max)
    return false;
  std::size_t& waiting = under_way_[account];
  if (waiting == (account.empty() ? under_way_max : of_account_max)) return false;
  ++waiting;
  return true;
}

void system_service::end_request(const std::string& account) {
  if (--under_way_[account] == 0) under_way_.erase(account);
}

void system_service::answer(const broker_client::message& one) {
  const bool is_for_all = one.reply.empty() && one.subject.ends_with(statsz_suffix);
  if (one.reply.empty() && !is_for_all) return;
  const std::string_view named = account_of_request(one.subject);
  const bool is_imported = one.reply.starts_with(client_reply_prefix);
  const bool is_own_account = is_imported && server_.accounts()->has(named);
  // Other imported requests come from accounts to which the operator has exported them.
  const std::string asker(is_own_account ? named : is_imported ? " " : "");
  if (!begin_request(asker)) return;
  const auto respond = [this, asker, to = std::string(is_for_all ? statsz_subject_ : one.reply),
                        headers = accepts_encodings(one.headers) ? identity_encoding
                                                                 : ""](const std::string& text) {
    end_request(asker);
    if (!text.empty()) broker_->publish(to, headers, text);
  };
  const audience readers =
      is_for_all || one.reply.starts_with(event_prefix) ? audience::servers : audience::requester;
  if (commands_.serves(one.subject))
    commands_.run(one.subject, one.body, respond);
  else if (auto plan = plan_answer(one.subject, one.body, context_, is_own_account, readers))
    make_page_(std::move(*plan), [respond](const page& made) { respond(made.body); });
  else
    respond("");
}

void system_service::publish_statsz() {
  auto plan = plan_answer("$SYS.REQ.SERVER.PING", "", context_, false, audience::servers);
  make_page_(std::move(*plan), [this, broker = broker_](const page& made) {
    // It may have waited for the storage engine, and must not follow the SHUTDOWN event.
    if (!is_ending_) broker->publish(statsz_subject_, "", made.body);
  });
}

void system_service::on_client(client_report client) {
  if (broker_) events_.on_client(std::move(client));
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
  with_snapshot({}, [this](const snapshot& from) { publish_about_server(lame_duck_suffix, from); });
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
