#include "control/keeper/commit/consumer_states.hh"

#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <future>
#include <utility>

#include <unistd.h>

namespace wirebird::agent {

namespace {

/// A pass syncs its states one after another, or above this number the whole file system.
constexpr std::size_t single_states_max = 256;
/// The same while a stop or a restart waits for the pass.
constexpr std::size_t awaited_single_states_max = 16;
/// That also writes the data of other programs, so it happens only once in this time.
constexpr std::chrono::seconds large_pass_pause{1};

/// Whether the consumer may have delivered nothing. Such a state has a header of two bytes and six
/// zeros. An encrypted one shows only its size, with a nonce of 12 or 24 bytes and a tag of 16.
bool may_be_initial_state(const store_files& files, const std::string& directory) {
  const std::string state = files.content(path_in(directory, "o.dat.tmp"));
  if (state.size() == 8) return state.find_first_not_of('\0', 2) == state.npos;
  return (state.size() == 36 || state.size() == 48) && files.exists(path_in(directory, "meta.key"));
}

}  // namespace

int consumer_states::move(const std::string& directory, const char* from, const char* to) const {
  const std::string prefix = files_.full_path(directory) + '/';
  return std::rename((prefix + from).c_str(), (prefix + to).c_str()) == 0 ? 0 : errno;
}

// The first state has the consumer's starting point, and is synced with its description.
bool consumer_states::postpone(const std::string& directory,
                               std::shared_ptr<change_set> consumers) {
  if (!files_.exists(path_in(directory, "o.dat"))) return false;
  // After a reset to the first message, the running engine reads its state from the file again.
  if (may_be_initial_state(files_, directory)) {
    for (const char* const older : {"o.dat.next", "o.dat.syncing"})
      unlink(files_.full_path(path_in(directory, older)).c_str());
    return false;
  }
  if (const int error = move(directory, "o.dat.tmp", "o.dat.next"); error != 0)
    return error == ENOENT;
  const std::scoped_lock guard(mutex_);
  postponed_[directory] = std::move(consumers);
  if (!std::exchange(is_running_, true)) thread_.post([this] { run(); });
  return true;
}

void consumer_states::wait(duration longest) {
  std::unique_lock guard(mutex_);
  is_awaited_ = true;
  changed_.notify_all();
  changed_.wait_for(guard, longest, [this] { return !is_running_; });
  is_awaited_ = false;
}

void consumer_states::run() {
  std::unique_lock guard(mutex_);
  while (!postponed_.empty()) {
    states taken = std::exchange(postponed_, {});
    const std::size_t singles_max = is_awaited_ ? awaited_single_states_max : single_states_max;
    guard.unlock();
    const bool was_large = replace(std::move(taken), singles_max);
    guard.lock();
    if (was_large) changed_.wait_for(guard, large_pass_pause, [this] { return is_awaited_; });
  }
  is_running_ = false;
  changed_.notify_all();
}

bool consumer_states::replace(states all, std::size_t singles_max) {
  std::erase_if(all, [this](const auto& each) {
    return move(each.first, "o.dat.next", "o.dat.syncing") != 0;
  });
  await_streams(all);
  const bool is_large = all.size() > singles_max && files_.sync_all() == 0;
  for (const auto& [directory, consumers] : all)
    if ((is_large && files_.is_on_main_volume(directory)) ||
        rounds_.sync_file(path_in(directory, "o.dat.syncing"), *consumers))
      move(directory, "o.dat.syncing", "o.dat");
  return is_large;
}

// A replicated stream delivers only what its log has.
void consumer_states::await_streams(const states& all) {
  std::promise<void> done;
  const std::future<void> waited = done.get_future();
  std::unique_lock guard(rounds_.mutex());
  rounds_.changes().drain();
  change_sets streams;
  for (const auto& [directory, consumers] : all)
    if (auto each = rounds_.changes().find(store_part::stream, consumers->account, consumers->name);
        each != nullptr && each->announced == protocol::commit_event::held)
      streams.push_back(std::move(each));
  rounds_.await(streams, sync_rounds::awaited::writes,
                [done = std::move(done)](bool) mutable { done.set_value(); });
  guard.unlock();
  waited.wait();
}

}  // namespace wirebird::agent
