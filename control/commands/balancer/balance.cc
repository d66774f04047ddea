// wirebird lb
#include "control/commands/balancer/render.hh"
#include "control/commands/balancer/tier.hh"
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/registry_options.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "protocol/spelling.hh"
#include "protocol/text_file.hh"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>

#include <fcntl.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace wirebird::commands {

using control::host_port;
using control::server_entry;

namespace {

struct balance_options {
  std::vector<std::string> servers, nodes;
  registry_options registry;
  connect_options monitoring;
  balancer_settings balancer;
  std::string template_file, output, command;
  std::optional<int> min_servers;
  bool watches = false, as_json = false;
};

std::string content_of(const std::string& path) {
  std::ifstream file(path);
  return std::string(std::istreambuf_iterator<char>(file), {});
}

/// The servers of `--node`.
class listed_tier final : public tier {
 public:
  explicit listed_tier(std::vector<host_port> nodes) : nodes_(std::move(nodes)) {}
  [[nodiscard]] std::vector<server_entry> look() override {
    std::vector<server_entry> all;
    for (const host_port& each : nodes_) {
      all.emplace_back();
      all.back().name = "server" + std::to_string(all.size());
      all.back().client = each.text();
    }
    return all;
  }

 private:
  std::vector<host_port> nodes_;
};

std::unique_ptr<tier> tier_of(balance_options& from, bool needs_services) {
  if (!from.nodes.empty()) return std::make_unique<listed_tier>(addresses_of(from.nodes));
  control::discovery_settings settings = from.registry.settings();
  settings.with_instances = needs_services || from.as_json;
  if (auto registries = control::make_registries(settings); !registries.empty())
    return std::make_unique<registered_tier>(std::move(registries.front()));
  if (from.servers.empty()) from.servers.emplace_back("127.0.0.1:8222");
  using wishes = monitored_tier::wishes;
  const auto instances = needs_services ? wishes::always
                         : from.as_json ? wishes::if_listed
                                        : wishes::never;
  std::vector<control::http_endpoint> servers;
  servers.reserve(from.servers.size());
  for (const std::string& each : from.servers)
    servers.push_back(from.monitoring.monitor_endpoint(each));
  from.balancer.checks_use_tls = servers.front().is_secure;
  return std::make_unique<monitored_tier>(std::move(servers), from.monitoring.monitor_tls(),
                                          wishes{true, instances});
}

/// A built-in template names the settings that its host needs, in lines `#   sysctl NAME=VALUE`.
/// Lower values serve as well.
void warn_of_kernel_settings(const std::string& text) {
  constexpr std::string_view prefix = "#   sysctl ";
  std::string missing;
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with(prefix)) continue;
    const std::string setting = line.substr(prefix.size());
    std::string name = setting.substr(0, setting.find('='));
    std::ranges::replace(name, '.', '/');
    if (int present = 0; std::ifstream("/proc/sys/" + name) >> present &&
                         present > std::stoi(setting.substr(name.size() + 1)))
      missing += " " + setting;
  }
  if (!missing.empty())
    std::fprintf(stderr,
                 "wirebird lb: warning: if the balancer runs on this host, its clients can stay "
                 "with a dead server for many minutes: run `sysctl%s`\n",
                 missing.c_str());
}

std::string render_now(tier& from, const std::string& text, const balance_options& options) {
  const std::vector<std::string> known_warnings = from.warnings();
  std::vector<server_entry> entries = from.look();
  for (const std::string& each : from.warnings())
    if (std::ranges::count(known_warnings, each) == 0)
      std::fprintf(stderr, "wirebird lb: warning: %s\n", each.c_str());
  // A registry that has lost its data, or that hides entries from our token, answers with none.
  const int min_servers =
      options.min_servers.value_or(options.watches && shows_nodes(text) ? 1 : 0);
  const std::size_t count = count_nodes(entries);
  if (std::cmp_less(count, min_servers))
    throw failure("nothing is written: " + std::to_string(count) +
                  " servers are listed, and --min_servers is " + std::to_string(min_servers));
  if (count == 0 && !options.watches && shows_nodes(text))
    std::fputs("wirebird lb: warning: no server is listed\n", stderr);
  return options.as_json ? render_json(std::move(entries))
                         : render_balancer(text, options.balancer, std::move(entries));
}

