#include "control/server/resolver/account_resolver.hh"

#include <algorithm>
#include <chrono>

namespace wirebird::agent {

namespace {

using config::resolver_kind;

/// Lookups in the background leave the account server or the peers free for those of logins.
constexpr std::size_t background_lookups_max = 64;
/// Of exporters; the login service bounds those of logins.
constexpr std::size_t urgent_lookups_max = 512;
/// About 10 ms of signature checks, for which a login may have to wait.
constexpr std::size_t background_loads_per_turn = 64;
constexpr duration first_lookup_pause = std::chrono::milliseconds(500);
constexpr duration longest_lookup_pause = std::chrono::minutes(1);
/// The number of servers that will answer is unknown, so the others get this long after the first
/// one has said that it lacks the account.
constexpr duration wait_after_absent = std::chrono::milliseconds(500);
/// The wall clock may be set at any time.
constexpr duration wall_clock_wait_max = std::chrono::seconds(10);

instant instant_of_wall_second(const resolver_clock& clock, auth::unix_seconds second) {
  const duration wall = clock.wall_time();
  const auto soon = std::chrono::ceil<std::chrono::seconds>(wall + wall_clock_wait_max).count();
  return clock.now() + (std::chrono::seconds(std::min(second, soon)) - wall);
}

const config::preloaded_token* find_preloaded(const account_resolver::preload& all,
                                              const std::string& key) {
  if (all == nullptr) return nullptr;
  const auto found = std::ranges::lower_bound(*all, key, {}, &config::preloaded_token::key);
  return found != all->end() && found->key == key ? &*found : nullptr;
}

}  // namespace

account_resolver::account_resolver(const config::operator_options& options,
                                   std::string system_account, resolver_clock time)
    : clock_(std::move(time)),
      options_(options.resolver),
      system_account_(std::move(system_account)),
      trust_(options) {}

std::string account_resolver::open(const preload& tokens) {
  std::string error = store_.open(
      {.on_token = [this](const jwt::account_claims& claims) { note_jetstream(claims); },
       .on_warning = [this](std::string text) { report(log_level::warning, std::move(text)); }});
  if (!error.empty()) return error;
  apply_preload(tokens, true);
  if (awaits_first_token(system_account_))
    report(log_level::warning,
           "The system account has no JWT yet: until it is pushed or found, every user that the "
           "account's own key has signed may log in");
  if (auth::read_nkey(auth::key_role::account, system_account_)) need_at_once(system_account_);
  return "";
}

void account_resolver::need_at_once(const std::string& key) {
  // An account that is already wanted keeps its back-off: each fetched token leads here again.
  if (loaded_.find(key) == nullptr && wanted_.try_emplace(key).second) unresolved_.push_back(key);
}

std::string account_resolver::apply_preload(const preload& tokens, bool is_start) {
  const preload before = std::exchange(preloaded_, tokens);
  if (before != nullptr && options_.kind == resolver_kind::memory)
    for (const config::preloaded_token& each : *before)
      if (find_preloaded(tokens, each.key) == nullptr) static_cast<void>(remove(each.key));
  if (tokens == nullptr) return "";
  std::string first_error;
  std::vector<config::preloaded_token> accepted;
  for (const config::preloaded_token& each : *tokens) {
    const config::preloaded_token* const old = find_preloaded(before, each.key);
    // A directory usually has a newer token of the system account than the configuration.
    const bool is_expected = is_start && store_.knows(each.key);
    const token_origin origin = is_start ? token_origin::preload : token_origin::reloaded;
    const std::string error =
        old != nullptr && *old == each ? "" : admit(each.token, each.key, origin).error;
    if (error.empty() || is_start)
      accepted.push_back(each);
    else if (old != nullptr)
      accepted.push_back(*old);
    if (error.empty()) continue;
    const std::string text = "preloaded JWT of " + jwt::excerpt(each.key) + ": " + error;
    report(is_expected ? log_level::debug : log_level::warning, "Ignoring the " + text);
    if (first_error.empty()) first_error = "cannot apply the " + text;
  }
  if (is_start || first_error.empty()) return "";
  preloaded_ = std::make_shared<const std::vector<config::preloaded_token>>(std::move(accepted));
  return first_error;
}

void account_resolver::use(const config::resolver_options& next) {
  const config::resolver_options before = std::exchange(options_, next);
  if (before.ttl != next.ttl) store_.on_new_ttl();
  if (before.url == next.url) return;
  for (const auto& [key, attempt] : wanted_) schedule(key, clock_.now());
}

void account_resolver::reload(const preload& tokens) {
  ++update_.reloads;
  update_.reload_error = apply_preload(tokens, false);
  if (store_.directory() != nullptr) review_directory();
}

void account_resolver::review_directory() {
  const token_directory& files = *store_.directory();
  std::string error = files.list([this](std::string_view key) { adopt_file(key); });
  if (!error.empty()) report(log_level::error, std::move(error));
  const auth::unix_seconds now = clock_.wall_seconds();
  for (std::string key; !(key = store_.key_after(key, now)).empty();)
    if (loaded_.find(key) != nullptr && !store_.read(key).error.empty())
      report(log_level::warning, files.path_of(key) +
                                     " was removed or replaced by an unusable file: the previous "
                                     "JWT stays in effect until the server is restarted");
}

void account_resolver::republish(const std::string& key) {
  if (const jwt::account_claims* const current = loaded_.find(key))
    loaded_.set(std::make_shared<const jwt::account_claims>(*current));
}

void account_resolver::adopt_file(std::string_view key) {
  const token_directory::file found = store_.directory()->read(key);
  const std::string_view token = found.token;
  if (token.empty() || store_.has(key, token)) return;
  if (const offer_outcome result = offer(token, key, token_origin::edited); !result.error.empty())
    report(log_level::warning,
           "Ignoring " + store_.directory()->path_of(key) + ": " + result.error);
}

void account_resolver::note_jetstream(const jwt::account_claims& claims) {
  const bool is_expired = claims.expires > 0 && clock_.wall_seconds() > claims.expires;
  if (!claims.limits.enables_jetstream() || claims.subject == system_account_ || is_expired) {
    has_jetstream_changed_ = jetstream_.erase(claims.subject) > 0 || has_jetstream_changed_;
    return;
  }
  jetstream_claims wanted{claims.name, claims.limits.tiers, claims.owns_cluster_traffic};
  if (wanted.tiers.empty()) wanted.tiers.emplace_back("", claims.limits.jetstream);
  if (std::exchange(jetstream_[claims.subject], wanted) != wanted) has_jetstream_changed_ = true;
  need_at_once(claims.subject);  // its streams run even without a client
}

bool account_resolver::is_needed(std::string_view key) const {
  return loaded_.find(key) != nullptr || loaded_.is_imported(key) || logins_.contains(key) ||
         lookups_.contains(key) || wanted_.contains(key);
}

/// A token that is expired, damaged or only out of reach may hold revocations. So there must be no
/// trace of one, in a resolver that would have kept it.
bool account_resolver::awaits_first_token(const std::string& key) const {
  return key == system_account_ && options_.kind == resolver_kind::full &&
         !trust_.has_strict_operator() && !store_.knows(key) &&
         find_preloaded(preloaded_, key) == nullptr && store_.directory()->lacks(key);
}

account_resolver::offer_outcome account_resolver::offer(std::string_view token,
                                                        std::string_view key, token_origin origin) {
  return admit(std::make_shared<const std::string>(token), key, origin);
}

account_resolver::offer_outcome account_resolver::admit(std::shared_ptr<const std::string> token,
                                                        std::string_view key, token_origin origin) {
  offer_outcome outcome;
  auto claims = trust_.verify(*token, key, &outcome.account);
  outcome.error = claims.error_or("");
  if (!claims) return outcome;
  outcome.is_skipped = origin == token_origin::pushed && options_.kind != resolver_kind::full &&
                       !is_needed(outcome.account) && !store_.knows(outcome.account);
  if (outcome.is_skipped) return outcome;
  const token_store::outcome stored =
      store_.put(*claims, std::move(token), origin, clock_.wall_time());
  outcome.error = stored.error;
  outcome.is_new = stored.is_new;
  if (!outcome.error.empty()) return outcome;
  outcome.concerns_jetstream =
      claims->limits.enables_jetstream() || jetstream_.contains(outcome.account);
  note_jetstream(*claims);
  const jwt::account_claims* const current = loaded_.find(outcome.account);
  if (!stored.is_new && current != nullptr && current->not_before == claims->not_before) {
    lookups_.erase(outcome.account);
    forget_retry(outcome.account);
  } else if (is_needed(outcome.account)) {
    activate(std::move(*claims));
  }
  return outcome;
}

std::string account_resolver::remove(const std::string& key) {
  if (std::string error = store_.remove(key); !error.empty()) return error;
  has_jetstream_changed_ = jetstream_.erase(key) > 0 || has_jetstream_changed_;
  if (loaded_.find(key) == nullptr) return "";
  loaded_.remove(key);
  wanted_.try_emplace(key);  // links still know its id and will not ask again
  return "";
}

std::string account_resolver::activate(jwt::account_claims claims) {
  const std::string key = claims.subject;
  const auth::unix_seconds now = clock_.wall_seconds();
  const jwt::account_claims* const current = loaded_.find(key);
  const bool is_early = claims.not_before > now;
  if (is_early && (current != nullptr || wanted_.contains(key)))
    schedule(key, instant_of_wall_second(clock_, claims.not_before));
  // An expired token replaces a valid one, which closes the clients of the account.
  if (const std::string_view why = claims.time_error(now);
      is_early || (!why.empty() && current == nullptr))
    return "account validation failed: " + std::string(why);
  store_.keep(key, clock_.wall_time());
  lookups_.erase(key);
  forget_retry(key);
  if (current == nullptr && jetstream_.contains(key)) has_jetstream_changed_ = true;
  for (const jwt::import_claim& each : claims.imports)
    if (loaded_.find(each.account) == nullptr) unresolved_.push_back(each.account);
  loaded_.set(std::make_shared<const jwt::account_claims>(std::move(claims)));
  return "";
}

std::string account_resolver::load_stored(const std::string& key) {
  token_directory::file found = store_.read(key);
  if (found.token.empty() && store_.directory() != nullptr) {
    adopt_file(key);
    found = store_.read(key);
  }
  // A cache may have dropped a preloaded token before its first use.
  if (const auto* const given = find_preloaded(preloaded_, key); given && !store_.knows(key)) {
    admit(given->token, key, token_origin::preload);
    if (loaded_.find(key) != nullptr) return "";
  }
  if (found.token.empty()) return found.error.empty() ? "account missing" : found.error;
  auto claims = trust_.verify(found.token, key);
  return claims ? activate(std::move(*claims)) : "account validation failed: " + claims.error();
}

void account_resolver::fetch(const std::string& key) {
  logins_.try_emplace(key, login{clock_.now() + options_.timeout});
  const jwt::account_claims* const current = loaded_.find(key);
  if (current == nullptr) {
    unresolved_.push_back(key);
  } else if (!current->time_error(clock_.wall_seconds()).empty() && send_lookup_ &&
             lookups_.try_emplace(key, lookup{logins_[key].deadline}).second) {
    send_lookup_(key);  // it may have been renewed
  }
}

void account_resolver::want(const std::string& key) {
  if (loaded_.find(key) == nullptr && !wanted_.contains(key) &&
      wanted_.size() < accounts::demanded_max && auth::read_nkey(auth::key_role::account, key))
    schedule(key, clock_.now());
}

void account_resolver::resolve(const std::string& key) {
  if (lookups_.contains(key)) return;
  const std::string error = load_stored(key);
  if (error.empty()) return;
  if (!send_lookup_ || (lookups_.size() >= urgent_lookups_max && !logins_.contains(key)))
    return on_failed(key, error);
  lookups_.emplace(key, lookup{clock_.now() + options_.timeout});
  send_lookup_(key);
}

void account_resolver::on_lookup(const std::string& key, std::string_view token,
                                 const std::string& error) {
  // A late answer still serves the next login.
  if (!is_needed(key) && (token.empty() || options_.kind == resolver_kind::url)) return;
  std::string why = error;
  if (!token.empty()) {
    // Several servers may answer alike.
    if (store_.has(key, token) && !lookups_.contains(key)) return;
    why = offer(token, key, token_origin::peer).error;
    if (!lookups_.contains(key)) return;
    why = why.empty() ? load_stored(key) : "account validation failed: " + why;
    // Another server may have a better token.
    if (options_.kind != resolver_kind::url && lookups_.contains(key)) {
      if (const auto waiting = logins_.find(key); waiting != logins_.end())
        waiting->second.error = why;
      return on_absent(key);
    }
  }
  if (lookups_.erase(key) > 0) on_failed(key, why);
}

void account_resolver::on_absent(std::string_view key) {
  const auto found = lookups_.find(key);
  if (found == lookups_.end()) return;
  lookup& open = found->second;
  open = {std::min(open.deadline, clock_.now() + wait_after_absent), "account jwt not found"};
}

void account_resolver::on_failed(const std::string& key, const std::string& error) {
  const auto waiting = logins_.find(key);
  if (waiting != logins_.end() && waiting->second.error.empty()) waiting->second.error = error;
  if (!loaded_.is_imported(key) && !wanted_.contains(key)) return;
  retry& next = wanted_[key];
  if (next.pause == duration::zero())
    report(log_level::warning, "Can't locate account " + key + ": " + error);
  next.pause = std::clamp(2 * next.pause, first_lookup_pause, longest_lookup_pause);
  if (send_lookup_) schedule(key, clock_.now() + next.pause);
}

void account_resolver::schedule(const std::string& key, instant due) {
  retry& next = wanted_[key];
  if (next.due <= due) return;
  due_.erase({std::exchange(next.due, due), key});
  due_.emplace(due, key);
}

void account_resolver::forget_retry(const std::string& key) {
  const auto found = wanted_.find(key);
  if (found == wanted_.end()) return;
  due_.erase({found->second.due, key});
  wanted_.erase(found);
}

/// A login waits for the accounts from which its own imports, so that its first message finds the
/// imports in place. Slow exporters take at most half of the time that is left.
void account_resolver::answer_logins(instant now) {
  const auto is_awaited = [this](std::string_view key) { return lookups_.contains(key); };
  for (auto next = logins_.begin(); next != logins_.end();) {
    auto& [key, waiting] = *next;
    const bool is_loaded = loaded_.find(key) != nullptr;
    const bool waits_for_exporters = is_loaded && loaded_.depends_on(key, is_awaited);
    if (waits_for_exporters && !std::exchange(waiting.is_loaded, true))
      waiting.deadline = now + (waiting.deadline - now) / 2;
    if (now < waiting.deadline && (waits_for_exporters || is_awaited(key))) {
      ++next;
      continue;
    }
    if (waiting.error.empty()) waiting.error = "fetching jwt timed out";
    update_.answers.emplace_back(key, is_loaded || awaits_first_token(key) ? "" : waiting.error);
    next = logins_.erase(next);
  }
}

resolver_update account_resolver::run() {
  const instant now = clock_.now();
  for (auto next = lookups_.begin(); next != lookups_.end();) {
    const auto open = next++;
    if (now < open->second.deadline) continue;
    const auto ended = lookups_.extract(open);
    on_failed(ended.key(), std::string(ended.mapped().error));
  }
  for (const std::string& key : store_.drop_stale(clock_.wall_time())) schedule(key, now);
  for (std::size_t left = background_loads_per_turn;
       left > 0 && lookups_.size() < background_lookups_max && !due_.empty() &&
       due_.begin()->first <= now;
       --left) {
    const std::string key = due_.extract(due_.begin()).value().second;
    wanted_[key].due = never;
    resolve(key);
  }
  while (!unresolved_.empty())
    for (const std::string& key : std::exchange(unresolved_, {}))
      if (loaded_.find(key) == nullptr) resolve(key);
  answer_logins(now);
  if (std::exchange(has_jetstream_changed_, false)) {
    std::erase_if(update_.jetstream.emplace(jetstream_),
                  [this](const auto& one) { return loaded_.find(one.first) == nullptr; });
    update_.jetstream_version = ++jetstream_version_;
  }
  std::vector<std::string> warnings;
  update_.changes = loaded_.take_changes(clock_.wall_seconds(), warnings);
  for (std::string& each : warnings) report(log_level::warning, std::move(each));
  return std::exchange(update_, {});
}

instant account_resolver::next_time() const {
  instant next = never;
  for (const auto& [key, each] : lookups_) next = std::min(next, each.deadline);
  for (const auto& [key, each] : logins_) next = std::min(next, each.deadline);
  if (!due_.empty() && lookups_.size() < background_lookups_max)
    next = std::min(next, due_.begin()->first);
  if (loaded_.next_change() != 0)
    next = std::min(next, instant_of_wall_second(clock_, loaded_.next_change()));
  if (store_.next_stale() != duration::max())
    next = std::min(next, clock_.now() + std::min(store_.next_stale() - clock_.wall_time(),
                                                  wall_clock_wait_max));
  return next;
}

}  // namespace wirebird::agent
