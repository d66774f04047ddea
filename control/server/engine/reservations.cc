#include "control/server/engine/reservations.hh"

#include "control/config/rows/jetstream.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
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
    return error_result(start + "the JetStream limits of all accounts exceed the " + total);
  if (growth <= capacity.total - capacity.reserved_by_streams) return {};
  return error_result(start + "an account needs " + std::to_string(growth) +
                      " more bytes, but streams reserve " +
                      std::to_string(capacity.reserved_by_streams) + " of the " + total);
}

}  // namespace

result<> check_reservations(const config::options& run, const configured_accounts& before,
                            const engine_access* running) {
  if (!run.jetstream.is_on || config::has_clustered_engine(run)) return {};
  for (const storage_kind& kind : storage_kinds) {
    const std::int64_t growth = largest_growth(kind, before, run.jetstream.accounts);
    if (growth == 0) continue;
    storage_capacity capacity{INT64_MAX, 0};
    if (running != nullptr) {
      const result<engine_capacity> found = read_capacity(*running);
      if (!found)
        return error_result("the capacity of the storage engine is unknown: " + found.error);
      capacity = (*found).*kind.capacity;
    }
    for (const config::entry& field : run.jetstream.passed)
      if (const auto* const bytes = field.content.as<std::int64_t>();
          field.key == kind.option && bytes != nullptr && *bytes > 0)
        capacity.total = *bytes;
    if (result<> fits = check_capacity(kind, run.jetstream.accounts, growth, capacity); !fits)
      return fits;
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
