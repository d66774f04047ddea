#include "dataplane/accounts/account_table.hh"

#include "dataplane/accounts/exports.hh"

#include <algorithm>
#include <numeric>
#include <unordered_set>
#include <utility>

namespace wirebird::accounts {

namespace {

std::shared_ptr<const account> named_or_empty(const account_list& defined, std::string_view name) {
  const auto found = std::ranges::find(
      defined, name, [](const auto& one) -> std::string_view { return one->name; });
  if (found != defined.end()) return *found;
  return std::make_shared<const account>(account{.name = std::string(name)});
}

}  // namespace

account_table::account_table(const account_list& defined, std::string_view system_name,
                             const account_table* previous) {
  if (previous != nullptr) {
    number_ = previous->number_ + 1;
    by_name_ = previous->by_name_;
    for (const entry& each : previous->entries_) entries_.push_back({each.record, nullptr});
  }
  define(named_or_empty(defined, global_name));
  if (system_name == global_name)
    system_ = global_id;
  else if (!system_name.empty())
    system_ = define(named_or_empty(defined, system_name));
  for (const auto& each : defined)
    if (each->name != global_name && each->name != system_name) define(each);
  index();
}

account_table::account_table(const account_table& previous, std::span<const account_change> changes,
                             account_demand* demand)
    : entries_(previous.entries_),
      by_name_(previous.by_name_),
      system_(previous.system_),
      number_(previous.number_ + 1),
      is_update_(true),
      demand_(demand) {
  std::unordered_set<std::string_view> names;
  for (const account_change& each : changes) {
    if (each.defined != nullptr) {
      changed_.push_back(define(each.defined));
    } else if (const std::optional<account_id> id = id_of(each.name)) {
      entries_[*id].exports = nullptr;
      entries_[*id].defined = nullptr;
      changed_.push_back(*id);
    } else {
      changed_.push_back(static_cast<account_id>(entries_.size()));
      entries_.push_back({std::make_shared<account_record>(each.name), nullptr});
    }
    names.insert(each.name);
  }
  const auto is_affected = [&names](const import_rule& one) { return names.contains(one.account); };
  for (account_id id = 0; id < previous.size(); ++id) {
    const account* const other = entries_[id].defined.get();
    if (other != nullptr && (std::ranges::any_of(other->stream_imports, is_affected) ||
                             std::ranges::any_of(other->service_imports, is_affected)))
      changed_.push_back(id);
  }
  std::ranges::sort(changed_);
  changed_.erase(std::unique(changed_.begin(), changed_.end()), changed_.end());
  index();
}

void account_table::index() {
  const auto sorted = static_cast<std::ptrdiff_t>(by_name_.size());
  by_name_.resize(entries_.size());
  const auto added = by_name_.begin() + sorted;
  std::iota(added, by_name_.end(), static_cast<account_id>(sorted));
  const auto name_of = [this](account_id id) -> std::string_view { return record(id).name; };
  std::ranges::sort(added, by_name_.end(), {}, name_of);
  std::ranges::inplace_merge(by_name_, added, {}, name_of);
  for (account_id id = global_id + 1; id < size(); ++id)
    if (entries_[id].defined != nullptr && id != system_) ++named_;
}

std::shared_ptr<const account_table> account_table::of_defaults() {
  return std::make_shared<const account_table>(account_list(), default_system_name);
}

account_id account_table::define(std::shared_ptr<const account> one) {
  const account_id id = id_of(one->name).value_or(static_cast<account_id>(entries_.size()));
  if (id == entries_.size())
    entries_.push_back({std::make_shared<account_record>(one->name), nullptr});
  const bool has_exports = !one->stream_exports.empty() || !one->service_exports.empty();
  entries_[id].exports = has_exports ? std::make_shared<const account_exports>(*one) : nullptr;
  entries_[id].defined = std::move(one);
  return id;
}

std::optional<account_id> account_table::id_of(std::string_view name) const noexcept {
  if (name.empty()) return global_id;
  const auto found = std::ranges::lower_bound(
      by_name_, name, {}, [this](account_id id) -> std::string_view { return record(id).name; });
  if (found == by_name_.end() || record(*found).name != name) return std::nullopt;
  return *found;
}

const std::shared_ptr<const account>& account_table::find(account_id id) const noexcept {
  static const std::shared_ptr<const account> none;
  return id < entries_.size() ? entries_[id].defined : none;
}

const export_rule* account_table::find_export(const import_rule& wanted, bool is_service,
                                              std::string_view importer) const {
  const std::optional<account_id> id = id_of(wanted.account);
  const account_exports* const exports = id ? entries_[*id].exports.get() : nullptr;
  if (exports == nullptr) return nullptr;
  return (is_service ? exports->services : exports->streams).find(wanted, importer);
}

}  // namespace wirebird::accounts
