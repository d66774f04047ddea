// wirebird bundle
#include "control/commands/bundle/archive.hh"
#include "control/commands/bundle/configuration.hh"
#include "control/commands/commands.hh"
#include "control/commands/connect/options.hh"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <memory>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

namespace wirebird::commands {

namespace {

constexpr std::size_t bundled_bytes_max = std::size_t{8} << 20;

struct bundled_endpoint {
  const char* file;
  const char* target;
};

/// No request asks for `auth`, which lists the logins of clients.
constexpr std::array bundled_endpoints{
    bundled_endpoint{"varz.json", "/varz"},
    bundled_endpoint{"healthz.json", "/healthz"},
    bundled_endpoint{"connz.json", "/connz?sort=pending"},
    bundled_endpoint{"connz-closed.json", "/connz?state=closed&sort=stop"},
    bundled_endpoint{"subsz.json", "/subsz?subs=1"},
    bundled_endpoint{"routez.json", "/routez"},
    bundled_endpoint{"leafz.json", "/leafz"},
    bundled_endpoint{"gatewayz.json", "/gatewayz"},
    bundled_endpoint{"accountz.json", "/accountz"},
    bundled_endpoint{"accstatz.json", "/accstatz"},
    bundled_endpoint{"jsz.json", "/jsz"},
    bundled_endpoint{"workerz.json", "/workerz"},
    bundled_endpoint{"netz.json", "/netz"},
    bundled_endpoint{"eventz.json", "/eventz"},
    bundled_endpoint{"servicez.json", "/servicez"},
    bundled_endpoint{"streamz.json", "/streamz"},
    bundled_endpoint{"trafficz.json", "/trafficz"},
    bundled_endpoint{"tierz.json", "/tierz"},
    bundled_endpoint{"findingz.json", "/findingz"},
    bundled_endpoint{"historyz.json", "/historyz?seconds=3600"},
    bundled_endpoint{"metrics.txt", "/metrics"}};

/// The last bundled_bytes_max of a stream, from the start of a line.
std::string tail_of(std::FILE* stream, bool is_cut) {
  std::string text;
  std::array<char, 65536> piece{};
  while (const std::size_t size = std::fread(piece.data(), 1, piece.size(), stream)) {
    text.append(piece.data(), size);
    if (text.size() <= bundled_bytes_max) continue;
    text.erase(0, bundled_bytes_max / 8);
    is_cut = true;
  }
  if (is_cut) text.erase(0, std::min(text.find('\n'), text.size() - 1) + 1);
  return text;
}

std::string tail_of_file(const std::string& path) {
  if (path == "-") return tail_of(stdin, false);
  struct stat about {};
  if (stat(path.c_str(), &about) == 0 && !S_ISREG(about.st_mode))
    throw failure(path + " is not a regular file");
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "re"),
                                                             &std::fclose);
  if (!file) throw failure("cannot read " + path + ": " + std::strerror(errno));
  return tail_of(file.get(), std::fseek(file.get(), -long{bundled_bytes_max}, SEEK_END) == 0);
}

/// `command`: for the shell; no part of it comes from outside this program.
std::string output_of(const std::string& command) {
  // NOLINTNEXTLINE(bugprone-command-processor)
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> output(popen(command.c_str(), "re"),
                                                               &pclose);
  if (!output) throw failure(std::string("cannot start a shell: ") + std::strerror(errno));
  return tail_of(output.get(), false);
}

std::string utc_now(const char* format) {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), format, gmtime_r(&now, &parts))};
}

/// Collects the members. A part that is not available is noted, and the others follow.
class bundle_builder {
 public:
  explicit bundle_builder(std::string directory) : directory_(std::move(directory)) {
    utsname system{};
    uname(&system);
    summary_ = "Wirebird " WIREBIRD_VERSION " on " + std::string(system.nodename) + ", Linux " +
               system.release + ", " + utc_now("%FT%TZ") + '\n';
  }

  bundled_configuration add_configuration(const std::string& path) {
    if (path.empty()) {
      note_missing("configuration", "there is no file; name it with --config");
      return {};
    }
    bundled_configuration read = read_for_bundle(path, secrets_);
    if (read.error.empty()) {
      add("wirebird.conf", secrets_.clean_text(read.effective));
      return read;
    }
    std::fprintf(stderr, "wirebird: %s\n", read.error.c_str());
    note_missing("configuration", "it cannot be read; wirebird -t shows why");
    return read;
  }

  void add_endpoints(control::http_client server, const std::string& base_path) {
    for (const bundled_endpoint& each : bundled_endpoints) try {
        const auto answer = server.ask(boost::beast::http::verb::get, base_path + each.target, {},
                                       std::chrono::seconds(10));
        // An unhealthy server explains itself with this status.
        if (answer.status == 200 || (answer.status == 503 && answer.body.starts_with('{')))
          add(std::string("endpoints/") + each.file, secrets_.clean_document(answer.body));
        else
          note_missing(each.target, monitor_status(answer.status));
        if (answer.status == 401) return;  // more failed logins would lock this address out
      } catch (const std::runtime_error& why) {
        const bool is_first = &each == &bundled_endpoints.front();
        note_missing(is_first ? "endpoints" : each.target, why.what());
        if (is_first) return;
      }
  }

