#include "control/server/engine/engine_check.hh"

#include "control/config/engine/derivation.hh"
#include "control/config/rows/jetstream.hh"
#include "control/keeper/engine_program.hh"
#include "control/keeper/store_choice.hh"
#include "control/server/engine/engine_memory.hh"
#include "control/server/engine/reservations.hh"
#include "protocol/credentials/nkey.hh"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

namespace wirebird::agent {

namespace {

/// Whether requests of more than one account reach the engine. In a cluster all accounts' do.
bool serves_several_accounts(const config::options& run) {
  if (!config::has_clustered_engine(run)) return config::jetstream_accounts(run).size() > 1;
  std::set<std::string> names;
  for (const auth::user& one : run.authorization.users) names.insert(one.account);
  for (const config::engine_account& one : run.jetstream.accounts) names.insert(one.name);
  if (run.authorization.is_open()) names.insert("");
  names.erase(run.system_account);
  return names.size() > 1;
}

/// The warnings that do not depend on the engine's version.
std::vector<std::string> storage_warnings(const config::options& run) {
  std::vector<std::string> all;
  if (!run.operators.is_on() && config::jetstream_accounts(run).empty())
    all.push_back(
        std::string("No account may use JetStream: add `jetstream: true` to those that should") +
        (run.mqtt.port ? "; MQTT clients cannot log in without JetStream" : ""));
  return all;
}

/// returns: the file system that has the directory, or would get it; zeros if it is unknown.
std::filesystem::space_info disk_at(const std::filesystem::path& directory) {
  std::error_code error;
  for (auto path = std::filesystem::absolute(directory, error);; path = path.parent_path()) {
    const std::filesystem::space_info disk = std::filesystem::space(path, error);
    if (!error) return disk;
    if (error != std::errc::no_such_file_or_directory || !path.has_relative_path()) return {};
  }
}

/// This is only a warning, because the file may be meant for a larger machine.
void add_capacity_warning(const config::options& run, const config::engine_version& version,
                          const std::string& store_dir, std::vector<std::string>& all) {
  const std::string store = store_dir + "/jetstream";
  const std::filesystem::space_info disk = disk_at(store);
  std::error_code error;
  // The files of an existing store may count as free space.
  const std::uintmax_t space =
      std::filesystem::exists(store, error) ? disk.capacity : disk.available;
  engine_capacity defaults;
  defaults.memory.total = version < config::engine_version{2, 10, 14} ? machine_memory_store()
                                                                      : inherited_memory_store();
  defaults.file.total =
      static_cast<std::int64_t>(std::min<std::uintmax_t>(space / 4 * 3, INT64_MAX));
  if (const result<> fits = check_default_capacity(run, defaults); !fits)
    all.push_back("on this machine, the start would fail: " + fits.error());
}

void add_disk_warning(const config::options& run, const std::string& store_dir,
                      std::vector<std::string>& all) {
  for (const config::entry& field : run.jetstream.passed) {
    const auto* const limit = field.content.as<std::int64_t>();
    if (field.key != "max_file_store" || limit == nullptr) continue;
    const std::uintmax_t size = disk_at(store_dir + "/jetstream").capacity;
    if (size > 0 && std::cmp_greater(*limit, size))
      all.push_back("on this machine, max_file_store of " + std::to_string(*limit) +
                    " bytes exceeds the disk of " + store_dir + ", which has " +
                    std::to_string(size));
  }
}

result<> check_engine_program(const config::options& run, const engine_program& program,
                              const std::string& store_dir) {
  if (!program.error.empty()) return std::unexpected(program.error);
  if (auto safe = check_advisories(run, program.version, program.path); !safe) return safe;
  if (auto fits = check_reservations(run, {}, nullptr); !fits) return fits;
  config::engine_inputs inputs;
  inputs.version = program.version;
  inputs.store_dir = store_dir;
  inputs.link_port = 1;
  inputs.secret = "unused";
  inputs.accounts = config::jetstream_accounts(run);
  if (auto fits = check_store(program, inputs.store_dir, config::has_clustered_engine(run)); !fits)
    return fits;
  return check_configuration(program, config::derive_engine_configuration(run, inputs).body);
}

}  // namespace

result<> check_advisories(const config::options& run, const config::engine_version& version,
                          const std::string& program) {
  if (!version.has_advisories() || (!run.operators.is_on() && !serves_several_accounts(run)))
    return {};
  return std::unexpected(
      "nats-server " + version.text() + " (" + program +
      ") has known security advisories and may not serve several accounts: install " +
      std::string(config::repaired_engines) + ", and set jetstream_engine to its path");
}

result<> check_limits_change(const config::options& now, const config::options& next,
                             const config::engine_version& version) {
  if (version >= config::engine_version{2, 15, 0} || config::has_same_limits_block(now, next))
    return {};
  return std::unexpected(
      "config reload not supported for JetStream: its limits have changed, and the storage engine, "
      "nats-server " +
      version.text() + ", is older than 2.15");
}

std::vector<std::string> engine_warnings(const config::options& run,
                                         const config::engine_version& version) {
  std::vector<std::string> all = storage_warnings(run);
  const std::string name = "nats-server " + version.text();
  if (version.has_advisories())
    all.push_back("The storage engine, " + name + ", has known security advisories: install " +
                  std::string(config::repaired_engines));
  if (!run.jetstream.feature_flags.empty() && !version.has_feature_flags())
    all.push_back("feature_flags has no effect: the storage engine, " + name +
                  ", is older than 2.14");
  if (run.leaf.migrates_leaders() && config::has_clustered_engine(run) &&
      !version.ends_migration_by_reload())
    all.push_back("js_cluster_migrate has no effect: the storage engine, " + name +
                  ", is older than 2.15.1");
  if (run.operators.is_on() && config::has_clustered_engine(run) &&
      !auth::read_nkey(auth::key_role::account, run.system_account))
    all.emplace_back(
        "Without a system account, a cluster adds up the JetStream tiers of each account and "
        "ignores cluster_traffic");
  return all;
}

result<std::vector<std::string>> check_engine(const config::options& run) {
  using warnings = std::vector<std::string>;
  if (!run.jetstream.is_on) return warnings();
  const auto refuse = [&run](const std::string& why) -> result<warnings> {
    if (run.ignore_unsupported) return warnings{why + "; jetstream and mqtt are ignored"};
    return std::unexpected(why);
  };
  const result<store_choice> store = choose_store(run);
  if (!store) return refuse(store.error());
  const std::vector<std::string> candidates = engine_candidates(run.jetstream.engine);
  const engine_program program = choose_engine(candidates, run.jetstream.engine);
  warnings all;
  if (candidates.empty()) {
    all = storage_warnings(run);
    all.push_back("on this machine, " + program.error);
  } else if (const result<> fits = check_engine_program(run, program, store->store_dir); !fits) {
    return refuse(fits.error());
  } else {
    all = engine_warnings(run, program.version);
    if (const auto older = downgrade_warning(program, store->store_dir)) all.push_back(*older);
    add_capacity_warning(run, program.version, store->store_dir, all);
  }
  if (!store->warning.empty()) all.insert(all.begin(), store->warning);
  add_disk_warning(run, store->store_dir, all);
  return all;
}

}  // namespace wirebird::agent
