#include "control/daemon/findings/tier_watch.hh"

#include "protocol/json_access.hh"

#include <algorithm>

namespace wirebird::control::findings {

namespace {

boost::json::value member_of(const tier::node& of, const std::string& key) {
  const auto found = of.members.find(key);
  return found != of.members.end() ? json_or_null(found->second) : nullptr;
}

boost::json::value current_page(const node_pages::source& from, tier::moment now) {
  return from.is_current(now) && from.error.empty() ? from.page : nullptr;
}

/// returns: the streams that a server had when it went down, as the observer remembers them.
boost::json::value last_streams(const tier::node& of, const node_pages::source& streams,
                                tier::moment now) {
  boost::json::value page = node_pages::is_down(of, now) ? current_page(streams, now) : nullptr;
  if (page.is_object()) page.get_object()["stale"] = true;
  return page;
}

}  // namespace

tier_watch::tier_watch(boost::asio::io_context& loop, tier::observer& to_ask)
    : observer_(to_ask),
      // The end of the wait, by time or by this cancellation, answers the readers.
      pages_(to_ask,
             [this] {
               if (!waiting_.empty() && !awaits_pages()) timer_.cancel();
             }),
      timer_(loop) {}

void tier_watch::on_request(const tier::viewer& asking, tier::observer::respond user) {
  observer_.after_round([this, asking, user = std::move(user)] {
    pages_.ask_due(tier::read_clocks());
    waiting_.emplace_back(asking, user);
    if (waiting_.size() > 1) return;
    timer_.expires_after(awaits_pages() ? pages_wait : std::chrono::milliseconds(0));
    timer_.async_wait([this](boost::system::error_code) { answer_all(); });
  });
}

bool tier_watch::awaits_pages() const {
  const tier::moment now = tier::read_clocks();
  return std::ranges::any_of(observer_.known().nodes(),
                             [&](const auto& each) { return pages_.is_awaited(each.second, now); });
}

void tier_watch::answer_all() {
  const tier::moment now = tier::read_clocks();
  const tier::link_survey survey(observer_.known(), now);
  review(survey, now);
  const gaps unchecked = find_gaps(survey, now);
  for (const auto& [asking, user] : std::exchange(waiting_, {}))
    user({.body = render_findingz(observer_.known(), book_, unchecked, asking, now)});
}

node_report tier_watch::report_of(const tier::node& one, tier::moment now) const {
  const node_pages::sources& pages = pages_.of(one.id);
  const boost::json::value slow_consumers = member_of(one, "slow_consumers");
  const boost::json::value rates = member_of(one, "rates");
  node_report made{.node = name_of(one),
                   .slow_consumers = number_at(slow_consumers),
                   .in_msgs_per_sec = number_at(rates, "/in_msgs"),
                   .streams = current_page(pages.streams, now),
                   .services = current_page(pages.services, now)};
  if (one.findings.empty()) made.status = member_of(one, "status");
  if (one.has_answered("TRAFFICZ", now)) made.traffic = member_of(one, "traffic");
  made.hides_streams = node_pages::has_streams(one) && made.streams.is_null();
  return made;
}

void tier_watch::review(const tier::link_survey& survey, tier::moment now) {
  const tier::roster& all = observer_.known();
  std::erase_if(rises_, [&all](const auto& each) { return all.find(each.first) == nullptr; });
  observations seen;
  std::vector<node_report> reports;
  bool has_all_rates = true;
  for (const auto& [id, each] : all.nodes()) {
    if (!each.is_server || survey.cut_off.contains(id)) continue;
    const bool is_up = !each.is_gone() && each.state != tier::node_state::silent;
    if (!is_answering(each, now)) {
      reports.push_back({.node = name_of(each),
                         .streams = last_streams(each, pages_.of(id).streams, now),
                         .hides_streams = is_up});
      has_all_rates = has_all_rates && !is_up;
      continue;
    }
    const node_report& report = reports.emplace_back(report_of(each, now));
    if (!each.findings.empty()) continue;
    judge_node(seen, report, rises_[id], now);
    judge_subjects(seen, report);
  }
  judge_roster(seen, all, survey, now);
  judge_storage(seen, reports);
  judge_services(seen, reports, book_, now);
  if (has_all_rates) judge_publishers(seen, reports, book_);
  book_.review(std::move(seen), now);
}

gaps tier_watch::find_gaps(const tier::link_survey& survey, tier::moment now) const {
  gaps found;
  for (const auto& [id, each] : observer_.known().nodes()) {
    if (!each.is_server && !each.had_route) continue;
    const node_pages::sources& pages = pages_.of(id);
    if (survey.cut_off.contains(id))
      found[id] = {"no link leads to it"};
    else if (each.is_gone() || each.state == tier::node_state::silent)
      continue;
    else if (!each.is_server)
      found[id] = {"it does not answer in the system account"};
    else if (!is_answering(each, now) || pages_.is_awaited(each, now))
      found[id] = {"it has not answered yet", true};
    else if (!pages.streams.error.empty())
      found[id] = {"its streams are unknown: " + pages.streams.error};
    else if (flag_at(pages.streams.page, "/partial"))
      found[id] = {"it has too many streams and consumers to list"};
    else if (!pages.services.error.empty())
      found[id] = {"its services are unknown: " + pages.services.error};
    else if (each.findings.empty() &&
             (each.kind == "nats-server" || each.members.contains("status")))
      found[id] = {"it makes no findings about its clients and services"};
  }
  return found;
}

}  // namespace wirebird::control::findings
