#include "control/daemon/cluster/remote_dialer.hh"

#include <algorithm>
#include <utility>

namespace wirebird::control {

void remote_dialer::configure(const std::string& remote, remote_settings settings, instant now) {
  peer& one = remotes_.try_emplace(remote, peer{.plan = dial_plan(random_(), 0), .down_since = now})
                  .first->second;
  cluster_settings of_plan;
  of_plan.server_id = "own";  // never the empty id of an address that has not answered
  of_plan.routes = settings.proxy ? std::vector{*settings.proxy} : settings.urls;
  if (settings.proxy && settings.randomize) one.next_target = random_();
  of_plan.backoff_max = settings.backoff_max;
  of_plan.connect_reports = settings.connect_reports;
  of_plan.reconnect_reports = settings.reconnect_reports;
  one.plan.set_pause(settings.pause);
  one.plan.configure(of_plan, now);
  one.settings = std::move(settings);
}

void remote_dialer::set_learnt_urls(const std::string& remote, const std::vector<std::string>& urls,
                                    instant now) {
  const auto found = remotes_.find(remote);
  if (found == remotes_.end()) return;
  std::set<host_port> learnt;
  for (const std::string& each : urls) {
    const host_port where = host_port::parse(each);
    if (where.port != 0 && !where.is_unspecified() && learnt.size() < learnt_urls_max)
      learnt.insert(where);
  }
  peer& one = found->second;
  if (!one.settings.proxy) return one.plan.on_found(learnt, now);
  // The host becomes part of an HTTP request.
  const auto is_printable = [](char byte) { return byte > ' ' && byte <= '~'; };
  one.learnt_targets.clear();
  for (const host_port& each : learnt)
    if (std::ranges::all_of(each.host, is_printable) &&
        std::ranges::count(one.settings.urls, each) == 0)
      one.learnt_targets.push_back(each);
}

bool remote_dialer::on_opened(const opened_link& opened) {
  const auto found = remotes_.find(opened.remote);
  if (found == remotes_.end()) return false;
  peer& one = found->second;
  // An attempt that was given up may have succeeded after all, while the next one is under way.
  if (one.link != 0 || (one.dial != 0 && one.dial != opened.dial)) return false;
  one.link = opened.id;
  one.dial = opened.dial;
  one.is_established = opened.is_registered;
  return true;
}

void remote_dialer::on_established(std::uint64_t link) {
  for (auto& [name, one] : remotes_)
    if (one.link == link) one.is_established = true;
}

void remote_dialer::on_closed(std::uint64_t link, std::string_view reason, instant now,
                              duration wait) {
  const auto found =
      std::ranges::find(remotes_, link, [](const auto& entry) { return entry.second.link; });
  if (found == remotes_.end()) return;
  peer& one = found->second;
  one.link = 0;
  one.not_before = now + wait;
  if (!one.is_established) return on_dial_failed(one.dial, reason, now);
  one.was_connected = true;
  one.down_since = now;
  one.error = reason;
  one.plan.on_ended(std::exchange(one.dial, 0), now);
}

void remote_dialer::on_dial_failed(std::uint64_t dial, std::string_view reason, instant now) {
  const auto found =
      std::ranges::find(remotes_, dial, [](const auto& entry) { return entry.second.dial; });
  if (found == remotes_.end()) return;
  found->second.dial = 0;
  found->second.error = reason;
  report(found, found->second.plan.on_failed(dial, now), reason);
}

void remote_dialer::on_resolved(const std::string& host, const std::vector<std::string>& addresses,
                                instant now) {
  for (auto each = remotes_.begin(); each != remotes_.end();) {
    const auto one = each++;
    constexpr std::string_view reason = "cannot look up the host";
    const auto failure = one->second.plan.on_resolved(host, addresses, now);
    if (failure) one->second.error = reason;
    report(one, failure, reason);
  }
}

void remote_dialer::report(peers::iterator which, const std::optional<dial_plan::report>& failure,
                           std::string_view reason) {
  const peer& one = which->second;
  if (failure)
    actions_.log("cannot connect to " + one.settings.label + " at " + failure->where.text() +
                 " (attempt " + std::to_string(failure->attempt) + "): " + std::string(reason));
  const auto& most = one.settings.attempts_max;
  if (most && one.dial == 0 && one.plan.fewest_failures() >= *most) remotes_.erase(which);
}

void remote_dialer::on_time(instant now) {
  for (auto& [name, one] : remotes_) {
    if (one.dial != 0 || now < one.not_before || now < one.plan.next_time()) continue;
    const dial_plan::due due =
        one.plan.take_one(now, actions_.next_dial(), !one.settings.randomize);
    for (const auto& [host, is_configured] : due.lookups) actions_.resolve(host, is_configured);
    if (due.dials.empty()) continue;
    const dial_plan::due_dial& next = due.dials.front();
    one.dial = next.dial;
    const protocol::plane::dial_route command{.dial = next.dial,
                                              .address = next.address.host,
                                              .port = next.address.port,
                                              .configured_route = next.configured_route,
                                              .connect = one.settings.connect,
                                              .server_name = next.name,
                                              .kind = kind_,
                                              .remote = name};
    if (one.settings.proxy && !one.settings.urls.empty())
      dial_through_proxy(one, command);
    else
      actions_.dial(command);
  }
}

void remote_dialer::dial_through_proxy(peer& one, protocol::plane::dial_route command) {
  const std::vector<host_port>& urls = one.settings.urls;
  const std::size_t index = one.next_target++ % (urls.size() + one.learnt_targets.size());
  const bool is_configured = index < urls.size();
  const host_port& target = is_configured ? urls[index] : one.learnt_targets[index - urls.size()];
  const std::string text = target.text();
  command.target = text;
  command.configured_route = is_configured ? static_cast<std::uint32_t>(index + 1) : 0;
  command.server_name = target.is_address() ? std::string_view() : target.host;
  actions_.dial(command);
}

std::map<std::string, link_state> remote_dialer::states() const {
  using enum link_state::condition;
  std::map<std::string, link_state> all;
  for (const auto& [name, one] : remotes_)
    if (one.link != 0 && one.is_established)
      all[name] = {.state = up, .was_connected = true};
    else
      all[name] = {.state = one.error.empty() && !one.was_connected ? connecting : down,
                   .was_connected = one.was_connected,
                   .down_since = one.down_since,
                   .error = one.error};
  return all;
}

instant remote_dialer::next_time() const {
  instant next = instant::max();
  for (const auto& [name, one] : remotes_)
    if (one.dial == 0) next = std::min(next, std::max(one.plan.next_time(), one.not_before));
  return next;
}

std::vector<std::string> with_sender_address(std::vector<std::string> urls,
                                             const std::string& sender) {
  for (std::string& each : urls)
    if (const host_port where = host_port::parse(each); where.port != 0 && where.is_unspecified())
      each = host_port{sender, where.port}.text();
  return urls;
}

}  // namespace wirebird::control
