#include "control/server/process/state_file.hh"

#include <utility>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::agent {

using protocol::plane::state_file_bytes;

state_file::state_file(std::string_view name, std::string_view version) noexcept
    : file_(memfd_create(protocol::plane::state_file_name, MFD_CLOEXEC | MFD_ALLOW_SEALING)) {
  name.copy(record_.name.data(), record_.name.size());
  version.copy(record_.version.data(), record_.version.size());
  void* mapped = MAP_FAILED;
  if (file_ && ftruncate(file_.get(), state_file_bytes) == 0)
    mapped = mmap(nullptr, state_file_bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file_.get(), 0);
  if (mapped == MAP_FAILED) {
    file_.reset();
    return;
  }
  memory_ = static_cast<std::uint8_t*>(mapped);
  fcntl(file_.get(), F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE | F_SEAL_SEAL);
  write();
}

state_file::~state_file() {
  if (memory_ != nullptr) munmap(memory_, state_file_bytes);
}

void state_file::set_phase(protocol::plane::server_phase phase) noexcept {
  if (std::exchange(record_.phase, phase) != phase) write();
}

void state_file::answer_probe() noexcept {
  ++record_.probes_answered;
  write();
}

std::uint64_t state_file::begin_reload() noexcept {
  ++record_.reloads_begun;
  write();
  return record_.reloads_begun;
}

void state_file::end_reload(std::uint64_t number, std::string_view error) noexcept {
  if (number < record_.last_reload) return;
  record_.last_reload = number;
  record_.reload_error = {};
  error.copy(record_.reload_error.data(), record_.reload_error.size());
  write();
}

void state_file::write() noexcept {
  if (memory_ != nullptr) protocol::plane::write_locked(memory_, &record_, sizeof record_);
}

}  // namespace wirebird::agent
