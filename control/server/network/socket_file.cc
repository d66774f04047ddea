#include "control/server/network/socket_file.hh"

#include "control/server/process/files.hh"
#include "dataplane/sockets/listening/listener.hh"

#include <cerrno>
#include <charconv>
#include <utility>

#include <fcntl.h>
#include <grp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

namespace wirebird::agent {

namespace {

owned_descriptor new_unix_socket() {
  return owned_descriptor(socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

result<gid_t> find_socket_group(const std::string& name, gid_t usual) {
  if (name.empty()) return usual;
  if (const auto* const known = getgrnam(name.c_str())) return known->gr_gid;
  gid_t number = 0;
  const char* const end = name.data() + name.size();
  const auto [stop, error] = std::from_chars(name.data(), end, number);
  if (error != std::errc{} || stop != end) return std::unexpected("there is no group " + name);
  return number;
}

result<> remove_stale_socket(const sockaddr_un& address) {
  struct stat found {};
  if (lstat(address.sun_path, &found) != 0) return {};
  if (!S_ISSOCK(found.st_mode)) return std::unexpected("the file exists and is not a socket");
  const owned_descriptor probe = new_unix_socket();
  if (connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ||
      errno == EAGAIN)
    return std::unexpected(cause_of(EADDRINUSE));
  if ((errno == ECONNREFUSED && unlink(address.sun_path) == 0) || errno == ENOENT) return {};
  return std::unexpected(cause_of(errno));
}

/// Closing a descriptor that a client has passed could block a worker. Accepted sockets inherit
/// the option, which exists since Linux 6.16.
void refuse_passed_descriptors(int listener) {
  constexpr int so_passrights = 83;
  const int off = 0;
  setsockopt(listener, SOL_SOCKET, so_passrights, &off, sizeof off);
}

}  // namespace

result<owned_descriptor> socket_file::listen(const config::unix_socket_options& wanted, uid_t owner,
                                             gid_t usual_group) {
  const result<gid_t> group_id = find_socket_group(wanted.group, usual_group);
  if (!group_id) return std::unexpected(group_id.error());
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  wanted.path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (const result<> removed = remove_stale_socket(address); !removed)
    return std::unexpected(removed.error());
  owned_descriptor listener = new_unix_socket();
  if (!listener) return std::unexpected(cause_of(errno));
  refuse_passed_descriptors(listener.get());
  // Unlike chmod(), the umask cannot be misled by a symbolic link.
  const mode_t usual_mask = umask(~wanted.mode & 0777);
  const int bound =
      bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address);
  umask(usual_mask);
  if (bound != 0) return std::unexpected(cause_of(errno));
  owned_descriptor file(open(address.sun_path, O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat socket_status {};
  if (!file || fstat(file.get(), &socket_status) != 0) return std::unexpected(cause_of(errno));
  if (!S_ISSOCK(socket_status.st_mode) || socket_status.st_nlink != 1)
    return std::unexpected("another process has replaced the file");
  path_ = wanted.path;
  file_ = std::move(file);
  if (fchownat(file_.get(), "", owner, *group_id, AT_EMPTY_PATH) != 0)
    return std::unexpected("cannot set its owner and group: " + cause_of(errno));
  if (const int error = sockets::start_listening(listener.get()); error != 0)
    return std::unexpected(cause_of(error));
  return listener;
}

void socket_file::remove() noexcept {
  struct stat ours {};
  struct stat found {};
  if (file_ && fstat(file_.get(), &ours) == 0 && lstat(path_.c_str(), &found) == 0 &&
      ours.st_dev == found.st_dev && ours.st_ino == found.st_ino)
    unlink(path_.c_str());
  file_.reset();
}

}  // namespace wirebird::agent
