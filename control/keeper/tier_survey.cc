#include "control/keeper/tier_survey.hh"

#include "control/keeper/engine_report.hh"

#include <chrono>

namespace wirebird::agent {

namespace {

constexpr duration survey_interval = std::chrono::seconds(2);
constexpr duration survey_retry_pause = std::chrono::milliseconds(100);

}  // namespace

void tier_survey::begin(const engine_setup& setup) {
  watched_.clear();
  queue_.clear();
  reports_.clear();
  has_cluster_failed_ = false;
  for (const auto& [name, account] : setup.accounts) {
    if (account.extra != extra_tiers()) watched_.emplace(name, account.extra);
    if (account.extra.is_opening) queue_.push_back(name);
  }
}

instant tier_survey::next_time() const noexcept {
  if (watched_.empty()) return never;
  return is_in_pass() ? instant() : next_pass_at_;
}

bool tier_survey::advance(const engine_access& engine, instant now) {
  if (queue_.empty()) {
    next_pass_at_ = now + survey_retry_pause;
    has_cluster_failed_ = is_clustered_ && !has_current_assignments(engine);
    // Memory streams appear after the first pass, and need their storage before there is a leader.
    if (has_cluster_failed_ && now < next_local_pass_at_) return false;
    next_local_pass_at_ = now + survey_retry_pause * std::ssize(watched_);
    for (const auto& [name, extra] : watched_) queue_.push_back(name);
    return false;
  }
  const std::string name = std::move(queue_.back());
  queue_.pop_back();
  if (const extra_tiers found = examine(engine, name); found != watched_.at(name))
    reports_.push_back(name + " " + std::to_string(found.present) + " " +
                       std::to_string(found.with_storage) + (found.is_opening ? " 1" : " 0"));
  if (!queue_.empty()) return false;
  next_pass_at_ = now + (has_cluster_failed_ ? survey_retry_pause : survey_interval);
  for (const std::string& each : reports_) report_(keeper_report::tiers, each);
  return !std::exchange(reports_, {}).empty();
}

extra_tiers tier_survey::examine(const engine_access& engine, const std::string& account) {
  const extra_tiers before = watched_.at(account);
  const auto streams = streams_by_replicas(engine, account);
  if (!streams && !is_clustered_) return before;
  tier_set local = 0;
  if (streams)
    for (const auto& [replicas, name] : *streams) {
      local |= before.present & tier_of(replicas);
      warn_once(account, replicas, "stream " + name);
    }
  if (!is_clustered_ || (!before.is_opening && local == before.present)) return {local, local};

  const extra_tiers undecided{before.present, before.with_storage | local, before.is_opening};
  has_cluster_failed_ = has_cluster_failed_ || !has_current_assignments(engine);
  if (has_cluster_failed_) return undecided;
  const result<tier_usage> used = read_tier_usage(engine, account);
  has_cluster_failed_ = !used;
  if (!used || !used->is_enabled) return undecided;
  const tier_set may_store = before.is_opening ? before.present : before.with_storage;
  // The leader is an older Wirebird, which may still assign streams of any tier to this server.
  if (!used->has_tiers) return {before.present, may_store};
  const tier_set present = local | (before.present & (used->streams | used->consumers));
  for (unsigned replicas = 1; replicas <= replicas_max; ++replicas)
    if ((present & tier_of(replicas)) != 0)
      warn_once(account, replicas,
                (used->streams & tier_of(replicas)) != 0 ? "a stream" : "a consumer");
  return {present, local | (may_store & used->streams)};
}

void tier_survey::warn_once(const std::string& account, unsigned replicas,
                            const std::string& example) {
  if ((watched_.at(account).present & tier_of(replicas)) == 0 ||
      !warned_.emplace(account, replicas).second)
    return;
  report_(keeper_report::warning,
          "The JWT of account " + account + " lacks the JetStream tier R" +
              std::to_string(replicas) + ", which " + example +
              " uses. Existing streams and consumers keep working, but new streams of that tier "
              "are refused");
}

}  // namespace wirebird::agent
