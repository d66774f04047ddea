#include "control/discovery/dns.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <stdexcept>

#include <ares.h>
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <poll.h>

namespace wirebird::control {

namespace {

constexpr std::chrono::seconds ttl_max = std::chrono::hours(24);
constexpr std::size_t srv_targets_max = 256;

void require_found(int status, const std::string& name) {
  if (status != ARES_SUCCESS) throw std::runtime_error(name + ": " + ares_strerror(status));
}

struct srv_answer {
  int status = ARES_ECANCELLED;
  std::vector<host_port> targets{};
  std::chrono::seconds ttl = ttl_max;
};

/// The smallest time to live in the answer section; c-ares 1.18 does not give that of SRV records.
std::chrono::seconds smallest_ttl(std::span<const unsigned char> packet) {
  constexpr std::size_t head = NS_HFIXEDSZ, question = NS_QFIXEDSZ, record = NS_RRFIXEDSZ;
  std::chrono::seconds smallest = ttl_max;
  if (packet.size() < head) return smallest;
  const auto number = [&](std::size_t at) { return packet[at] << 8 | packet[at + 1]; };
  std::size_t at = head;
  /// returns: whether `more` bytes follow the name at `at`, which it passes over.
  const auto skip_name = [&](std::size_t more) {
    char* name = nullptr;
    long length = 0;
    if (ares_expand_name(packet.data() + at, packet.data(), static_cast<int>(packet.size()), &name,
                         &length) != ARES_SUCCESS)
      return false;
    ares_free_string(name);
    at += static_cast<std::size_t>(length);
    return at + more <= packet.size();
  };
  for (int i = number(4); i > 0; --i, at += question)
    if (!skip_name(question)) return smallest;
  for (int i = number(6); i > 0; --i) {
    if (!skip_name(record)) return smallest;
    const auto ttl = static_cast<std::uint32_t>(number(at + 4)) << 16 |
                     static_cast<std::uint32_t>(number(at + 6));
    smallest = std::min(smallest, std::chrono::seconds(ttl));
    at += record + static_cast<std::size_t>(number(at + 8));
    if (at > packet.size()) return smallest;
  }
  return smallest;
}

void take_srv(void* into, int status, int, unsigned char* packet, int size) {
  auto& answer = *static_cast<srv_answer*>(into);
  ares_srv_reply* list = nullptr;
  answer.status = status == ARES_SUCCESS ? ares_parse_srv_reply(packet, size, &list) : status;
  if (answer.status != ARES_SUCCESS) return;
  for (const ares_srv_reply* one = list; one != nullptr && answer.targets.size() < srv_targets_max;
       one = one->next)
    answer.targets.push_back({one->host, one->port});
  ares_free_data(list);
  answer.ttl = smallest_ttl({packet, static_cast<std::size_t>(size)});
}

struct address_answer {
  int status = ARES_ECANCELLED;
  ares_addrinfo* list = nullptr;
};

void take_addresses(void* into, int status, int, ares_addrinfo* list) {
  *static_cast<address_answer*>(into) = {status, list};
}

}  // namespace

dns::dns(const std::string& server) {
  ares_options options{};
  options.timeout = 1000;  // milliseconds
  options.tries = 2;
  require_found(ares_library_init(ARES_LIB_INIT_ALL), "c-ares");
  require_found(ares_init_options(&channel_, &options, ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES),
                "c-ares");
  if (!server.empty())
    require_found(ares_set_servers_ports_csv(channel_, server.c_str()), "dns_server " + server);
}

dns::~dns() {
  ares_destroy(channel_);
  ares_library_cleanup();
}

void dns::wait() {
  for (;;) {
    std::array<ares_socket_t, ARES_GETSOCK_MAXNUM> sockets{};
    const int wanted = ares_getsock(channel_, sockets.data(), static_cast<int>(sockets.size()));
    std::vector<pollfd> polled;
    for (unsigned i = 0; i < sockets.size(); ++i) {
      const int events = (ARES_GETSOCK_READABLE(wanted, i) ? POLLIN : 0) |
                         (ARES_GETSOCK_WRITABLE(wanted, i) ? POLLOUT : 0);
      if (events != 0) polled.push_back({sockets[i], static_cast<short>(events), 0});
    }
    if (polled.empty()) return;
    timeval longest{1, 0}, left{};
    const timeval* const until = ares_timeout(channel_, &longest, &left);
    poll(polled.data(), polled.size(),
         static_cast<int>(until->tv_sec * 1000 + until->tv_usec / 1000 + 1));
    for (const pollfd& each : polled)
      ares_process_fd(channel_, (each.revents & ~POLLOUT) != 0 ? each.fd : ARES_SOCKET_BAD,
                      (each.revents & POLLOUT) != 0 ? each.fd : ARES_SOCKET_BAD);
  }
}

int dns::add_addresses(const std::string& host, std::uint16_t port, answer& to) {
  ares_addrinfo_hints hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = ARES_AI_NOSORT;
  address_answer found;
  ares_getaddrinfo(channel_, host.c_str(), nullptr, &hints, take_addresses, &found);
  wait();
  if (found.status != ARES_SUCCESS) return found.status;
  const std::unique_ptr<ares_addrinfo, decltype(&ares_freeaddrinfo)> list(found.list,
                                                                          &ares_freeaddrinfo);
  for (const ares_addrinfo_node* one = list->nodes; one != nullptr; one = one->ai_next) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    const void* const bytes =
        one->ai_family == AF_INET
            ? static_cast<const void*>(
                  &reinterpret_cast<const sockaddr_in*>(one->ai_addr)->sin_addr)
            : &reinterpret_cast<const sockaddr_in6*>(one->ai_addr)->sin6_addr;
    if (inet_ntop(one->ai_family, bytes, text.data(), text.size()) == nullptr) continue;
    to.servers.insert({text.data(), port});
    to.ttl = std::min(to.ttl, std::chrono::seconds(one->ai_ttl));
  }
  return ARES_SUCCESS;
}

dns::answer dns::look_up(const std::string& name) {
  answer made{{}, ttl_max};
  if (!name.starts_with('_')) {
    const host_port asked = host_port::parse(name);
    require_found(add_addresses(asked.host, asked.port, made), asked.host);
    return made;
  }
  srv_answer found;
  ares_query(channel_, name.c_str(), ns_c_in, ns_t_srv, take_srv, &found);
  wait();
  require_found(found.status, name);
  made.ttl = found.ttl;
  for (const host_port& each : found.targets) {
    // A record may outlive the name of its target. That must not hide the other targets.
    const int status = add_addresses(each.host, each.port, made);
    if (status != ARES_ENOTFOUND && status != ARES_ENODATA) require_found(status, each.host);
  }
  return made;
}

}  // namespace wirebird::control
