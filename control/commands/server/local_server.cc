// A server that is reached through signals and its state record.
#include "control/commands/server/managed_server.hh"
#include "control/os/server_process.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "protocol/plane/state_record.hh"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <thread>

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

namespace wirebird::commands {

namespace {

using protocol::plane::server_phase;
using protocol::plane::state_file_bytes;
using protocol::plane::state_record;

/// An idle server answers a signal within the first pause. Each further one is twice as long.
constexpr std::chrono::microseconds record_pause_min{100}, record_pause_max{10'000};
/// A new process makes its record as soon as it has read its configuration.
constexpr std::chrono::seconds record_wait_max{3};

template <std::size_t Size>
std::string record_text(const std::array<char, Size>& text) {
  return {text.data(), strnlen(text.data(), Size)};
}

const char* state_name(const state_record& of) {
  switch (of.phase) {
    case server_phase::starting: return "starting";
    case server_phase::ready: return of.last_reload < of.reloads_begun ? "reloading" : "ready";
    case server_phase::lame_duck: return "lame_duck";
    case server_phase::stopping: return "stopping";
    case server_phase::not_ready: break;
  }
  return "not_ready";
}

/// The name under which the user has called the server's program, which may be nats-server.
std::string server_program() {
  const std::string own = program_invocation_short_name;
  return own == "wirebird-client" ? "wirebird" : own;
}

struct record_unmapper {
  void operator()(std::uint8_t* memory) const noexcept { munmap(memory, state_file_bytes); }
};

class server_process final : public managed_server {
 public:
  explicit server_process(pid_t pid) : pid_(pid), label_("process " + std::to_string(pid)) {}

  std::string reload(clock::time_point end) override {
    open_record(end);
    // A signal would cut short the server's wait for its storage engine.
    const state_record before = await(end, "is still starting", [](const state_record& now) {
      return now.phase != server_phase::starting;
    });
    send(SIGHUP);
    // A reload that had already begun may have read the previous file.
    const state_record after =
        await(end, "has not finished the reload yet",
              [&](const state_record& now) { return now.last_reload > before.reloads_begun; });
    if (after.reload_error[0] == '\0') return record_text(after.name);
    throw reload_failure(record_text(after.name), record_text(after.reload_error));
  }

  server_status status(clock::time_point end) override {
    open_record(end);
    const state_record before =
        await(end, "does not respond", [](const state_record&) { return true; });
    send(protocol::plane::probe_signal);
    const state_record now = await(end, "does not respond", [&](const state_record& one) {
      return one.probes_answered > before.probes_answered || one.phase == server_phase::starting ||
             one.phase == server_phase::stopping;
    });
    return {.name = record_text(now.name),
            .version = record_text(now.version),
            .state = state_name(now),
            .has_reload_failed = now.reload_error[0] != '\0',
            .reload_error = record_text(now.reload_error)};
  }

 private:
  void send(int signal) const {
    if (kill(pid_, signal) == 0) return;
    throw failure(label_ + ": " + (errno == ESRCH ? "no such process" : std::strerror(errno)));
  }

  /// returns: the path of the record's descriptor, or an empty one.
  [[nodiscard]] std::filesystem::path find_record() const {
    namespace fs = std::filesystem;
    // The record is among the first descriptors, and a busy server has a million more.
    constexpr int descriptors_max = 1024;
    const std::string wanted = std::string("/memfd:") + protocol::plane::state_file_name;
    send(0);
    std::error_code error;
    fs::directory_iterator each("/proc/" + std::to_string(pid_) + "/fd", error);
    for (int i = 0; !error && i < descriptors_max && each != fs::directory_iterator(); ++i) {
      if (fs::read_symlink(each->path(), error).string().starts_with(wanted)) return each->path();
      if (error != std::errc::permission_denied) each.increment(error);
    }
    if (!error) return {};
    send(0);
    throw failure("cannot read the state of " + label_ + ": " + error.message() +
                  "; run the command as root");
  }

  /// throws: failure if the process has no record.
  void open_record(clock::time_point end) {
    end = std::min(end, clock::now() + record_wait_max);
    while (!memory_) {
      path_ = find_record();
      const owned_descriptor file(open(path_.c_str(), O_RDONLY | O_CLOEXEC));
      struct stat about {};
      if (file && fstat(file.get(), &about) == 0 && about.st_size >= off_t{state_file_bytes}) {
        void* const mapped = mmap(nullptr, state_file_bytes, PROT_READ, MAP_SHARED, file.get(), 0);
        if (mapped == MAP_FAILED)
          throw failure("cannot read the state of " + label_ + ": " + std::strerror(errno));
        memory_.reset(static_cast<std::uint8_t*>(mapped));
      } else if (clock::now() < end) {
        std::this_thread::sleep_for(record_pause_max);
      } else {
        throw failure(label_ + " is not a Wirebird server, or does not report its state");
      }
    }
  }

  /// returns: the first record that `is_wanted` accepts. `delay`: what a timeout means.
  state_record await(clock::time_point end, const char* delay, auto is_wanted) const {
    for (auto pause = record_pause_min;; pause = std::min(2 * pause, record_pause_max)) {
      // access() would ignore the capabilities that let a unit's commands see its server.
      struct stat about {};
      const bool has_ended = stat(path_.c_str(), &about) != 0;
      const bool is_late = clock::now() >= end;
      state_record now;
      if (protocol::plane::read_locked(memory_.get(), &now, sizeof now) && is_wanted(now) &&
          !(has_ended && now.phase == server_phase::starting))
        return now;
      if (has_ended) throw failure(label_ + " has ended");
      if (is_late) throw failure(label_ + ' ' + delay, exit_timeout);
      std::this_thread::sleep_for(pause);
    }
  }

  pid_t pid_;
  std::string label_;
  std::filesystem::path path_;  ///< of the record; it disappears when the process ends
  std::unique_ptr<std::uint8_t, record_unmapper> memory_;
};

}  // namespace

std::unique_ptr<managed_server> local_server(const std::string& target) {
  const result<pid_t> pid = agent::find_server(server_program(), target);
  if (!pid) throw failure(pid.error().substr(0, pid.error().find_last_not_of('\n') + 1));
  return std::make_unique<server_process>(*pid);
}

}  // namespace wirebird::commands
