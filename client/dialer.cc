#include "client/dialer.hh"

#include "client/channel/socket_channel.hh"
#include "client/name_lookup.hh"

#include <algorithm>
#include <thread>

namespace wirebird::client {

namespace {

constexpr std::size_t parallel_attempts_max = 64;
/// A server that keeps talking must not hold up the other attempts.
constexpr int handshake_steps_per_poll = 64;
/// However many announced servers are silent, together they take so many head starts.
constexpr int announced_head_starts = 3;
constexpr std::chrono::milliseconds head_start_min{200}, head_start_max{300};
constexpr std::chrono::milliseconds lookup_check_interval{20};
/// A NATS server sends INFO as soon as it accepts, whereas an HTTP server waits for its client.
constexpr std::chrono::milliseconds probe_delay{500};
/// A server's connection_rate_limit counts the handshakes of one second.
constexpr std::chrono::seconds rate_limit_period{1};

bool is_same_endpoint(const server_url& one, const server_url& other) {
  return one.address == other.address && one.port == other.port && one.over == other.over;
}

bool may_result_from_limit(const failure& why) {
  return why.kind == cause::tls || why.kind == cause::ended ||
         why.detail.starts_with("maximum connections") ||
         why.detail.starts_with("Connection throttling");
}

/// A server that shows signs of life gets more time. That keeps the order of the given URLs, and
/// spares a busy cluster parallel logins.
clock::duration extra_head_start(const connection& link) {
  using std::chrono::milliseconds;
  if (link.server().is_announced) return milliseconds(link.has_info() ? 750 : 0);
  return milliseconds(link.has_info() ? 1750 : link.has_opened() ? 250 : 0);
}

}  // namespace

dialer::dialer(server_pool& servers, const connect_settings& settings, clock::time_point end)
    : servers_(servers),
      settings_(settings),
      end_(end),
      next_round_(clock::now() +
                  random_time(settings.reconnect_pause / 8, settings.reconnect_pause / 8 * 5)) {}

dialer::~dialer() = default;

std::unique_ptr<connection> dialer::connect(server_pool& servers,
                                            const connect_settings& settings) {
  dialer once(servers, settings, clock::time_point::max());
  once.repeats_ = false;
  once.probes_ = settings.on_doubtful_port && !settings.tls_first;
  once.begin_round();
  for (wait_set events;; events.sleep(clock::time_point::max())) {
    if (auto link = once.poll()) return link;
    if (once.attempts_.empty() && once.untried_.empty()) {
      if (!std::exchange(once.needs_round_without_probes_, false)) break;
      std::this_thread::sleep_for(rate_limit_period);
      once.probes_ = false;
      once.begin_round();
    }
    events.clear();
    once.prepare_wait(events);
  }
  std::string causes;
  for (const auto& each : once.failures_)
    causes.append(causes.empty() ? "" : "; ").append(each.second.what());
  const failure& last = once.failures_.rbegin()->second;
  failure all(last.kind, causes, last.detail);
  all.is_login_refusal = once.login_refusal() != nullptr;
  throw std::move(all);
}

const failure* dialer::login_refusal() const noexcept {
  for (const auto& each : failures_)
    if (each.second.is_login_refusal) return &each.second;
  return nullptr;
}

clock::duration dialer::random_time(clock::duration least, clock::duration most) {
  return clock::duration(
      std::uniform_int_distribution(least.count(), most.count())(servers_.random()));
}

bool dialer::succeeds(std::size_t position, auto step) {
  try {
    step();
    return true;
  } catch (const failure& why) {
    // Of the addresses of one name, that with a server behind it has the more useful error.
    if (repeats_ || why.kind != cause::unreachable || !failures_.contains(position) ||
        failures_.at(position).kind == cause::unreachable)
      failures_.insert_or_assign(position, why);
  } catch (const std::runtime_error& why) {
    if (!repeats_) throw;
    failures_.insert_or_assign(position, failure(cause::invalid, why.what()));
  }
  if (clock::now() >= end_) throw failure(failures_.at(position));
  return false;
}

std::unique_ptr<connection> dialer::poll(bool may_look_up) {
  for (;;) {
    for (auto each = attempts_.begin(); each != attempts_.end();) {
      const bool is_alive = succeeds(each->position, [&] { advance(*each); });
      if (!is_alive || !each->link->is_established()) {
        each = is_alive ? each + 1 : attempts_.erase(each);
        continue;
      }
      if (each->link->server().is_local() || !has_local_server_appeared())
        return std::move(each->link);
      attempts_.clear();
      untried_.clear();
      begin_round();
      break;
    }
    finish_lookups();
    if (clock::now() < next_start()) return nullptr;
    if (untried_.empty()) begin_round();
    server_url& url = untried_.front().url;
    if (url.is_local() || settings_.open_tcp || is_ip_address(url.host)) url.address = url.host;
    if (url.address.empty() && !may_look_up) return nullptr;
    candidate next = std::move(untried_.front());
    untried_.pop_front();
    succeeds(next.position, [&] { start(std::move(next)); });
    next_round_ = clock::now() +
                  random_time(settings_.reconnect_pause / 2, settings_.reconnect_pause / 2 * 3);
  }
}

bool dialer::has_local_server_appeared() {
  if (std::exchange(has_checked_local_, true)) return false;
  return std::ranges::any_of(absent_local_, [](const server_url& each) {
    try {
      return socket_channel(each).open();
    } catch (const failure&) {
      return false;
    }
  });
}

void dialer::advance(attempt& one) {
  connection& link = *one.link;
  try {
    for (int i = 0; i < handshake_steps_per_poll && !link.is_established(); ++i)
      if (link.poll() == connection::event::idle) break;
  } catch (const failure& why) {
    const auto is_known = [&link](const server_url& each) {
      return is_same_endpoint(each, link.server());
    };
    if (link.server().is_local() && !link.has_info() && why.kind == cause::unreachable &&
        std::ranges::none_of(absent_local_, is_known))
      absent_local_.push_back(link.server());
    if (!one.check) throw;
    if (link.has_info() && may_result_from_limit(why)) needs_round_without_probes_ = true;
    if (why.kind != cause::ended || link.has_info() || !one.check->accepts_tls_first()) throw;
    std::string text = why.what();
    text.append("; this may not be its client port, or it may need ");
    throw failure(why.kind, text.append(settings_.option_prefix).append("tlsfirst"), why.detail);
  }
  if (!wants_probe(one) || clock::now() < one.start + probe_delay) return;
  if (!one.check) one.check = std::make_unique<protocol_check>(link.server(), settings_);
  one.check->poll();
}

bool dialer::wants_probe(const attempt& one) const {
  const connection& link = *one.link;
  return probes_ && !link.server().is_local() && link.has_opened() && !link.has_info();
}

void dialer::begin_round() {
  announced_count_ = 0;
  for (server_url& each : servers_.candidates()) {
    if (each.is_announced) ++announced_count_;
    untried_.push_back({std::move(each), untried_.size()});
  }
}

void dialer::start_lookup(const candidate& name) {
  // The first connection starts no thread, because a program may fork or drop privileges next.
  if (!repeats_) return add_addresses(name, look_up(name.url));
  const auto is_same = [&name](const pending_name& each) {
    const server_url& other = each.name.url;
    return other.host == name.url.host && other.port == name.url.port &&
           other.user_info == name.url.user_info;
  };
  if (names_.size() == parallel_attempts_max || std::ranges::any_of(names_, is_same)) return;
  // This wait gives the thread a core even if the program polls on its only one.
  auto lookup = std::make_unique<name_lookup>(name.url);
  if (lookup->ends_within(head_start_of(name.url))) return add_addresses(name, lookup->take());
  names_.push_back({name, std::move(lookup)});
}

void dialer::finish_lookups() {
  for (auto each = names_.begin(); each != names_.end();) {
    const auto one = each++;
    if (!one->lookup->ends_within({})) continue;
    const pending_name ended = std::move(*one);
    names_.erase(one);
    succeeds(ended.name.position, [&] { add_addresses(ended.name, ended.lookup->take()); });
  }
}

void dialer::add_addresses(const candidate& name, std::vector<std::string> addresses) {
  if (settings_.shuffles_servers || name.url.is_announced)
    std::ranges::shuffle(addresses, servers_.random());
  for (; !addresses.empty(); addresses.pop_back())
    untried_.emplace_front(name).url.address = addresses.back();
}

void dialer::start(candidate next) {
  if (next.url.address.empty()) return start_lookup(next);
  // The server that the client has left comes last, also under another name.
  if (!next.url.is_local() && is_same_endpoint(next.url, servers_.latest()) &&
      !std::exchange(next.is_postponed, true))
    return untried_.push_back(std::move(next));
  if (is_being_tried(next.url)) return;
  if (attempts_.size() == parallel_attempts_max) {
    const attempt oldest = std::move(attempts_.front());
    attempts_.erase(attempts_.begin());
    succeeds(oldest.position, [&] {
      throw failure(cause::timeout, oldest.link->server().text() + " does not answer");
    });
  }
  const clock::duration head_start = head_start_of(next.url);
  attempts_.push_back({std::make_unique<connection>(std::move(next.url), settings_), next.position,
                       clock::now(), head_start});
}

clock::duration dialer::head_start_of(const server_url& url) {
  const clock::duration whole = random_time(head_start_min, head_start_max);
  if (!url.is_announced || announced_count_ <= announced_head_starts) return whole;
  return whole * announced_head_starts / announced_count_;
}

bool dialer::is_being_tried(const server_url& url) const {
  const bool name_matters = url.demands_tls || settings_.tls_first;
  return std::ranges::any_of(attempts_, [&](const attempt& each) {
    const server_url& other = each.link->server();
    return is_same_endpoint(url, other) && url.user_info == other.user_info &&
           (!name_matters || url.tls_name() == other.tls_name());
  });
}

clock::time_point dialer::next_start() const {
  clock::time_point due{};
  if (untried_.empty()) due = repeats_ ? next_round_ : clock::time_point::max();
  for (const attempt& each : attempts_)
    due = std::max(due, each.start + each.head_start + extra_head_start(*each.link));
  return due;
}

void dialer::prepare_wait(wait_set& events) {
  events.add(next_start());
  if (!names_.empty()) events.add(clock::now() + lookup_check_interval);
  for (const attempt& each : attempts_) {
    each.link->prepare_wait(events);
    if (!wants_probe(each)) continue;
    if (each.check)
      each.check->prepare_wait(events);
    else
      events.add(each.start + probe_delay);
  }
}

}  // namespace wirebird::client
