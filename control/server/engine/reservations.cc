#include "control/server/engine/reservations.hh"

#include "control/config/rows/jetstream.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <sstream>
#include <string>

namespace wirebird::agent {

namespace {

struct storage_kind {
  const char* name;
  const char* option;
  std::int64_t config::jetstream_limits::*limit;
  storage_capacity engine_capacity::*capacity;
};
constexpr std::array storage_kinds{
    storage_kind{"memory", "max_memory_store", &config::jetstream_limits::max_memory,
                 &engine_capacity::memory},
    storage_kind{"storage", "max_file_store", &config::jetstream_limits::max_file,
                 &engine_capacity::file}};

/// returns: -1 if the limit follows from the machine.
std::int64_t store_limit(const storage_kind& kind, const config::options& run) {
  for (const config::entry& field : run.jetstream.passed)
    if (const auto* const bytes = field.content.as<std::int64_t>();
        field.key == kind.option && bytes != nullptr)
      return *bytes;
  return -1;
}

bool needs_restart(const storage_kind& kind, const config::options& now,
                   const config::options& next) {
  const std::int64_t before = store_limit(kind, now);
  return before < 0 ? store_limit(kind, next) != before : store_limit(kind, next) < before;
}

result<> check_restart(const storage_kind& kind, std::int64_t limit,
                       const result<engine_usage>& found) {
  const std::string start =
      std::string("this change of ") + kind.option + " needs a restart of the storage engine, ";
  if (!found) return std::unexpected(start + "whose streams are unknown: " + found.error());
  if (found->has_memory_streams)
    return std::unexpected(start + "which would lose its memory streams");
  const std::int64_t reserved = ((*found).*kind.capacity).reserved_by_streams;
  if (limit < 0 || reserved <= limit) return {};
  return std::unexpected(std::string(kind.option) + " is below the " + std::to_string(reserved) +
                         " bytes that streams reserve");
}

/// returns: the most that one account reserves in addition.
std::int64_t largest_growth(const storage_kind& kind, const configured_accounts& before,
                            const configured_accounts& after) {
  std::map<std::string, std::int64_t> reserved;
  for (const config::engine_account& one : before)
    reserved[one.name] = std::max<std::int64_t>(one.limits.*kind.limit, 0);
  std::int64_t largest = 0;
  for (const config::engine_account& one : after)
    if (one.limits.*kind.limit > 0)
      largest = std::max(largest, one.limits.*kind.limit - reserved[one.name]);
  return largest;
}

result<> check_capacity(const storage_kind& kind, const configured_accounts& accounts,
                        std::int64_t growth, storage_capacity capacity) {
  const std::string start = std::string("insufficient ") + kind.name + " resources available: ";
  const std::string total =
      std::string(kind.option) + " of " + std::to_string(capacity.total) + " bytes";
  std::int64_t left = capacity.total;
  for (const config::engine_account& one : accounts)
    if (left >= 0) left -= std::max<std::int64_t>(one.limits.*kind.limit, 0);
  if (left < 0)
    return std::unexpected(start + "the JetStream limits of all accounts exceed the " + total);
  if (growth <= capacity.total - capacity.reserved_by_streams) return {};
  return std::unexpected(start + "an account needs " + std::to_string(growth) +
                         " more bytes, but streams reserve " +
                         std::to_string(capacity.reserved_by_streams) + " of the " + total);
}

}  // namespace

result<engine_usage> parse_usage(const std::string& report) {
  engine_usage usage;
  std::istringstream text(report);
  for (storage_capacity* const each : {&usage.memory, &usage.file})
    text >> each->total >> each->reserved_by_streams;
  if (text >> usage.has_memory_streams) return usage;
  return std::unexpected(report.empty() ? "there is no reply" : report);
}

std::optional<keeper_command> needed_measurement(const config::options& now,
                                                 const config::options& next,
                                                 const configured_accounts& before) {
  std::optional<keeper_command> needed;
  for (const storage_kind& kind : storage_kinds) {
    if (needs_restart(kind, now, next)) return keeper_command::measure_streams;
    if (!config::has_clustered_engine(next) &&
        largest_growth(kind, before, next.jetstream.accounts) > 0)
      needed = keeper_command::measure;
  }
  return needed;
}

result<> check_reservations(const config::options& run, const configured_accounts& before,
                            const result<engine_usage>* running) {
  if (!run.jetstream.is_on || config::has_clustered_engine(run)) return {};
  for (const storage_kind& kind : storage_kinds) {
    const std::int64_t growth = largest_growth(kind, before, run.jetstream.accounts);
    if (growth == 0) continue;
    storage_capacity capacity{INT64_MAX, 0};
    if (running != nullptr) {
      const result<engine_usage>& found = *running;
      if (!found)
        return std::unexpected("the capacity of the storage engine is unknown: " + found.error());
      capacity = (*found).*kind.capacity;
    }
    if (const std::int64_t limit = store_limit(kind, run); limit > 0) capacity.total = limit;
    if (result<> fits = check_capacity(kind, run.jetstream.accounts, growth, capacity); !fits)
      return fits;
  }
  return {};
}

result<> check_default_capacity(const config::options& run, const engine_capacity& defaults) {
  if (config::has_clustered_engine(run)) return {};
  for (const storage_kind& kind : storage_kinds) {
    const std::int64_t limit = store_limit(kind, run);
    const storage_capacity capacity = limit == 0 ? storage_capacity{0, 0} : defaults.*kind.capacity;
    if (limit > 0 || (limit < 0 && capacity.total == 0)) continue;
    if (result<> fits = check_capacity(kind, run.jetstream.accounts, 0, capacity); !fits)
      return fits;
  }
  return {};
}

result<> check_store_limits(const config::options& now, const config::options& next,
                            const result<engine_usage>* running) {
  for (const storage_kind& kind : storage_kinds) {
    if (!needs_restart(kind, now, next)) continue;
    if (result<> fits = check_reservations(next, {}, nullptr); !fits) return fits;
    if (running == nullptr) continue;
    if (result<> harmless = check_restart(kind, store_limit(kind, next), *running); !harmless)
      return harmless;
  }
  return {};
}

std::optional<configured_accounts> with_storage_released(const configured_accounts& before,
                                                         const configured_accounts& after) {
  const auto moves = [&](const storage_kind& kind) {
    return largest_growth(kind, before, after) > 0 && largest_growth(kind, after, before) > 0;
  };
  if (std::ranges::none_of(storage_kinds, moves)) return std::nullopt;
  configured_accounts kept;
  for (config::engine_account one : before) {
    const auto next = std::ranges::find(after, one.name, &config::engine_account::name);
    if (next == after.end()) continue;
    for (const storage_kind& kind : storage_kinds)
      one.limits.*kind.limit = std::min(one.limits.*kind.limit, next->limits.*kind.limit);
    kept.push_back(std::move(one));
  }
  return kept;
}

}  // namespace wirebird::agent