/// Readers see the old file or the new one, never a part, also after a crash of the machine.
void replace_file(const std::string& path, const std::string& text) {
  const std::string next = path + ".next";
  const auto check = [&next](bool is_fine) {
    if (!is_fine) throw failure("cannot write " + next + ": " + std::strerror(errno));
  };
  struct stat old {};
  const mode_t mode = stat(path.c_str(), &old) == 0 ? old.st_mode & 0777 : 0644;
  const owned_descriptor file(open(next.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  check(file.get() >= 0);
  const bool is_written =
      write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
  const bool is_safe = is_written && fsync(file.get()) == 0;
  check(is_safe && rename(next.c_str(), path.c_str()) == 0);
}

/// Unlike std::system(), this does not ignore SIGINT while the command runs.
bool succeeds_in_shell(std::string command) {
  std::string shell = "/bin/sh", flag = "-c";
  char* const arguments[] = {shell.data(), flag.data(), command.data(), nullptr};
  pid_t id = 0;
  int status = 0;
  return posix_spawn(&id, shell.c_str(), nullptr, nullptr, arguments, environ) == 0 &&
         TEMP_FAILURE_RETRY(waitpid(id, &status, 0)) == id && status == 0;
}

/// returns: whether it ended well.
bool run_command(const std::string& command) {
  if (command.empty() || succeeds_in_shell(command)) return true;
  std::fprintf(stderr, "wirebird lb: failed, to be repeated: %s\n", command.c_str());
  return false;
}

[[noreturn]] void watch(tier& from, const std::string& text, const balance_options& options) {
  std::string written = content_of(options.output);
  std::string complaint;
  for (bool is_applied = true;;) {
    try {
      const std::string next = render_now(from, text, options);
      complaint.clear();
      if (next != written || !is_applied) {
        replace_file(options.output, next);
        written = next;
        is_applied = run_command(options.command);
      }
    } catch (const std::exception& why) {
      if (complaint != why.what()) std::fprintf(stderr, "wirebird lb: %s\n", why.what());
      complaint = why.what();
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

command_line line_of(balance_options& into) {
  command_line line(
      "lb render haproxy|nginx|--template FILE|--json [OPTION...]",
      "Prints the configuration of a load balancer for the servers that run now.\n"
      "With --watch it keeps a file up to date. With --etcd or --consul it asks no server.");
  const auto many = [](std::vector<std::string>& list, const char* name) {
    return value_of(list, name)->composing();
  };
  line.add("server,s", many(into.servers, "URL"),
           "monitoring port of a server, [https://]HOST:PORT, which names the others (default: "
           "127.0.0.1:8222)");
  into.registry.add_to(line);
  line.add("node", many(into.nodes, "HOST:PORT"), "take these servers without asking");
  into.balancer.add_to(line);
  line.add("template", value_of(into.template_file, "FILE"),
           "a template of your own, in the language of mustache(5)");
  line.add("json", into.as_json, "no configuration: servers and HTTP services as a JSON object");
  line.add("output,o", value_of(into.output, "FILE"), "write this file, not standard output");
  line.add("watch", into.watches, "go on, and replace the file whenever the tier changes");
  line.add("min_servers", optional_value_of(into.min_servers, "N"),
           "write nothing while fewer servers are listed (default: 1 with --watch and a template "
           "that lists servers, else 0)");
  line.add("exec", value_of(into.command, "COMMAND"),
           "run this after each replacement, such as 'systemctl reload haproxy'");
  into.monitoring.add_monitoring_to(line);
  return line;
}

}  // namespace

int balance(const std::vector<std::string>& arguments) {
  balance_options options;
  const std::vector<std::string> words = line_of(options).parse(arguments, 1, 2);
  const std::string program = words.size() == 2 ? words[1] : "";
  std::string text(template_for(program));
  const int formats = !program.empty() + !options.template_file.empty() + options.as_json;
  if (words[0] != "render" || formats != 1)
    throw failure("say render and one of haproxy, nginx, --template FILE and --json" +
                      protocol::spelling_hint(words[0], "render"),
                  exit_usage);
  if (!options.template_file.empty()) {
    const auto own = read_text_file(options.template_file, {.mebibytes_max = 256});
    if (!own)
      throw failure("cannot read " + options.template_file + ": " + own.error(), exit_usage);
    text = *own;
  }
  if (text.empty() && !options.as_json)
    throw failure("no template for " + program + options.template_file +
                      protocol::spelling_hint(program, "haproxy nginx"),
                  exit_usage);
  if (options.watches && (options.output.empty() || !options.nodes.empty()))
    throw failure("--watch needs --output FILE, and does not go with --node", exit_usage);
  if (!options.command.empty() && !options.watches)
    throw failure("--exec is for --watch", exit_usage);
  if (options.min_servers.value_or(0) < 0)
    throw wrong_value("--min_servers takes 0 or more",
                      std::to_string(options.min_servers.value_or(0)));
  options.balancer.complete(program);
  static_cast<void>(render_balancer(text, options.balancer, {}));  // a wrong template ends it now
  const std::unique_ptr<tier> from = tier_of(options, shows_services(text));
  const std::string made = options.watches ? "" : render_now(*from, text, options);
  if (!program.empty()) warn_of_kernel_settings(text);
  if (options.watches) watch(*from, text, options);
  if (options.output.empty())
    std::fputs(made.c_str(), stdout);
  else
    replace_file(options.output, made);
  return exit_done;
}

}  // namespace wirebird::commands
