#include "control/daemon/services/catalogue.hh"

#include "control/common/networks.hh"
#include "control/registry/cluster_types.hh"

#include <optional>
#include <utility>

namespace wirebird::control {

namespace {

// In ticks.
constexpr std::uint64_t round_interval = 2;
constexpr std::uint64_t silence_max = 12;
/// Ten minutes. The server closes a frozen client sooner, unless its PINGs are rare.
constexpr std::uint64_t silent_listing_max = 3000;
/// The same for an instance that has never answered on its own subject, which may be a false claim.
constexpr std::uint64_t unconfirmed_listing_max = 150;
/// So long a withdrawn permission may go unnoticed.
constexpr std::uint64_t check_interval = 10;
/// Each refusal is a line in the server's log.
constexpr std::uint64_t pause_after_refusal = 50;

constexpr std::size_t instances_max = 16'384;
constexpr std::size_t stats_bytes_max = 64 * 1024;
constexpr std::size_t all_stats_bytes_max = 8 * 1024 * 1024;

std::optional<service_instance> instance_in(const requester::answer& one) {
  if (one.body.size() > stats_bytes_max) return std::nullopt;
  return service_instance::parse(one.body);
}

std::string key_of(const service_instance& one) {
  return one.name + " " + one.id;
}

bool is_reached_alike(const service_instance& one, const service_instance& other) {
  return one.version == other.version && one.http == other.http && one.endpoints == other.endpoints;
}

}  // namespace

void catalogue::tick() {
  if (!broker_.is_logged_in()) return;
  ++now_;
  for (auto each = entries_.begin(); each != entries_.end();) {
    entry& one = each->second;
    if (now_ - one.heard_at >= (one.was_confirmed ? silent_listing_max : unconfirmed_listing_max)) {
      each = drop(each);
      continue;
    }
    if (is_silent(one)) one.is_confirmed = false;
    // The broker tells a stopped instance from a slow one: its subject has no responders.
    const bool has_missed_round =
        one.heard_at < last_round_ && !one.is_forbidden && !is_silent(one);
    const bool awaits_confirmation = !one.is_confirmed && one.check != 0;
    if ((has_missed_round && !awaits_confirmation) || now_ >= one.check_at) check(each);
    ++each;
  }
  if (now_ >= next_round_) ask_all();
}

void catalogue::clear() {
  while (!entries_.empty()) drop(entries_.begin());
  now_ = last_round_ = next_round_ = 0;
}

bool catalogue::is_complete() const noexcept {
  return now_ > 1;
}

void catalogue::ask_all() {
  last_round_ = now_;
  next_round_ = now_ + round_interval;
  rounds_.push_back(
      broker_.ask(stats_subject(prefix_), "", "",
                  [this, at = clock::now()](const auto& one) { on_answer_to_all(one, at); }));
  if (rounds_.size() <= silence_max / round_interval) return;
  broker_.forget(rounds_.front());
  rounds_.pop_front();
}

void catalogue::on_answer_to_all(const requester::answer& one, clock::time_point asked_at) {
  if (one.kind == requester::outcome::forbidden) next_round_ = now_ + pause_after_refusal;
  if (one.body.size() > stats_bytes_max) ++omitted_;
  std::optional<service_instance> said = instance_in(one);
  if (!said) return;
  auto found = entries_.find(key_of(*said));
  const bool is_new = found == entries_.end();
  if (is_new) {
    if (!has_room(one.body.size(), 1)) {
      ++omitted_;
      return;
    }
    found = entries_.try_emplace(key_of(*said)).first;
    account_for({}, {.instances = 1});
  }
  entry& known = found->second;
  // Any service can claim any name here. The next tick asks the instance itself.
  if (known.is_confirmed && !is_reached_alike(known.said, *said)) return;
  const bool needs_check = is_new || is_silent(known);
  store(known, std::move(*said), one.body.size(), asked_at);
  if (needs_check) check(found);
}

void catalogue::check(table::iterator which) {
  entry& one = which->second;
  // This comes first, so that a local instance is never confirmed without its address.
  if (one.said.is_foreign_loopback && now_ >= one.local_check_at) check_machine(which);
  broker_.forget(one.check);
  one.check_at = now_ + check_interval;
  one.check = broker_.ask(
      one.said.own_subject(prefix_), "", "",
      [this, which, at = clock::now()](const auto& answer) { on_checked(which, answer, at); });
}

void catalogue::on_checked(table::iterator which, const requester::answer& one,
                           clock::time_point asked_at) {
  entry& known = which->second;
  broker_.forget(std::exchange(known.check, 0));
  known.is_forbidden = one.kind == requester::outcome::forbidden;
  if (known.is_forbidden) known.check_at = now_ + pause_after_refusal;
  std::optional<service_instance> said = instance_in(one);
  known.is_confirmed = said && key_of(*said) == which->first &&
                       (one.body.size() <= known.bytes || has_room(one.body.size() - known.bytes));
  known.was_confirmed = known.was_confirmed || known.is_confirmed;
  if (known.is_confirmed)
    store(known, std::move(*said), one.body.size(), asked_at);
  else if (one.kind == requester::outcome::no_responders)
    drop(which);
}

void catalogue::check_machine(table::iterator which) {
  entry& one = which->second;
  broker_.forget(one.local_check);
  one.local_check_at = now_ + pause_after_refusal;
  one.local_check = broker_.ask_this_machine(
      one.said.own_subject(prefix_), [this, which](const requester::answer& answer) {
        entry& known = which->second;
        broker_.forget(std::exchange(known.local_check, 0));
        known.local_check_at = 0;  // only an answer from elsewhere is refused
        const std::optional<service_instance> said = instance_in(answer);
        if (!said || key_of(*said) != which->first) return;
        known.local_address = said->http;
        judge_address(known);
      });
}

void catalogue::judge_address(entry& one) const {
  one.said.is_foreign_loopback = guards_loopback_ && one.said.http != one.local_address &&
                                 is_loopback(host_port::parse(one.said.http).host);
}

bool catalogue::is_silent(const entry& one) const noexcept {
  return now_ - one.heard_at >= silence_max;
}

bool catalogue::has_room(std::size_t bytes, std::size_t instances) const noexcept {
  const auto fits = [this](std::size_t catalogue_usage::* part, std::size_t more,
                           std::size_t most) {
    const std::size_t own = own_.*part + more;
    return more == 0 || (shared_ == nullptr ? own : own + shared_->*part + more) <= most;
  };
  return fits(&catalogue_usage::bytes, bytes, all_stats_bytes_max) &&
         fits(&catalogue_usage::instances, instances, instances_max);
}

void catalogue::account_for(const catalogue_usage& before, const catalogue_usage& after) noexcept {
  for (catalogue_usage* const each : {&own_, shared_}) {
    if (each == nullptr) continue;
    each->instances += after.instances - before.instances;
    each->bytes += after.bytes - before.bytes;
  }
}

void catalogue::store(entry& into, service_instance said, std::size_t bytes,
                      clock::time_point asked_at) {
  if (bytes > into.bytes && !has_room(bytes - into.bytes)) return;
  account_for({.bytes = std::exchange(into.bytes, bytes)}, {.bytes = bytes});
  into.said = std::move(said);
  into.said.rtt_us =
      static_cast<std::uint64_t>((clock::now() - asked_at) / std::chrono::microseconds(1));
  into.heard_at = now_;
  judge_address(into);
}

catalogue::table::iterator catalogue::drop(table::iterator which) {
  broker_.forget(which->second.check);
  broker_.forget(which->second.local_check);
  account_for({1, which->second.bytes}, {});
  return entries_.erase(which);
}

std::vector<service_instance> catalogue::all() const {
  std::vector<service_instance> found;
  for (const auto& [key, each] : entries_) {
    found.push_back(each.said);
    if (is_silent(each))
      found.back().silent_ms = (now_ - each.heard_at) * std::uint64_t{tick_time.count()};
  }
  return found;
}

std::vector<const service_instance*> catalogue::confirmed(std::string_view name) const {
  std::vector<const service_instance*> found;
  for (auto each = entries_.lower_bound(name);
       each != entries_.end() && each->second.said.name == name; ++each)
    if (each->second.is_confirmed) found.push_back(&each->second.said);
  return found;
}

}  // namespace wirebird::control
