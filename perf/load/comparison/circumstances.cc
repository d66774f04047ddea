#include "perf/load/comparison/circumstances.hh"

#include "control/server/placement/cgroups.hh"
#include "perf/load/comparison/texts.hh"
#include "perf/load/quantity.hh"
#include "protocol/percent_encoding.hh"

#include <algorithm>
#include <array>
#include <ctime>
#include <fstream>

#include <sched.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace wirebird::load {

std::string machine_text() {
  utsname system{};
  uname(&system);
  std::string model = system.machine;
  bool is_virtual = false;
  std::ifstream file("/proc/cpuinfo");
  for (std::string line; std::getline(file, line) && !line.empty();) {
    const std::size_t colon = line.find(": ");
    if (line.starts_with("model name") && colon != line.npos) model = line.substr(colon + 2);
    is_virtual = is_virtual || line.find(" hypervisor") != line.npos;
  }
  const std::string release = system.release;
  return model + ", " + std::to_string(sysconf(_SC_NPROCESSORS_ONLN)) +
         (is_virtual ? " virtual CPUs, " : " CPUs, ") + system.sysname + " " +
         release.substr(0, release.find('-'));
}

cpu_counts cpus_for(const options& settings) {
  const auto online = static_cast<double>(sysconf(_SC_NPROCESSORS_ONLN));
  double own = online;
  // With --pin, the affinity is already that of the first thread, and each thread has its CPU.
  if (cpu_set_t allowed; !settings.pin_cpu && sched_getaffinity(0, sizeof allowed, &allowed) == 0)
    own = CPU_COUNT(&allowed);
  return {std::min(own, agent::cpu_quota().value_or(own)), online};
}

bool is_on_this_machine(const server_address& server) {
  return server.port.empty() || server.host == "localhost" || server.host == "::1" ||
         server.host.starts_with("127.");
}

std::optional<std::string> cpu_shortage(std::size_t threads, cpu_counts cpus,
                                        bool has_local_server) {
  const auto wanted = static_cast<double>(threads);
  const auto cpus_text = [](double count) {
    return rounded_text(count, quantity_kind::plain) + (count > 1 ? " CPUs" : " CPU");
  };
  std::string text = "too few CPUs: the generator has " + counted_text(threads, "thread");
  if (wanted > cpus.of_generator)
    text += ", but may use only " + cpus_text(cpus.of_generator);
  else if (has_local_server && wanted + 1 > cpus.of_machine)
    text += ", and shares this machine's " + cpus_text(cpus.of_machine) + " with a server";
  else
    return std::nullopt;
  return text + ". Rows in which it lacks CPU time are not ranked; " +
         (threads > 1 ? "use fewer --threads, or " : "") + "run it where it has more CPUs";
}

std::string date_text() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  std::array<char, 64> text{};
  std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M UTC", gmtime_r(&now, &parts));
  return text.data();
}

std::string shown_url(const client::server_url& url) {
  return (url.demands_tls ? "tls://" : "") + url.text();
}

void collect_secrets(const client::connect_settings& settings, std::vector<std::string>& secrets) {
  const auto add = [&secrets](const std::string& text) {
    // Shorter ones occur in any text by chance, where removing them would give them away.
    constexpr std::size_t bytes_min = 4;
    if (text.size() >= bytes_min) secrets.push_back(text);
  };
  const client::login_settings& login = settings.login;
  add(login.password.empty() ? login.user : login.password);  // a user alone is a token
  add(login.token);
  for (const std::string& file : {login.creds_file, login.nkey_file})
    if (file.starts_with("SU")) add(file);  // a seed in place of its file
  for (const client::server_url& url : settings.servers) {
    const std::string password_or_token = url.user_info.substr(url.user_info.find(':') + 1);
    add(password_or_token);
    add(protocol::percent_unescaped(password_or_token));
  }
}

}  // namespace wirebird::load
