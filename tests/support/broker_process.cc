#include "tests/support/broker_process.hh"

#include "tests/support/raw_client.hh"

#include <cstdlib>
#include <map>
#include <sstream>
#include <stdexcept>
#include <utility>

namespace wirebird::support {

std::vector<std::string> sanitizer_environment() {
  return {"ASAN_OPTIONS=quarantine_size_mb=1"};
}

bool is_sanitised() {
  const char* value = std::getenv("WIREBIRD_SANITISED");
  return value != nullptr && std::string(value) == "yes";
}

unsigned workers_under_test() {
  const char* value = std::getenv("WIREBIRD_WORKERS");
  return value == nullptr ? 1 : static_cast<unsigned>(std::stoul(value));
}

broker_process::broker_process(transport where, broker_setting setting,
                               const std::vector<std::string>& more_arguments,
                               const process_limits& limits)
    : where_(where), setting_(std::move(setting)) {
  std::vector<std::string> command = {setting_.binary, "-D"};
  command.insert(command.end(), setting_.arguments.begin(), setting_.arguments.end());
  command.insert(command.end(), more_arguments.begin(), more_arguments.end());
  child_ = std::make_unique<process>(command, sanitizer_environment(), limits);
  // A virtual machine computes every instruction, and DPDK needs many to start.
  const milliseconds limit = card_of(where) != nullptr ? 5 * patience : patience;
  const auto has_said = [this](const char* text) {
    return child_->output().find(text) != std::string::npos;
  };
  const bool ready = eventually(
      [&] {
        // The virtual machine has no wirebird-control, so a node of a cluster never gets ready
        // there.
        return !child_->is_running() || has_said("Server is ready") ||
               (card_of(where) != nullptr && has_said("without wirebird-control"));
      },
      limit);
  if (!ready || !child_->is_running()) {
    throw std::runtime_error("the broker did not get ready; it said:\n" + child_->output());
  }
  if (!setting_.unix_socket.empty()) {
    static std::map<std::uint16_t, std::weak_ptr<ring_bridge>> by_port;  // a successor shares it
    bridge_ = by_port[setting_.port].lock();
    if (!bridge_)
      bridge_ = std::make_shared<ring_bridge>(setting_.host, setting_.port, setting_.unix_socket);
    by_port[setting_.port] = bridge_;
    return;
  }
  attach_host(where_);
  // The kernel repeats a SYN that was lost after a second: a new attempt is sooner.
  constexpr milliseconds attempt{250};
  if (!eventually([&] { return can_connect(setting_.host, setting_.port, attempt); })) {
    throw std::runtime_error("the broker takes no connection; it said:\n" + child_->output());
  }
}

std::string broker_process::url() const {
  return "nats://" + host_and_port(setting_.host, setting_.port);
}

std::vector<std::pair<std::string, std::uint64_t>> figures_of(const std::string& log,
                                                              const std::string& title) {
  std::vector<std::pair<std::string, std::uint64_t>> figures;
  const std::size_t at = log.rfind("] " + title);
  if (at == std::string::npos) return figures;
  const std::size_t from = at + 2 + title.size();
  std::istringstream line(log.substr(from, log.find('\n', from) - from));
  for (std::string pair; line >> pair;) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos) continue;
    figures.emplace_back(pair.substr(0, equals), std::stoull(pair.substr(equals + 1)));
  }
  return figures;
}

}  // namespace wirebird::support
