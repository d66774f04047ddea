#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/worker/status_writer.hh"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace wirebird::agent {

/// The shared memory that wirebird-control reads (protocol/plane/memory_layout.hh). This object
/// creates it; the workers and the main thread write it. It is sealed against writing by other
/// processes, and the kernel frees it after the last process has closed it. Main thread; it
/// outlives the workers.
class status_memory {
 public:
  struct shape {
    std::size_t workers;
    std::string_view counter_names;    ///< as worker::counter_names says
    std::size_t connections = 65'536;  ///< rows of each worker
    std::size_t closed = 10'000;       ///< rows of all workers together
    std::size_t routes = 512;          ///< rows of each worker, for routes and gateways
    std::size_t accounts = 65'536;     ///< rows of each worker
    /// Bytes for the user tokens of each worker's open clients. The kernel provides only the pages
    /// that are filled. The tokens of its closed clients get an eighth as much, up to 8 MiB.
    std::size_t token_bytes = std::size_t{64} << 20;
  };

  /// See error().
  explicit status_memory(const shape&);
  ~status_memory();
  status_memory(const status_memory&) = delete;
  status_memory& operator=(const status_memory&) = delete;

  /// errno of the failed creation; 0 on success.
  [[nodiscard]] int error() const noexcept { return error_; }
  [[nodiscard]] int descriptor() const noexcept { return descriptor_.get(); }
  /// requires: no error; worker < shape.workers.
  [[nodiscard]] worker::status_area share(std::size_t worker) const noexcept;
  /// JSON that describes the server (protocol/plane/settings.hh). At most settings_bytes_max.
  void write_settings(std::string_view json) noexcept;
  /// As protocol/plane/nic_metrics.hh says. At most nic_news::metrics_bytes_max.
  void write_nic_metrics(std::string_view lines) noexcept { write_text(nic_, lines); }

  /// The lines of the section account_directory. At most directory_bytes_max.
  void write_directory(std::string_view lines) noexcept;
  /// The lines of the section account_details. At most directory_bytes_max.
  void write_account_details(std::string_view lines) noexcept { write_text(details_, lines); }
  void write_client_events_dropped(std::uint64_t total) noexcept;

  static constexpr std::size_t settings_bytes_max = 64 * 1024;
  /// The kernel provides only the pages that are filled.
  static constexpr std::size_t directory_bytes_max = std::size_t{32} << 20;

 private:
  struct region {
    std::size_t offset = 0;
    std::size_t stride = 0;
    std::size_t count = 0;
  };
  [[nodiscard]] static region reserve(std::size_t& end, std::size_t stride, std::size_t count);
  void write_text(const region&, std::string_view text) noexcept;
  void write_header() noexcept;

  shape shape_;
  std::size_t counter_count_;
  std::size_t bytes_ = 0;
  region settings_, names_, workers_, counters_, connections_, closed_, lists_, latency_, loops_,
      steps_, routes_, nic_, directory_, accounts_;
  region subjects_, busy_clients_, history_, details_, open_tokens_, closed_tokens_;
  region found_connections_, found_tokens_, responses_;
  region lossy_clients_, devices_, gateways_, network_entries_;
  owned_descriptor descriptor_;
  int error_ = 0;
  std::uint8_t* memory_ = nullptr;
  std::unique_ptr<worker::closed_ring> closed_ring_;
};

}  // namespace wirebird::agent
