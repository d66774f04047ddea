#include "control/server/process/files.hh"

#include "control/server/process/listen_address.hh"
#include "dataplane/base/address.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "protocol/url.hh"

#include <array>
#include <cerrno>
#include <cstring>
#include <vector>

#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

// Permissions before the umask, as in nats-server.
constexpr mode_t pid_file_mode = 0660;
constexpr mode_t ports_file_mode = 0666;
constexpr int own_file_flags = O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;

/// Opens the file without following a link: a user with write permission on the folder could point
/// it at one of our files. A FIFO without a reader is an error, so this never waits.
std::string write_file(const std::string& path, const std::string& text, mode_t mode) {
  const owned_descriptor file(::open(path.c_str(), own_file_flags | O_TRUNC, mode));
  if (!file) return "open " + path + ": " + cause_of(errno);
  const auto written = ::write(file.get(), text.data(), text.size());
  const int error = errno;
  if (written == static_cast<ssize_t>(text.size())) return "";
  return "write " + path + ": " + cause_of(written < 0 ? error : ENOSPC);
}

/// Launchers of nats-server expect that name, also if it is only a symbolic link to this program.
std::string executable_name() {
  if (std::string_view(program_invocation_short_name) == "nats-server") return "nats-server";
  std::array<char, 4096> path{};
  const auto size = ::readlink("/proc/self/exe", path.data(), path.size());
  const std::string text(path.data(), size > 0 ? static_cast<std::size_t>(size) : 0);
  return text.substr(text.rfind('/') + 1);
}

}  // namespace

std::vector<std::string> own_addresses() {
  std::vector<std::string> found;
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return found;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || (one->ifa_flags & IFF_UP) == 0) continue;
    const int family = one->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    std::array<char, NI_MAXHOST> text{};
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    if (getnameinfo(one->ifa_addr, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0)
      found.emplace_back(text.data());
  }
  freeifaddrs(all);
  return found;
}

namespace {

/// A JSON list of URLs.
std::string urls_of(const char* scheme, const served_port& at) {
  const bool is_any = means_any(at.host);
  std::string urls;
  for (const std::string& host : is_any ? own_addresses() : std::vector{at.host})
    urls += std::string(urls.empty() ? "" : ",") + "\"" + scheme + "://" +
            protocol::join_host_port(host, at.port) + "\"";
  return "[" + urls + "]";
}

}  // namespace

std::string cause_of(int error) {
  std::string text = std::strerror(error);
  if (!text.empty() && text[0] >= 'A' && text[0] <= 'Z')
    text[0] = static_cast<char>(text[0] - 'A' + 'a');
  return text;
}

std::string write_pid_file(const std::string& path) {
  if (path.empty()) return "";
  const std::string fault = write_file(path, std::to_string(::getpid()), pid_file_mode);
  return fault.empty() ? "" : "Could not write pidfile: " + fault;
}

result<> reserve_pid_file(const std::string& path) {
  if (path.empty()) return {};
  const owned_descriptor file(::open(path.c_str(), own_file_flags, pid_file_mode));
  if (file && ::write(file.get(), "", 0) == 0 &&
      (fallocate(file.get(), FALLOC_FL_KEEP_SIZE, 0, 1) == 0 ||
       (errno != ENOSPC && errno != EDQUOT)))
    return {};
  const std::string cause = cause_of(errno);
  return std::unexpected(std::string("Could not write pidfile: ") + (file ? "write " : "open ") +
                         path + ": " + cause);
}

void tentative_files::add(const std::string& path) {
  if (struct stat found{}; lstat(path.c_str(), &found) != 0 && errno == ENOENT)
    absent_.push_back(path);
}

tentative_files::~tentative_files() {
  // A file with content is in use by another process.
  for (const std::string& each : absent_)
    if (struct stat found{}; lstat(each.c_str(), &found) == 0 && found.st_size == 0)
      ::unlink(each.c_str());
}

ports_file::ports_file(const std::string& folder) {
  if (!folder.empty())
    path_ = folder + "/" + executable_name() + "_" + std::to_string(::getpid()) + ".ports";
}

ports_file::~ports_file() {
  if (written_) ::unlink(path_.c_str());
}

std::string ports_file::write(const served_port& clients, const served_port& monitoring,
                              const served_port& routes, const protocol::websocket_info& web) {
  if (path_.empty()) return "";
  std::string text = "{\"nats\":" + urls_of(clients.has_tls ? "tls" : "nats", clients);
  if (monitoring.port != 0)
    text += ",\"monitoring\":" + urls_of(monitoring.has_tls ? "https" : "http", monitoring);
  if (routes.port != 0) text += ",\"cluster\":" + urls_of(routes.has_tls ? "tls" : "nats", routes);
  if (web.listen_port != 0)
    text += ",\"websocket\":" + urls_of(web.scheme(), {web.listen_host, web.listen_port});
  const std::string fault = write_file(path_, text + "}", ports_file_mode);
  written_ = fault.empty();
  return written_ ? "" : "Error writing ports file (" + path_ + "): " + fault;
}

}  // namespace wirebird::agent
