#include "dataplane/broker/tenants/local_accounts.hh"

#include "dataplane/broker/tenants/system_imports.hh"
#include "protocol/credentials/nkey.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>

namespace wirebird::broker {

namespace {

/// returns: the tokens in front of the first wildcard, with their dots.
std::string_view literal_prefix(std::string_view pattern) noexcept {
  for (const std::string_view token : protocol::tokens(pattern))
    if (token == "*" || token == ">")
      return pattern.substr(0, static_cast<std::size_t>(token.data() - pattern.data()));
  return pattern;
}

/// Whether a service import of the account may match a subject with this first token.
bool imports_from_first_token(const account_state& account, std::string_view subject) noexcept {
  if (account.services.empty()) return false;
  const std::string_view token = subject.substr(0, subject.find('.'));
  const auto next = std::ranges::lower_bound(account.services, token, {}, &service_target::prefix);
  return account.services.front().prefix.empty() ||
         (next != account.services.end() && next->prefix.starts_with(token));
}

/// Whether an account without JetStream has imported this API call. The system account must not get
/// such a call, because it would answer with an error beside the exporter's response. As in
/// nats-server, an import of INFO replaces the whole API.
bool imports_jetstream_call(const account_state& account, std::string_view subject) noexcept {
  if (!subject.starts_with("$JS.API.") || account.defined == nullptr ||
      account.defined->has_jetstream)
    return false;
  return std::ranges::any_of(account.services, [subject](const service_target& each) {
    return protocol::matches(each.rule->local(), subject) ||
           protocol::matches(each.rule->local(), "$JS.API.INFO");
  });
}

struct authorization {
  account_id exporter = accounts::global_id;
  const accounts::export_rule* offer = nullptr;  ///< null: the import is not authorized
};

authorization authorize(const accounts::account_table& table, const account_state& importer,
                        const accounts::import_rule& rule, bool is_service) {
  const std::optional<account_id> id = table.id_of(rule.account);
  if (!id) return {};
  return {*id, table.find_export(rule, is_service, importer.name)};
}

std::optional<std::uint32_t> payload_limit_of(const account_state& account) noexcept {
  return account.defined == nullptr ? std::nullopt : account.defined->limits.payload;
}

}  // namespace

local_accounts::local_accounts(table_pointer table, const protocol::limits& limits)
    : table_(std::move(table)), limits_(limits) {
  nameless_.id = std::numeric_limits<account_id>::max();
  static_cast<void>(make(accounts::global_id));
  find_system();
}

local_accounts::effects local_accounts::apply(table_pointer table, const protocol::limits& limits) {
  const bool is_update = table->is_update_of(table_->number());
  table_ = std::move(table);
  limits_ = limits;
  effects changed{.matches = !is_update, .clients = !is_update};
  if (!is_update) {
    for (account_state* const each : used_) refresh(*each, changed);
    find_system();
    return changed;
  }
  for (const account_id id : table_->changed()) {
    demanded_.erase(table_->record(id).name);
    if (id < by_id_.size() && by_id_[id] != nullptr) refresh(*by_id_[id], changed);
  }
  return changed;
}

void local_accounts::refresh(account_state& account, effects& changed) const {
  const std::optional<std::uint32_t> payload = payload_limit_of(account);
  const bool had_services = !account.services.empty();
  resolve(account);
  changed.matches = changed.matches || had_services || !account.services.empty();
  if (account.clients == 0 && account.leaf_nodes == 0) return;
  changed.clients = true;
  changed.payload = changed.payload || payload_limit_of(account) != payload;
}

void local_accounts::demand(std::string_view name) {
  if (table_->demand() == nullptr || name.size() != auth::nkey_text_size ||
      demanded_.size() >= accounts::demanded_max || demanded_.contains(name))
    return;
  demanded_.emplace(name);
  unsent_.emplace_back(name);
}

void local_accounts::send_demand() {
  if (table_->demand()->want(unsent_)) unsent_.clear();
}

std::size_t local_accounts::charged_heap_bytes(const account_state& account) const noexcept {
  return has_several() ? account.record->heap_bytes.load(std::memory_order_relaxed) : 0;
}

void local_accounts::find_system() {
  const std::optional<account_id> id = table_->system();
  system_ = id ? &(*this)[*id] : &nameless_;
  system_services_.clear();
  if (!id) return;
  for (const system_import& each : system_imports())
    system_services_.push_back({literal_prefix(each.rule.local()), *id, &each.rule, &each.offer,
                                each.rule.subject.find('*') != std::string::npos});
}

[[gnu::noinline]] account_state& local_accounts::make(account_id id) {
  if (id == nameless_.id) return nameless_;
  if (id >= by_id_.size()) by_id_.resize(std::size_t{id} + 1);
  by_id_[id] = std::make_unique<account_state>();
  account_state& state = *by_id_[id];
  state.id = id;
  used_.push_back(&state);
  resolve(state);
  return state;
}

[[gnu::noinline]] account_state* local_accounts::find(std::string_view name) {
  const std::optional<account_id> id = table_->id_of(name);
  if (!id) demand(name);
  return id ? &(*this)[*id] : nullptr;
}

void local_accounts::inspect_all() noexcept {
  inspects_all_ = true;
  for (const auto& each : by_id_)
    if (each != nullptr) each->is_inspected = true;
}

void local_accounts::resolve(account_state& account) const {
  if (account.record == nullptr && account.id < table_->size()) {
    account.record = table_->shared_record(account.id);
    account.name = account.record->name;
  }
  account.defined = table_->find(account.id);
  account.limits = limits_;
  account.limits.max_payload =
      std::min(limits_.max_payload, payload_limit_of(account).value_or(limits_.max_payload));
  const accounts::account* const defined = account.defined.get();
  account.tracks_latency =
      defined != nullptr && std::ranges::any_of(defined->service_exports, [](const auto& each) {
        return each.latency.has_value();
      });
  account.has_mappings = defined != nullptr && !defined->mappings.empty();
  account.is_inspected = inspects_all_ || account.tracks_latency || account.has_mappings;
  resolve_streams(account);
  resolve_services(account);
}

/// An unchanged import keeps its rule, and so its subscriptions keep their shadows.
void local_accounts::resolve_streams(account_state& account) const {
  const auto key_of = [](const accounts::import_rule& one) {
    return std::tie(one.account, one.subject);
  };
  const auto key_of_source = [&key_of](const stream_source& one) { return key_of(*one.rule); };
  std::vector<stream_source> before(account.streams.begin(), account.streams.end());
  std::vector<stream_source> after;
  std::ranges::sort(before, {}, key_of_source);
  std::span<const accounts::import_rule> rules;
  if (account.defined != nullptr) rules = account.defined->stream_imports;
  std::size_t kept = 0;
  for (const accounts::import_rule& rule : rules) {
    const authorization found = authorize(*table_, account, rule, false);
    if (found.offer == nullptr) continue;
    const auto is_same = [&rule](const stream_source& old) { return *old.rule == rule; };
    const auto similar = std::ranges::equal_range(before, key_of(rule), {}, key_of_source);
    const auto same = std::ranges::find_if(similar, is_same);
    if (same == similar.end()) {
      after.push_back({found.exporter, {account.defined, &rule}});
    } else {
      after.push_back(*same);
      ++kept;
    }
  }
  if (kept != before.size() || kept != after.size()) ++account.streams_version;
  account.streams = stream_imports(std::move(after));
}

void local_accounts::resolve_services(account_state& account) const {
  account.services.clear();
  if (account.defined == nullptr) return;
  for (const accounts::import_rule& rule : account.defined->service_imports) {
    const authorization found = authorize(*table_, account, rule, true);
    if (found.offer != nullptr)
      account.services.push_back(
          {literal_prefix(rule.local()), found.exporter, &rule, found.offer});
  }
  std::ranges::stable_sort(account.services, {}, &service_target::prefix);
}

bool local_accounts::find_services(std::string_view subject, match_result& result) {
  const account_state& account = (*this)[result.account()];
  const bool may_be_of_system =
      may_be_system_import(subject) && (&account != system_ || subject == user_info_subject);
  const bool has_imports = imports_from_first_token(account, subject);
  const bool is_near_import = has_imports || subject.starts_with("$SYS.") ||
                              (subject.starts_with("$JS.") && !subject.starts_with("$JS.ACK."));
  if ((!has_imports && !may_be_of_system) || !protocol::is_well_formed(subject))
    return is_near_import;
  const auto add_matching = [&](const auto& candidates) {
    for (const service_target& each : candidates)
      if (protocol::matches(each.rule->local(), subject)) result.add_service(each);
  };
  // One search for each prefix of the subject, however many imports there are.
  for (std::size_t size = 0; has_imports;) {
    add_matching(std::ranges::equal_range(account.services, subject.substr(0, size), {},
                                          &service_target::prefix));
    if (size == subject.size()) break;
    size = std::min(subject.find('.', size), subject.size() - 1) + 1;
  }
  if (may_be_of_system && !(has_imports && imports_jetstream_call(account, subject)))
    add_matching(system_services_);
  return is_near_import;
}

void local_accounts::copy_system_traffic(counters& counts) noexcept {
  const session_traffic& total = system_->traffic;
  system_messages_ = total.in_msgs + total.out_msgs;
  const auto raise = [](counter& count, std::uint64_t to) {
    count.add(to - std::min(to, count.value()));
  };
  raise(counts.system_in_msgs, total.in_msgs);
  raise(counts.system_in_bytes, total.in_bytes);
  raise(counts.system_out_msgs, total.out_msgs);
  raise(counts.system_out_bytes, total.out_bytes);
}

}  // namespace wirebird::broker
