#pragma once

#include "dataplane/base/owned_descriptor.hh"
#include "protocol/plane/state_record.hh"

#include <cstdint>
#include <string_view>

namespace wirebird::agent {

/// Writes the record that `wirebird reload` and `wirebird status` read. If the kernel refuses the
/// file, the server works without it. Main thread.
class state_file {
 public:
  state_file(std::string_view name, std::string_view version) noexcept;
  ~state_file();
  state_file(const state_file&) = delete;
  state_file& operator=(const state_file&) = delete;

  void set_phase(protocol::plane::server_phase) noexcept;
  void answer_probe() noexcept;
  /// returns: the number of this reload.
  [[nodiscard]] std::uint64_t begin_reload() noexcept;
  /// A reload that waits for the storage engine may end after a later one, whose result then stays.
  void end_reload(std::uint64_t number, std::string_view error) noexcept;
  [[nodiscard]] bool has_reload_failed() const noexcept { return record_.reload_error[0] != '\0'; }

 private:
  void write() noexcept;

  protocol::plane::state_record record_;
  owned_descriptor file_;
  std::uint8_t* memory_ = nullptr;
};

}  // namespace wirebird::agent
