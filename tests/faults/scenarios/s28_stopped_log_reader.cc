#include "tests/faults/clients/crowd.hh"
#include "tests/faults/control_plane.hh"
#include "tests/faults/health.hh"
#include "tests/faults/scenarios.hh"
#include "tests/support/scratch_folder.hh"

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::faults {

namespace {

/// A FIFO for a broker's standard error. It is not read until read() is called.
class stopped_reader {
 public:
  stopped_reader() {
    if (::mkfifo(path().c_str(), 0600) != 0) throw std::runtime_error("no FIFO");
    end_ = load::descriptor(::open(path().c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC));
  }

  [[nodiscard]] std::string path() const { return folder_.path() / "stderr"; }
  /// Reads until this text has come. returns: whether it has.
  [[nodiscard]] bool read(const std::string& until) const {
    std::string text;
    return support::eventually([&] {
      char piece[64 * 1024];
      for (ssize_t count = 1; count > 0;) {
        count = ::read(end_.number(), piece, sizeof piece);
        if (count > 0) text.append(piece, static_cast<std::size_t>(count));
      }
      return text.find(until) != std::string::npos;
    });
  }

 private:
  const support::scratch_folder folder_;
  load::descriptor end_;
};

/// Logins that fail, each with some lines in the log.
void fail_logins(stage& on, std::uint16_t port, int crowds, health& well) {
  constexpr std::size_t crowd_size = 100;
  for (int i = 0; i < crowds; ++i) {
    crowd guessing(on.broker().host(), port);
    guessing.join(crowd_size);
    guessing.say_all("CONNECT {\"verbose\":false,\"user\":\"known\",\"pass\":\"guess\"}\r\n");
    const bool refused =
        guessing.drive([&] { return guessing.ended() == crowd_size; }, seconds(20));
    if (!refused) on.judge().expect(false, "each of them is refused");
    well.look(on);
  }
}

// A second broker; the probe stays with the first.
void run_s28(stage& on) {
  const int crowds = on.is_full() ? 200 : 15;
  const stopped_reader reader;
  const support::broker_setting setting = support::setting_for(support::transport::kernel);
  std::vector<std::string> command{"/bin/sh",      "-c", "exec \"$0\" \"$@\" 2>" + reader.path(),
                                   setting.binary, "-D", "--user=known",
                                   "--pass=word",  "-m", std::to_string(monitor_port())};
  command.insert(command.end(), setting.arguments.begin(), setting.arguments.end());
  support::process victim(command, support::sanitizer_environment());
  const auto is_well = [&] { return http_get(on, "/healthz").status == 200; };
  on.judge().expect(support::eventually(is_well), "the broker answers while its log is not read");

  health well;
  fail_logins(on, setting.port, crowds, well);
  well.judge(on, "logins fail in crowds");
  const pid_t control = child_of(victim.pid());
  victim.kill_child(control);
  on.judge().expect(support::eventually([&] { return is_gone(control) && is_well(); }) &&
                        child_of(victim.pid()) != control,
                    "a control that was killed is replaced");
  on.judge().expect(reader.read("wirebird-control has ended"),
                    "the next reader gets what was logged meanwhile");
  health again;
  fail_logins(on, setting.port, crowds, again);
  again.judge(on, "logins fail again");
  victim.signal(SIGTERM);
  const auto status = victim.wait();
  on.judge().expect(status && *status == support::exit_status{.code = 0, .signal = 0},
                    "SIGTERM ends it as always");
}

}  // namespace

const scenario s28_stopped_log_reader{
    .name = "S28",
    .title = "the log's reader stops while thousands of logins fail",
    .run = run_s28,
};

}  // namespace wirebird::faults