  void add_host_check() {
    add("host-check.txt", secrets_.clean_text(output_of("/proc/" + std::to_string(getpid()) +
                                                        "/exe host check 2>&1")));
  }

  void add_log(const std::string& path) {
    try {
      const std::string lines =
          path.empty() ? output_of("journalctl -q -u wirebird -o cat -n 50000 2>/dev/null")
                       : tail_of_file(path);
      if (lines.empty() && path.empty())
        throw failure("the journal has none; name a file with --log");
      add("wirebird.log", secrets_.clean_log(lines));
    } catch (const failure& why) {
      note_missing("log", why.what());
    }
  }

  [[nodiscard]] std::string finish() {
    add("summary.txt", summary_);
    return tar_gz_of(members_);
  }

 private:
  void add(const std::string& name, std::string content) {
    members_.push_back({directory_ + '/' + name, std::move(content)});
  }

  void note_missing(const std::string& part, const std::string& why) {
    const std::string line = "without " + part + ": " + terminal_text(why);
    std::fprintf(stderr, "wirebird: %s\n", line.c_str());
    summary_ += secrets_.clean_text(line) + '\n';
  }

  std::string directory_;
  std::string summary_;
  redactor secrets_;
  std::vector<archive_member> members_;
};

std::string usual_configuration_file() {
  for (const char* path : {"/etc/wirebird/wirebird.conf", "/etc/nats/nats-server.conf"})
    if (access(path, F_OK) == 0) return path;
  return "";
}

/// Never replaces a file, and leaves none behind if it fails.
void write_archive(const std::string& path, const std::string& bytes) {
  const bool is_file = path != "-";
  const int descriptor = is_file ? open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)
                                 : dup(STDOUT_FILENO);
  std::FILE* const file = descriptor < 0 ? nullptr : fdopen(descriptor, "w");
  if (file == nullptr) throw failure("cannot create " + path + ": " + std::strerror(errno));
  const bool is_written = std::fwrite(bytes.data(), 1, bytes.size(), file) == bytes.size();
  if (std::fclose(file) == 0 && is_written) return;
  const std::string why = std::strerror(errno);
  if (is_file) unlink(path.c_str());
  throw failure("cannot write " + path + ": " + why);
}

}  // namespace

int bundle(const std::vector<std::string>& arguments) {
  const std::string name = "wirebird-bundle-" + utc_now("%Y%m%d-%H%M%S");
  std::string file = usual_configuration_file(), server, log, output = name + ".tar.gz";
  connect_options monitoring;
  command_line line(
      "bundle",
      "Writes one archive with a server's configuration, monitoring endpoints, host check and\n"
      "log, and prints its name. Secrets and traced messages are removed; names, subjects and\n"
      "addresses stay. A part that is not available is reported and left out.");
  line.add("config,c", value_of(file, "FILE"),
           "the server's configuration (default: that of the package or the image)");
  line.add("server,s", value_of(server, "URL"),
           "its monitoring port, [https://]HOST:PORT (default: as configured, or 127.0.0.1:8222)");
  line.add("log,l", value_of(log, "FILE"),
           "its log; - is standard input (default: log_file, or the journal of wirebird.service)");
  line.add("output,o", value_of(output, "FILE"),
           "a new file; - is standard output (default: wirebird-bundle-TIME.tar.gz)");
  monitoring.add_monitoring_to(line);
  static_cast<void>(line.parse(arguments, 0, 0));
  if (output == "-" && isatty(STDOUT_FILENO) != 0)
    throw failure("standard output is a terminal: redirect it", exit_usage);

  bundle_builder parts(name);
  const bundled_configuration configured = parts.add_configuration(file);
  // The login in the file must not reach a server that the file does not name.
  const std::string login =
      server.empty() && !configured.monitor_url.empty() ? configured.monitor_login : "";
  if (server.empty()) server = configured.monitor_url;
  tls_files tls = monitoring.monitor_tls();
  if (tls.ca_file.empty()) tls.ca_file = configured.monitor_ca_file;
  parts.add_endpoints(
      control::http_client(
          {monitoring.monitor_endpoint(server.empty() ? "127.0.0.1:8222" : server, login)}, tls),
      configured.monitor_base_path);
  parts.add_host_check();
  parts.add_log(log.empty() ? configured.log_file : log);
  write_archive(output, parts.finish());
  if (output != "-") std::printf("%s\n", output.c_str());
  return exit_done;
}

}  // namespace wirebird::commands
