#include "tests/faults/control_plane.hh"

#include <fstream>
#include <stdexcept>

#include <unistd.h>

namespace wirebird::faults {

std::uint16_t monitor_port() {
  static const std::uint16_t port = support::free_port();
  return port;
}

std::string with_monitoring(run_size) {
  return "http_port: " + std::to_string(monitor_port()) + "\n";
}

std::string without_deadlines(run_size size) {
  return with_monitoring(size) + "write_deadline: \"1h\"\nping_interval: \"1h\"\n";
}

http_answer http_get(stage& on, const std::string& target) {
  return support::http_get(on.broker().host(), monitor_port(), target);
}

void expect_metric(stage& on, const std::string& name, std::uint64_t least, std::uint64_t most) {
  const std::string head = "\nwirebird_" + name + "_total{";
  std::uint64_t sum = 0;
  const bool is_reached = support::eventually([&] {
    const std::string page = http_get(on, "/metrics").body;
    sum = 0;
    for (std::size_t at = page.find(head); at != page.npos; at = page.find(head, at + 1))
      sum += std::stoull(page.substr(page.find(' ', at)));
    return page.find(head) != page.npos && sum >= least;
  });
  on.judge().expect(is_reached && sum <= most, "counted " + name + " " + std::to_string(sum) +
                                                   ", wanted " + std::to_string(least) + " to " +
                                                   std::to_string(most));
}

pid_t child_of(pid_t parent) {
  const std::string id = std::to_string(parent);
  pid_t child = 0;
  const bool found = support::eventually([&] {
    std::ifstream file("/proc/" + id + "/task/" + id + "/children");
    return static_cast<bool>(file >> child);
  });
  if (!found) throw std::runtime_error("the broker has no child");
  return child;
}

bool is_gone(pid_t process) {
  std::ifstream file("/proc/" + std::to_string(process) + "/stat");
  std::string text;
  std::getline(file, text);
  const std::size_t behind_name = text.rfind(')');
  return behind_name == text.npos || text.substr(behind_name + 2, 1) == "Z";
}

std::size_t resident_bytes_of(pid_t process) {
  std::ifstream file("/proc/" + std::to_string(process) + "/statm");
  std::size_t total = 0;
  std::size_t resident = 0;
  file >> total >> resident;
  return resident * static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace wirebird::faults
