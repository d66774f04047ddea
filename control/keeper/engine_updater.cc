#include "control/keeper/engine_updater.hh"

#include "control/keeper/engine_report.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::agent {

namespace {

/// The engine recovers the streams of an account before it answers.
constexpr duration confirmation_time_max = std::chrono::minutes(1);
constexpr duration confirmation_pause = std::chrono::milliseconds(250);
/// Deleted streams make room without a change of any account.
constexpr duration refused_account_pause = std::chrono::seconds(30);
constexpr duration next_setup_wait_max = std::chrono::seconds(5);

}  // namespace

engine_updater::engine_updater(engine_setup setup, link_mode mode, reporter report)
    : setup_(std::move(setup)), mode_(mode), report_(report), first_accounts_(setup_.known) {
  // An engine starts only if all configured accounts fit, but it leaves out tokens that do not.
  for (const auto& [name, account] : setup_.accounts) {
    if (mode_ == link_mode::by_reload && !account.token.empty()) continue;
    confirmed_.emplace(name, account);
    if (!account.tiers.empty()) enabled_.insert(name);
  }
  if (mode_ == link_mode::at_start) first_accounts_ = enabled_;
  static_cast<void>(reload_with(mode_ == link_mode::at_start ? link_set(enabled_) : std::nullopt));
  is_reloading_ = false;
}

void engine_updater::on_ready(std::uint16_t client_port, const std::string& id) {
  access_ = {client_port, id, setup_.secret};
  stage_ = stage::idle;
}

void engine_updater::on_reloaded(bool has_succeeded) {
  if (!std::exchange(is_reloading_, false) || has_succeeded) return;
  if (mode_ == link_mode::route && stage_ == stage::opening) return;  // sources just retry later
  refuses_links_ = stage_ == stage::opening;
  linked_ = linked_before_;
  text_.clear();
  restart_cause_ = "it refuses to reload";
  stage_ = stage::ending;
}

void engine_updater::on_linked() {
  if (stage_ == stage::linking) stage_ = stage::restoring;
}

void engine_updater::on_leaf(instant now) noexcept {
  if (setup_.links.version.reloads_remotes()) waker_.on_leaf(now);
}

void engine_updater::on_missed(std::string_view account) {
  if (missed_.emplace(account).second && stage_ == stage::idle) due_ = {};
}

instant engine_updater::next_time() const noexcept {
  if (stage_ == stage::starting || is_reloading_) return never;
  return std::min(round_time(), departure_time());
}

instant engine_updater::departure_time() const noexcept {
  return (next_ ? *next_ : setup_).is_leaving ? departure_.next_time() : never;
}

instant engine_updater::round_time() const noexcept {
  if (stage_ == stage::linking) return next_ ? instant() : never;
  if (stage_ != stage::idle) return due_;
  if (next_) return {};
  return std::min({due_, survey_.next_time(), needs_restart_ ? never : waker_.next_time()});
}

engine_updater::action engine_updater::advance(instant now) {
  if (now >= departure_time()) {
    if (departure_.advance(access_, setup_.links.system_account_in_engine, now))
      report_(keeper_report::dispensable, "");
    return action::none;
  }
  if (stage_ == stage::idle && !next_ && now < due_ && now >= survey_.next_time()) {
    survey_.advance(access_, now);
    return action::none;
  }
  due_ = {};
  switch (stage_) {
    case stage::starting: break;
    case stage::idle:
    case stage::linking: return begin_round();
    case stage::accounts:
      if (!unconfirmed_.empty())
        update_account(now);
      else if (survey_.is_in_pass())
        survey_tiers(now);
      else
        return open_links(now);
      break;
    case stage::opening:
      waker_.greet();
      stage_ = stage::linking;
      report_(keeper_report::linking, std::to_string(linked_ ? linked_->size() + 1 : 1));
      break;
    case stage::restoring:
      stage_ = stage::ending;
      is_opening_links_ = false;
      return reload_with(linked_);
    case stage::ending: return end_round(now);
  }
  return action::none;
}

std::set<std::string> engine_updater::wanted_accounts() const {
  std::set<std::string> names;
  for (const auto& [name, account] : setup_.accounts)
    if (!account.tiers.empty()) names.insert(name);
  return names;
}

