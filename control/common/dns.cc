#include "control/common/dns.hh"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <resolv.h>

namespace wirebird::control::dns {

namespace {

constexpr std::size_t srv_targets_max = 256;

void add_once(answer& to, host_port one) {
  if (std::ranges::find(to.found, one) == to.found.end()) to.found.push_back(std::move(one));
}

/// Makes the calling thread's resolver ask only this server. The search list stays.
void use_server(const std::string& text) {
  const host_port server = host_port::parse(text);
  res_init();
  auto& state = _res;
  // The C library keeps IPv6 servers in memory from malloc(), which it frees.
  for (sockaddr_in6*& each : state._u._ext.nsaddrs) std::free(std::exchange(each, nullptr));
  state.nscount = 1;
  state.retrans = 1;  // seconds
  state.retry = 2;
  sockaddr_in& v4 = state.nsaddr_list[0];
  v4 = {};
  if (inet_pton(AF_INET, server.host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(server.port);
    return;
  }
  auto* const v6 = static_cast<sockaddr_in6*>(std::calloc(1, sizeof(sockaddr_in6)));
  if (v6 == nullptr) throw std::bad_alloc();
  v6->sin6_family = AF_INET6;
  v6->sin6_port = htons(server.port);
  inet_pton(AF_INET6, server.host.c_str(), &v6->sin6_addr);
  state._u._ext.nsaddrs[0] = v6;
}

void add_record(const ns_msg& message, const ns_rr& record, answer& to) {
  constexpr std::size_t port_at = 4, target_at = 6;  // behind priority and weight
  std::array<char, NS_MAXDNAME> text{};
  const bool is_v4 = record.type == ns_t_a && record.rdlength == NS_INADDRSZ;
  if (is_v4 || (record.type == ns_t_aaaa && record.rdlength == NS_IN6ADDRSZ)) {
    inet_ntop(is_v4 ? AF_INET : AF_INET6, record.rdata, text.data(), text.size());
    add_once(to, {text.data(), 0});
  } else if (record.type == ns_t_srv && record.rdlength > target_at &&
             to.found.size() < srv_targets_max &&
             dn_expand(ns_msg_base(message), ns_msg_end(message), record.rdata + target_at,
                       text.data(), text.size()) > 0 &&
             text.front() != '\0') {
    add_once(to, {text.data(), static_cast<std::uint16_t>(ns_get16(record.rdata + port_at))});
  }
}

/// Adds the records of one type. The search goes on behind a domain that answers with SERVFAIL.
void add_records(const std::string& name, ns_type type, answer& to) {
  std::vector<unsigned char> packet(NS_MAXMSG);
  const int size = res_search(name.c_str(), ns_c_in, type, packet.data(), NS_MAXMSG);
  ns_msg message{};
  if (size < 0 || ns_initparse(packet.data(), std::min(size, NS_MAXMSG), &message) != 0) {
    if (size >= 0 || (h_errno != HOST_NOT_FOUND && h_errno != NO_DATA)) to.is_temporary = true;
    return;
  }
  ns_rr record{};
  for (int i = 0; ns_parserr(&message, ns_s_an, i, &record) == 0; ++i) {
    const std::chrono::seconds ttl(record.ttl);
    to.ttl = std::min(to.ttl.value_or(ttl), ttl);
    if (record.type == type) add_record(message, record, to);
  }
}

answer ask_name_service(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* list = nullptr;
  answer resolved;
  if (const int error = getaddrinfo(host.c_str(), nullptr, &wanted, &list); error != 0) {
    resolved.is_temporary = error != EAI_NONAME && error != EAI_NODATA;
    return resolved;
  }
  for (const addrinfo* each = list; each != nullptr; each = each->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(each->ai_addr, each->ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) == 0)
      add_once(resolved, {text.data(), 0});
  }
  freeaddrinfo(list);
  return resolved;
}

answer with_error(answer resolved, const char* wanted) {
  resolved.is_temporary = resolved.is_temporary && resolved.found.empty();
  if (resolved.is_temporary)
    resolved.error = "the DNS server failed or did not answer";
  else if (resolved.found.empty())
    resolved.error = std::string("the name has no ") + wanted;
  return resolved;
}

}  // namespace

answer addresses_of(const std::string& host, const std::string& server) {
  if (server.empty() || host_port{host, 0}.is_address())
    return with_error(ask_name_service(host), "address");
  // getaddrinfo() may go to a caching daemon, which knows nothing of this server.
  use_server(server);
  answer resolved;
  add_records(host, ns_t_a, resolved);
  add_records(host, ns_t_aaaa, resolved);
  if (resolved.found.empty()) resolved.found = ask_name_service(host).found;  // for the hosts file
  return with_error(std::move(resolved), "address");
}

answer targets_of(const std::string& name, const std::string& server) {
  if (!server.empty()) use_server(server);
  answer resolved;
  add_records(name, ns_t_srv, resolved);
  return with_error(std::move(resolved), "SRV record with a target");
}

}  // namespace wirebird::control::dns
