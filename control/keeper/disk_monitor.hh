#pragma once

#include "control/config/engine/version.hh"
#include "control/keeper/disk_space.hh"
#include "control/keeper/keeper_messages.hh"
#include "dataplane/base/time.hh"

#include <filesystem>
#include <future>
#include <memory>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>

namespace wirebird::agent {

/// Makes all of the keeper's calls to the store's file system once an engine runs. Such a call may
/// never return, so each probe runs on a thread of its own. At most one probe runs at a time.
class disk_monitor {
 public:
  using reporter = void (*)(keeper_report, std::string_view);

  disk_monitor(std::filesystem::path store, reporter report)
      : store_(std::move(store)), report_(report) {}
  ~disk_monitor() {
    if (thread_.joinable()) thread_.detach();
  }
  disk_monitor(const disk_monitor&) = delete;
  disk_monitor& operator=(const disk_monitor&) = delete;

  /// The next probe calls record_release().
  void record(const config::engine_version& release) noexcept { unrecorded_ = release; }
  [[nodiscard]] instant next_time() const noexcept { return next_time_; }
  /// Reports changes of the disk's state. `directory`: a descriptor of the store.
  /// `has_lacked_space`: a write of the engine has failed.
  /// returns: whether the engine has room for a restart after that failure.
  [[nodiscard]] bool advance(int directory, bool has_lacked_space, instant now);
  /// Frees the ballast of a full disk. It may block. requires: no engine runs.
  void make_room();
  [[nodiscard]] bool is_unresponsive() const noexcept { return is_unresponsive_; }

 private:
  void start_probe(int directory, bool has_lacked_space, instant now);

  std::filesystem::path store_;
  reporter report_;
  std::optional<config::engine_version> unrecorded_;
  std::shared_ptr<disk_space> space_ = std::make_shared<disk_space>();  ///< shared with a probe
  std::future<disk_space::finding> probe_;
  std::thread thread_;
  instant probe_began_{};
  instant next_time_{};
  bool follows_failed_write_ = false;  ///< of the running probe
  bool is_full_ = false;
  bool is_unresponsive_ = false;
};

}  // namespace wirebird::agent
