#pragma once

#include "dataplane/base/result.hh"
#include "protocol/server_info.hh"

#include <cstdint>
#include <string>
#include <vector>

namespace wirebird::agent {

/// The text that Go prints for an errno.
[[nodiscard]] std::string cause_of(int error);

/// Writes our process id, decimal without a line end, as nats-server does. The file remains after
/// the process has ended. An empty path does nothing. returns: one sentence on why it failed, or an
/// empty text.
[[nodiscard]] std::string write_pid_file(const std::string& path);

/// Creates that file and reserves its space, but leaves its content as it is.
result<> reserve_pid_file(const std::string& path);

/// Removes the files that were created after add(), unless keep() is called.
class tentative_files {
 public:
  tentative_files() = default;
  tentative_files(const tentative_files&) = delete;
  ~tentative_files();
  void add(const std::string& path);
  void keep() noexcept { absent_.clear(); }

 private:
  std::vector<std::string> absent_;
};

/// Addresses of this machine's interfaces that are up, as text.
[[nodiscard]] std::vector<std::string> own_addresses();

/// Host and port at which the server serves one protocol.
struct served_port {
  std::string host;
  std::uint16_t port = 0;
  bool has_tls = false;
};

/// `<name in argv[0]>_<pid>.ports` in `folder`: a JSON object with the URLs of the listeners, for
/// programs that let the kernel choose the ports. The destructor removes the file.
class ports_file {
 public:
  explicit ports_file(const std::string& folder);
  ~ports_file();
  ports_file(const ports_file&) = delete;
  ports_file& operator=(const ports_file&) = delete;

  /// For a host that means any address it lists one URL per address of this machine. Without a
  /// folder it does nothing. returns: one sentence on why it failed, or an empty text.
  [[nodiscard]] std::string write(const served_port& clients, const served_port& monitoring,
                                  const served_port& routes, const protocol::websocket_info&);

 private:
  std::string path_;
  bool written_ = false;
};

}  // namespace wirebird::agent
