#include "client/server_pool.hh"

#include <arpa/inet.h>

namespace wirebird::client {

namespace {

bool is_ip_address(const std::string& host) {
  in_addr ignored{};
  return host.find(':') != host.npos || inet_pton(AF_INET, host.c_str(), &ignored) == 1;
}

}  // namespace

void server_pool::learn_from(const connection& latest) {
  const server_url& current = latest.server();
  if (current.is_local() || latest.info().connect_urls.empty()) return;
  servers_.resize(given_);
  for (const std::string& each : latest.info().connect_urls) {
    // Servers announce HOST:PORT. None may direct the client to a socket of this machine.
    if (each.find("://") != each.npos) continue;
    server_url learnt = server_url::parse(each);
    learnt.user_info = current.user_info;
    learnt.demands_tls = latest.is_secure();
    // Servers announce addresses, but certificates usually have the name that the user gave.
    const std::string& name =
        current.certified_name.empty() ? current.host : current.certified_name;
    if (is_ip_address(learnt.host) && !is_ip_address(name)) learnt.certified_name = name;
    servers_.push_back(std::move(learnt));
  }
}

}  // namespace wirebird::client