engine_updater::action engine_updater::begin_round() {
  if (next_) setup_ = *std::exchange(next_, std::nullopt);
  stage_ = stage::accounts;
  survey_.begin(setup_);
  restart_cause_.clear();
  unconfirmed_.clear();
  // Refused accounts come last, since the changes of the others may make room for them.
  for (const auto& [name, account] : setup_.accounts) {
    const auto known = confirmed_.find(name);
    if (refused_.contains(name))
      unconfirmed_.push_back(name);
    else if (known == confirmed_.end() || known->second != account)
      unconfirmed_.push_front(name);
  }
  const std::set<std::string> wanted = wanted_accounts();
  const auto is_unwanted = [&wanted](const std::string& name) { return !wanted.contains(name); };
  std::erase_if(enabled_, is_unwanted);
  link_set kept = linked_;
  if (mode_ == link_mode::by_reload && kept) std::erase_if(*kept, is_unwanted);
  if (mode_ == link_mode::at_start && kept != wanted)
    restart_cause_ = "it cannot add or remove an account while it runs, as 2.14 and later can";
  return reload_with(std::move(kept));
}

void engine_updater::survey_tiers(instant now) {
  if (!survey_.advance(access_, now) ||
      std::exchange(surveyed_serial_, setup_.serial) == setup_.serial)
    return;
  stage_ = stage::idle;
  due_ = now + next_setup_wait_max;
}

result<account_status> engine_updater::apply(const std::string& name,
                                             const account_setup& account) {
  if (!account.token.empty())
    if (const result<> pushed = push_token(access_, name, account.token); !pushed)
      return std::unexpected(pushed.error());
  if (mode_ == link_mode::route) return check_clustered_account(access_, name, account);
  // An account with a link but without JetStream gets no answer.
  if (mode_ == link_mode::at_start && account.tiers.empty()) return account_status{false, true};
  return check_account(access_, name, account);
}

void engine_updater::update_account(instant now) {
  const std::string name = unconfirmed_.front();
  const account_setup& account = setup_.accounts.at(name);
  confirmed_.erase(name);
  give_up_at_ = std::min(give_up_at_, now + confirmation_time_max);
  const result<account_status> found = apply(name, account);
  if (!found && now < give_up_at_) {
    due_ = now + confirmation_pause;
    return;
  }
  give_up_at_ = never;
  if (!found) {
    restart_cause_ = "it does not confirm the change of account " + name + ": " + found.error();
    return unconfirmed_.clear();
  }
  unconfirmed_.pop_front();
  refused_.erase(name);
  if (found->is_enabled && !account.tiers.empty()) enabled_.insert(name);
  if (found->is_as_expected)
    confirmed_.emplace(name, account);
  else if (account.token.empty() || account.tiers.empty())
    restart_cause_ = "it has not applied the change of account " + name;
  else
    refused_.insert(name);
}

engine_updater::action engine_updater::open_links(instant now) {
  stage_ = stage::opening;
  if (now >= waker_.next_time()) return reload_with(linked_, waker_.open(access_, now));
  if (mode_ != link_mode::by_reload) return action::none;
  is_opening_links_ = is_opening_links_ || linked_ != enabled_;
  return reload_with(enabled_);
}

engine_updater::action engine_updater::end_round(instant now) {
  waker_.close();
  stage_ = stage::idle;
  due_ = refused_.empty() ? never : now + refused_account_pause;
  if (restart_cause_.empty()) {
    for (const std::string& name : refused_) report_(keeper_report::refused, name);
    report_(keeper_report::applied, std::to_string(setup_.serial));
    for (const std::string& name : missed_)
      if (enabled_.contains(name))
        restart_cause_ = "it has missed streams of account " + name + ", whose JWT came late";
  }
  needs_restart_ = !restart_cause_.empty();
  if (!needs_restart_) return action::none;
  report_(keeper_report::warning, "The storage engine needs a restart: " + restart_cause_);
  return action::restart;
}

engine_updater::action engine_updater::reload_with(link_set links,
                                                   const config::plain_remotes& remotes) {
  std::string text = setup_.body;
  if (mode_ == link_mode::route)
    text += config::derive_clustered_remotes(remotes, setup_.migrating);
  else
    text += config::derive_engine_links(setup_.links, first_accounts_, links);
  // The limit cannot stay that high: it is also the burst of a consumer with a rate limit.
  if (is_opening_links_ && setup_.link_payload > 0)
    text.append("max_payload: ").append(std::to_string(setup_.link_payload)).append("\n");
  linked_before_ = std::exchange(linked_, std::move(links));
  is_reloading_ = std::exchange(text_, text) != text;
  return is_reloading_ ? action::reload : action::none;
}

}  // namespace wirebird::agent
