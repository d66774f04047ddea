#include "dataplane/port/vhost/channel.hh"

#include "dataplane/base/check.hh"

#include <bit>
#include <cstring>

#include <poll.h>
#include <sys/socket.h>

namespace wirebird::port::vhost {

namespace {

static_assert(std::endian::native == std::endian::little);

constexpr std::uint32_t protocol_version = 1;
constexpr std::uint32_t reply_flag = 4;
constexpr int answer_timeout_ms = 10'000;

struct message_header {
  request kind;
  std::uint32_t flags;
  std::uint32_t payload_bytes;
};

struct alignas(cmsghdr) file_space {
  std::array<char, CMSG_SPACE(regions_max * sizeof(int))> bytes{};
};

}  // namespace

bool channel::wait_for(short events) const {
  if (!socket_) return false;
  std::array<pollfd, 2> watched{{{socket_.get(), events, 0}, {cancel_, POLLIN, 0}}};
  while (poll(watched.data(), watched.size(), answer_timeout_ms) < 0)
    if (errno != EINTR) return false;
  return watched[0].revents != 0;
}

void channel::write_message(request kind, bool is_reply, std::span<const std::uint64_t> words,
                            std::span<const int> files) {
  WIREBIRD_ASSERT(CMSG_SPACE(files.size_bytes()) <= sizeof(file_space));
  message_header header{kind, protocol_version | (is_reply ? reply_flag : 0),
                        static_cast<std::uint32_t>(words.size_bytes())};
  std::array<iovec, 2> parts{
      {{&header, sizeof header}, {const_cast<std::uint64_t*>(words.data()), words.size_bytes()}}};
  file_space space;
  msghdr whole{};
  whole.msg_iov = parts.data();
  whole.msg_iovlen = parts.size();
  if (!files.empty()) {
    cmsghdr rights{};
    rights.cmsg_len = CMSG_LEN(files.size_bytes());
    rights.cmsg_level = SOL_SOCKET;
    rights.cmsg_type = SCM_RIGHTS;
    std::memcpy(space.bytes.data(), &rights, sizeof rights);
    std::memcpy(&space.bytes[CMSG_LEN(0)], files.data(), files.size_bytes());
    whole.msg_control = &space;
    whole.msg_controllen = CMSG_SPACE(files.size_bytes());
  }
  const auto size = static_cast<ssize_t>(sizeof header + words.size_bytes());
  if (!wait_for(POLLOUT) || sendmsg(socket_.get(), &whole, MSG_NOSIGNAL | MSG_DONTWAIT) != size)
    socket_.reset();
}

bool channel::read_bytes(void* into, std::size_t size, std::vector<owned_descriptor>& files) {
  for (std::size_t done = 0; done < size;) {
    if (!wait_for(POLLIN)) return false;
    iovec rest{static_cast<char*>(into) + done, size - done};
    file_space space;
    msghdr whole{};
    whole.msg_iov = &rest;
    whole.msg_iovlen = 1;
    whole.msg_control = &space;
    whole.msg_controllen = sizeof space;
    const ssize_t count = recvmsg(socket_.get(), &whole, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
    if (count <= 0) return false;
    done += static_cast<std::size_t>(count);
    const cmsghdr* const rights = CMSG_FIRSTHDR(&whole);
    if (rights == nullptr || rights->cmsg_type != SCM_RIGHTS) continue;
    for (std::size_t at = CMSG_LEN(0); at < rights->cmsg_len; at += sizeof(int)) {
      int file = -1;
      std::memcpy(&file, &space.bytes[at], sizeof file);
      files.emplace_back(file);
    }
    if (files.size() > regions_max) return false;
  }
  return true;
}

std::optional<message> channel::receive() {
  message_header header{};
  message got;
  if (!read_bytes(&header, sizeof header, got.files) || header.payload_bytes > sizeof got.words ||
      !read_bytes(got.words.data(), header.payload_bytes, got.files)) {
    socket_.reset();
    return std::nullopt;
  }
  got.kind = header.kind;
  return got;
}

std::uint64_t channel::ask(request kind, std::span<const std::uint64_t> words) {
  send(kind, words);
  const std::optional<message> answer = receive();
  if (answer && answer->kind == kind) return answer->words[0];
  socket_.reset();
  return 0;
}

}  // namespace wirebird::port::vhost
