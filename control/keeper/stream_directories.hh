#pragma once

#include "control/keeper/engine_setup.hh"

#include <filesystem>
#include <future>
#include <set>
#include <string>
#include <utility>

namespace wirebird::agent {

/// Creates the directory ACCOUNT/streams in the store before the engine enables the account.
///
/// If that directory is missing, nats-server creates it as a write test and then removes it
/// recursively. Other requests can already use the account at that time. A stream that they create
/// loses its files: it still acknowledges messages, but it is empty after the next start.
class stream_directories {
 public:
  /// Covers only one run of the engine, which removes empty directories when it starts.
  stream_directories(std::filesystem::path store, bool is_clustered) noexcept
      : store_(std::move(store)), is_clustered_(is_clustered) {}

  /// Creates the directories of the accounts that have gained JetStream since the last call. A
  /// separate thread does that, so a file system that does not answer blocks for 1 s at most.
  void create(const engine_setup&);

 private:
  std::filesystem::path store_;
  bool is_clustered_;
  std::set<std::string> created_;
  std::future<void> job_;
};

}  // namespace wirebird::agent
