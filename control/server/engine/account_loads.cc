#include "control/server/engine/account_loads.hh"

#include <chrono>
#include <thread>

namespace wirebird::agent {

namespace {

/// Keeps the probes from competing with the load for the engine's CPU time.
constexpr auto account_probe_pause = std::chrono::milliseconds(5);

}  // namespace

void account_loads::on_engine_ready(probe ask) {
  {
    const std::lock_guard guard(mutex_);
    probe_ = std::move(ask);
  }
  on_change_();
}

void account_loads::on_engine_gone() {
  const std::lock_guard guard(mutex_);
  accounts_.clear();
  probe_ = nullptr;
  ++engine_run_;
}

bool account_loads::admit(const std::string& key) {
  const std::lock_guard guard(mutex_);
  const auto [account, is_first] = accounts_.try_emplace(key, state::loading);
  if (is_first || account->second == state::loaded) return true;
  if (account->second == state::probing || !probe_) return false;
  account->second = state::probing;
  prober_.post([this, key, ask = probe_, engine_run = engine_run_] {
    std::this_thread::sleep_for(account_probe_pause);
    on_probed(key, engine_run, ask(key));
  });
  return false;
}

void account_loads::on_probed(const std::string& key, std::uint64_t engine_run, bool is_loaded) {
  {
    const std::lock_guard guard(mutex_);
    if (engine_run == engine_run_) accounts_[key] = is_loaded ? state::loaded : state::loading;
  }
  on_change_();
}

}  // namespace wirebird::agent
