#include "control/server/engine/keeper_link.hh"

#include "control/os/child_process.hh"
#include "dataplane/sockets/listening/descriptor_message.hh"

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <sys/socket.h>
#include <sys/wait.h>

namespace wirebird::agent {

keeper_link::keeper_link(event_loop& loop, const keeper_arguments& arguments,
                         event_loop::task on_readable)
    : watch_(loop, -1, std::move(on_readable)) {
  static_assert(keeper_socket == link_descriptor_in_child);
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) == 0) {
    owned_descriptor ours(ends[0]);
    const owned_descriptor theirs(ends[1]);
    pid_ = spawn_child("/proc/self/exe", arguments.words(), theirs.get(),
                       {"TMPDIR=", "GOMAXPROCS=", "GOMEMLIMIT=", "GOGC=", "SSL_CERT_"});
    if (pid_ > 0) socket_ = std::move(ours);
  }
  if (!socket_)
    start_error_ = std::string("cannot start ") + keeper_name + ": " + std::strerror(errno);
  watch_.set(socket_.get());
}

keeper_link::~keeper_link() {
  // The socket ends when the process does, so this does not wait for long.
  if (pid_ > 0) waitpid(pid_, nullptr, has_ended() ? 0 : WNOHANG);
}

std::string keeper_link::fatal_signal() {
  int status = 0;
  if (pid_ > 0) waitpid(std::exchange(pid_, -1), &status, 0);
  return WIFSIGNALED(status) ? exit_cause(status) : "";
}

std::optional<keeper_link::packet> keeper_link::receive() {
  if (!start_error_.empty()) return packet{keeper_report::failure, std::exchange(start_error_, {})};
  if (!socket_) return std::nullopt;
  std::array<char, keeper_packet_bytes_max> bytes{};
  ssize_t size = recv(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  // A keeper that leaves a command unread resets the socket; its last reports still follow.
  if (size < 0 && errno == ECONNRESET)
    size = recv(socket_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
  if (size > 0 && bytes[0] == static_cast<char>(keeper_report::replaced) && pid_ > 0)
    waitpid(std::exchange(pid_, -1), nullptr, 0);  // its successor is not our child
  if (size > 0)
    return packet{static_cast<keeper_report>(bytes[0]), {bytes.data() + 1, bytes.data() + size}};
  if (size < 0 && errno == EAGAIN) return std::nullopt;
  watch_.set(-1);
  socket_.reset();
  return std::nullopt;
}

bool keeper_link::send_file(keeper_command purpose, std::string_view content,
                            const std::string& id) {
  const owned_descriptor file = private_file(content);
  const std::string bytes = static_cast<char>(purpose) + id;
  return file && sockets::send_descriptors(socket_.get(), bytes, std::array{file.get()});
}

owned_descriptor keeper_link::begin_group_commit() {
  std::array<int, 2> ends{};
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return {};
  owned_descriptor ours(ends[0]);
  const owned_descriptor theirs(ends[1]);
  const auto type = static_cast<char>(keeper_command::group_commit);
  if (!sockets::send_descriptors(socket_.get(), {&type, 1}, std::array{theirs.get()})) return {};
  return ours;
}

void keeper_link::command(keeper_command type) {
  send(socket_.get(), &type, 1, MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace wirebird::agent
