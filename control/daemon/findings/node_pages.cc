#include "control/daemon/findings/node_pages.hh"

#include "control/daemon/findings/rules.hh"
#include "protocol/json_access.hh"

#include <algorithm>
#include <vector>

namespace wirebird::control::findings {

namespace {

/// Only a server that makes findings has measurements. Another one would list its subscriptions.
bool has_measured_services(const tier::node& one) {
  return !one.findings.empty() && one.has_insight();
}

bool can_be_asked(const tier::node& one) {
  return one.is_server &&
         (one.state == tier::node_state::up || one.state == tier::node_state::leaving);
}

}  // namespace

bool node_pages::has_streams(const tier::node& one) {
  const auto found = one.members.find("jetstream");
  return found != one.members.end() && found->second == "true";
}

bool node_pages::is_down(const tier::node& one, tier::moment now) {
  return one.is_server && (one.state == tier::node_state::silent || is_recently_lost(one, now));
}

const node_pages::sources& node_pages::of(const std::string& id) const {
  static const sources none;
  const auto found = by_node_.find(id);
  return found != by_node_.end() ? found->second : none;
}

bool node_pages::is_awaited(const tier::node& one, tier::moment now) const {
  return can_be_asked(one) &&
         ((has_streams(one) && !of(one.id).streams.is_current(now)) ||
          (has_measured_services(one) && !of(one.id).services.is_current(now)));
}

void node_pages::ask_due(tier::moment now) {
  const tier::roster& all = observer_.known();
  std::erase_if(by_node_, [&all](const auto& each) { return all.find(each.first) == nullptr; });
  // In a large tier, those that have waited longest go first.
  std::vector<std::pair<std::chrono::steady_clock::time_point, std::string>> order;
  for (const auto& [id, each] : all.nodes())
    if (can_be_asked(each) || is_down(each, now))
      order.emplace_back(std::max(of(id).streams.due, of(id).services.due), id);
  std::ranges::sort(order);
  const auto take_turn = [&](source& one) {
    return open_requests_ < requests_max && now.steady >= one.due &&
           !std::exchange(one.is_asked, true);
  };
  for (const auto& [due, id] : order) {
    const tier::node* one = all.find(id);
    if (one != nullptr && has_streams(*one) && take_turn(by_node_[id].streams))
      ask_for_streams(*one, now);
    one = all.find(id);  // a request may begin a round, which changes the roster
    if (one != nullptr && can_be_asked(*one) && has_measured_services(*one) &&
        take_turn(by_node_[id].services))
      ask(id, "servicez", services_parameters, keeper(id, &sources::services));
  }
}

void node_pages::ask_for_streams(const tier::node& one, tier::moment now) {
  const std::string id = one.id;
  // For a server that is down, the observer answers with the list that it remembers.
  if (one.serves_streamz || is_down(one, now))
    return ask(id, "streamz", streams_parameters, keeper(id, &sources::streams));
  ask(id, "jsz", "", [this, id](const boost::json::value& totals, std::string error) {
    const std::size_t assets = std::size_t{number_at<std::uint32_t>(totals, "/streams")} +
                               number_at<std::uint32_t>(totals, "/consumers");
    if (error.empty() && assets > foreign_assets_max)
      error = "it has too many streams and consumers to list";
    if (!error.empty()) return keeper(id, &sources::streams)(nullptr, std::move(error));
    ask(id, "streamz", streams_parameters,
        keeper(id, &sources::streams, foreign_pause_per_asset * static_cast<std::int64_t>(assets)));
  });
}

void node_pages::ask(const std::string& id, const std::string& endpoint, const char* parameters,
                     answer_user user) {
  query asked(parameters);
  asked.add("node", id);
  asked.add("endpoint", endpoint);
  ++open_requests_;
  observer_.on_request(asked, {.address = {}, .is_operator = true},
                       [this, user = std::move(user)](const page& answer) {
                         --open_requests_;
                         if (answer.status == 200)
                           user(json_or_null(answer.body), "");
                         else
                           user(nullptr, answer.body.substr(0, json_name_bytes_max));
                       });
}

node_pages::answer_user node_pages::keeper(const std::string& id, member which,
                                           std::chrono::milliseconds longer_pause) {
  return [this, id, which, longer_pause](boost::json::value answer, std::string error) {
    const tier::moment now = tier::read_clocks();
    source& kept = by_node_[id].*which;
    kept.page = std::move(answer);
    kept.error = std::move(error);
    kept.has_ended = true;
    kept.due = now.steady + pause + longer_pause;
    kept.is_asked = false;
    on_answer_();
  };
}

}  // namespace wirebird::control::findings
