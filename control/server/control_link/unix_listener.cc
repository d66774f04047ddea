#include "control/server/control_link/unix_listener.hh"

#include <cerrno>
#include <cstring>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace wirebird::agent {

unix_listener::~unix_listener() {
  if (!descriptor_) return;
  unlink(path_.c_str());
}

std::string unix_listener::open(const std::string& path, int type, int waiting_max) {
  const auto failed = [&path] { return "cannot listen at " + path + ": " + std::strerror(errno); };
  struct stat before {};
  if (lstat(path.c_str(), &before) == 0 && S_ISSOCK(before.st_mode)) unlink(path.c_str());
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const int made = socket(AF_UNIX, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (made < 0) return failed();
  // The umask keeps others from connecting from the first moment on.
  const mode_t before_ours = umask(S_IXUSR | S_IRWXG | S_IRWXO);
  const int bound = bind(made, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  umask(before_ours);
  if (bound != 0) {
    std::string why = failed();
    close(made);
    return why;
  }
  path_ = path;
  descriptor_.reset(made);
  return listen(made, waiting_max) == 0 ? "" : failed();
}

int unix_listener::accept() noexcept {
  owned_descriptor made(accept4(descriptor(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
  ucred peer{};
  socklen_t size = sizeof peer;
  if (getsockopt(made.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0) return -1;
  return peer.uid == 0 || peer.uid == geteuid() ? made.release() : -1;
}

}  // namespace wirebird::agent
