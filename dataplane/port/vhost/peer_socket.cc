#include "dataplane/port/vhost/peer_socket.hh"

#include <cstring>
#include <functional>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

namespace wirebird::port::vhost {

namespace {

/// `action`: bind or connect. returns: no descriptor after an error, which is in errno.
owned_descriptor unix_socket(int (*action)(int, const sockaddr*, socklen_t),
                             const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  owned_descriptor descriptor(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (descriptor &&
      action(descriptor.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    descriptor.reset();
  return descriptor;
}

}  // namespace

result<std::unique_ptr<peer_socket>> peer_socket::open(const std::string& path, bool listens) {
  std::unique_ptr<peer_socket> new_socket(new peer_socket(path));
  // A back end would give its port to whichever server connected last.
  new_socket->claim_ = unix_socket(::bind, std::string(1, '\0') + "wirebird-vhost-" +
                                               std::to_string(std::hash<std::string>()(path)));
  if (!new_socket->claim_)
    return std::unexpected(errno == EADDRINUSE ? "it is in use by another server"
                                               : std::strerror(errno));
  struct stat found {};
  const bool exists = stat(path.c_str(), &found) == 0;
  if (exists && !S_ISSOCK(found.st_mode)) return std::unexpected("that file is not a socket");
  if (!listens) return new_socket;
  if (exists && !unix_socket(::connect, path) && errno == ECONNREFUSED) unlink(path.c_str());
  new_socket->listener_ = unix_socket(::bind, path);
  if (!new_socket->listener_ || listen(new_socket->listener_.get(), 1) != 0)
    return std::unexpected(std::string("it cannot be created: ") + std::strerror(errno));
  return new_socket;
}

peer_socket::~peer_socket() {
  if (listener_) unlink(path_.c_str());
}

result<owned_descriptor> peer_socket::next_connection() const {
  owned_descriptor descriptor =
      listener_ ? owned_descriptor(accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC))
                : unix_socket(::connect, path_);
  if (descriptor) return descriptor;
  if (listener_ && errno == EAGAIN) return std::unexpected("no peer has connected");
  return std::unexpected(std::string("cannot connect to the peer: ") + std::strerror(errno));
}

}  // namespace wirebird::port::vhost
