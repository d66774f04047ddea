#include "control/daemon/tier/observer.hh"

#include "control/daemon/system/requests.hh"
#include "control/daemon/tier/peer_search.hh"
#include "control/daemon/tier/peer_secrets.hh"
#include "control/daemon/tier/reports.hh"

#include <charconv>
#include <memory>
#include <utility>

namespace wirebird::control::tier {

namespace {

page refusal(unsigned status, std::string text) {
  return {.status = status,
          .content_type = "text/plain; charset=utf-8",
          .body = std::move(text),
          .no_sniff = true};
}

}  // namespace

observer::observer(boost::asio::io_context& loop, const std::string& server_id,
                   surroundings dependencies)
    : dependencies_(std::move(dependencies)),
      inbox_("$SYS._TIER." + server_id + "."),
      roster_(server_id, read_clocks()),
      round_timer_(loop),
      tick_timer_(loop),
      // Above the numbers of an earlier control, whose answers may still arrive.
      last_number_(static_cast<std::uint64_t>(clock::now().time_since_epoch().count())),
      census_(census_actions()) {
  tick();
}

stream_census::actions observer::census_actions() {
  const auto subject = [](const std::string& id, const char* kind) {
    return "$SYS.REQ.SERVER." + id + "." + kind;
  };
  return {.ask_for_totals =
              [this, subject](const std::string& id) {
                if (!is_subject_token(id)) return;
                send_to(id, {subject(id, "JSZ"), ""}, std::nullopt, [this, id](const page& answer) {
                  if (answer.status == 200) census_.on_totals(id, answer.body, read_clocks());
                });
              },
          .read_list =
              [this, subject](const std::string& id) {
                // These two say which viewers may see the list.
                for (const char* kind : {"VARZ", "NODEZ"})
                  dependencies_.publish(subject(id, kind), "", inbox_ + kind);
                send_to(id, {subject(id, "JSZ"), streams::listing_options(true)},
                        streams::selection(query("limit=1")), [](const page&) {});
              },
          .forget_list = [this](const std::string& id) { samples_.erase(id); }};
}

void observer::tick() {
  const moment now = read_clocks();
  roster_.review(dependencies_.cluster(), now);
  while (!open_.empty() && open_.begin()->second.deadline <= now.steady)
    open_.extract(open_.begin())
        .mapped()
        .user(refusal(504, "the node has not answered in time, or its answer is above 2 MiB"));
  std::erase_if(samples_, [this](const auto& each) { return roster_.find(each.first) == nullptr; });
  if (roster_.nodes().size() > 1) census_.on_tick(roster_, dependencies_.has_engine(), now);
  tick_timer_.expires_after(std::chrono::seconds(1));
  tick_timer_.async_wait([this](boost::system::error_code error) {
    if (!error) tick();
  });
}

void observer::on_message(const broker_client::message& one) {
  const std::string_view kind = one.subject.substr(one.subject.rfind('.') + 1);
  std::uint64_t number = 0;
  if (std::from_chars(kind.data(), kind.data() + kind.size(), number).ec == std::errc())
    on_node_answer(number, one.body);
  else
    read_report(roster_, kind, one.body, read_clocks());
}

void observer::on_request(const query& asked, const viewer& asking, respond user) {
  after_round([this, asked, asking, user = std::move(user)] { answer(asked, asking, user); });
}

void observer::after_round(std::function<void()> user) {
  if (awaited_ == 0 && clock::now() - round_at_ < round_lifetime) return user();
  waiting_.push_back(std::move(user));
  if (awaited_ == 0) begin_round();
}

void observer::begin_round() {
  constexpr auto links_interval = std::chrono::milliseconds(1500);
  const moment now = read_clocks();
  round_at_ = now.steady;
  awaited_ = 1;
  roster_.review(dependencies_.cluster(), now);
  // A server's name must be known before the links to it are read.
  ask_all("STATSZ");
  ask_all("NODEZ");
  ask_all("TRAFFICZ", R"({"limit":50,"auth":true})");
  if (now.steady - links_at_ >= links_interval) {
    links_at_ = now.steady;
    for (const char* kind : {"VARZ", "ROUTEZ", "LEAFZ", "GATEWAYZ"}) ask_all(kind);
  }
  if (roster_.nodes().size() == 1) return advance_round();
  round_timer_.expires_after(round_wait);
  round_timer_.async_wait([this](boost::system::error_code) { advance_round(); });
}

void observer::ask_all(const std::string& kind, std::string_view body) {
  const node_request asked{"$SYS.REQ.SERVER.PING." + kind, std::string(body)};
  const bool is_sent = dependencies_.publish(asked.subject, asked.body, inbox_ + kind);
  if (is_sent && kind == "STATSZ") roster_.on_asked(read_clocks());
  ++awaited_;
  ask_self(asked, [this, kind](const page& response) {
    read_report(roster_, kind, response.body, read_clocks());
    advance_round();
  });
}

void observer::ask_self(const node_request& asked, respond user) {
  if (auto plan = plan_answer(asked.subject, asked.body, context_))
    dependencies_.show(std::move(*plan), std::move(user));
  else
    user({});
}

void observer::advance_round() {
  if (--awaited_ > 0) return;
  roster_.review(dependencies_.cluster(), read_clocks());
  for (const auto& each : std::exchange(waiting_, {})) each();
}

void observer::answer(const query& asked, const viewer& asking, const respond& user) {
  try {
    if (asked.text("node").empty() && asked.text("endpoint").empty())
      return user({.body = render_tierz(roster_, asking, read_clocks(), asked.boolean("auth"))});
    ask_node(asked, asking, user);
  } catch (const bad_query& wrong) {
    user(refusal(400, wrong.what()));
  }
}

void observer::ask_node(const query& asked, const viewer& asking, const respond& user) {
  const node* const target = roster_.find(asked.text("node"));
  if (target == nullptr || !target->is_server)
    return user(refusal(404, "node must be the id of a server that /tierz lists"));
  if (target->access.needs_login && !asking.has_logged_in && !asking.is_operator)
    return user(refusal(403, target->name + " shows its details only to viewers who log in"));
  if (!admits(roster_, *target, asking))
    return user(refusal(403, "the monitoring of " + target->name + " does not admit your address"));
  if (asked.text("endpoint") == "historyz" && !target->has_insight())
    return user({.body = render_observed_history(*target, history_seconds(asked), read_clocks())});
  const node_request request = request_for_endpoint(*target, asked);
  std::optional<streams::selection> listing;
  if (is_listed_by_jsz(*target, asked)) listing.emplace(asked);
  if (std::optional<std::string> remembered = last_streams(*target, asked))
    return user({.body = std::move(*remembered)});
  if (target->is_gone()) return user(refusal(502, target->name + " is not connected"));
  // The workers themselves search the subscriptions.
  if (!lists::list_query::is_in(asked) || asked.text("endpoint") == "subsz")
    return send_to(target->id, request, listing, user);
  const auto send = [this, id = target->id, listing](const node_request& one, const respond& next) {
    send_to(id, one, listing, next);
  };
  const bool is_whole = listing || asked.text("endpoint") == "accstatz";
  std::make_shared<peer_search>(asked, request, is_whole, send, user)->start();
}

void observer::send_to(const std::string& node_id, const node_request& request,
                       std::optional<streams::selection> listing, const respond& user) {
  if (open_.size() == node_requests_max)
    return user(refusal(503, "too many requests wait for other nodes"));
  const std::uint64_t number = ++last_number_;
  const bool is_self = node_id == roster_.own_id();
  if (!is_self &&
      !dependencies_.publish(request.subject, request.body, inbox_ + std::to_string(number)))
    return user(refusal(503, "this server cannot send requests in the system account now"));
  open_[number] = {node_id, clock::now() + node_timeout, user, std::move(listing)};
  if (is_self)
    ask_self(request,
             [this, number](const page& response) { on_node_answer(number, response.body); });
}

void observer::on_node_answer(std::uint64_t number, std::string_view json) {
  const auto found = open_.find(number);
  if (found == open_.end()) return;
  std::optional<opened_answer> opened = open_answer(json);
  const node* const asked = roster_.find(found->second.node_id);
  if (!opened || asked == nullptr || opened->server_id != asked->id) return;
  const open_request open = std::move(open_.extract(found).mapped());
  if (!opened->error.empty()) return open.user(refusal(400, opened->error));
  if (open.listing) return open.user({.body = list_streams(open, json)});
  open.user({.body = without_secrets(*asked, std::move(opened->data), dependencies_.own_users())});
}

std::optional<std::string> observer::last_streams(const node& of, const query& asked) const {
  const auto found = samples_.find(of.id);
  const bool is_down = of.is_gone() || of.state == node_state::silent;
  if (asked.text("endpoint") != "streamz" || !is_down || found == samples_.end())
    return std::nullopt;
  std::string whole = streams::render_streamz(found->second, streams::selection(asked), of.id,
                                              read_clocks().wall_ns, true);
  if (!lists::list_query::is_in(asked)) return whole;
  return lists::json_selection("streamz", asked).applied_to(whole);
}

std::string observer::list_streams(const open_request& open, std::string_view jsz) {
  const std::int64_t now_ns = read_clocks().wall_ns;
  streams::sample unkept;
  const bool is_kept = samples_.contains(open.node_id) || samples_.size() < samples_max;
  streams::sample& latest = is_kept ? samples_[open.node_id] : unkept;
  // Many readers must not fill the history with the last few seconds.
  if (const std::int64_t now_ms = now_ns / 1'000'000; now_ms / 1000 != latest.time_ms / 1000)
    latest = streams::read_sample(jsz, latest, now_ms);
  return streams::render_streamz(latest, *open.listing, open.node_id, now_ns, false);
}

}  // namespace wirebird::control::tier
