// Block `discovery`: how servers of a cluster find each other without a list of routes.
#include "control/config/host_port.hh"
#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"
#include "control/config/url.hh"

#include <array>
#include <charconv>
#include <chrono>

namespace wirebird::config {

namespace {

constexpr reload_rule applied_to_discovery = applied_as("Reloaded: discovery");

/// Whether the text is `HOST:PORT` with a port from 1 on.
bool is_host_and_port(std::string_view written) {
  const auto parts = split_host_port(written);
  if (!parts || parts->host.empty() || !parts->port) return false;
  std::uint16_t port = 0;
  const char* const end = parts->port->data() + parts->port->size();
  const auto parsed = std::from_chars(parts->port->data(), end, port);
  return parsed.ec == std::errc{} && parsed.ptr == end && port != 0;
}

bool is_dns_name(const std::string& written) {
  return written.starts_with('_') ? written.find(':') == written.npos : is_host_and_port(written);
}

bool is_http_url(const std::string& written) {
  const url read = parse_url(written);
  return read.error.empty() && !read.has_user &&
         (read.scheme == "http" || read.scheme == "https") && is_host_and_port(read.host) &&
         written.ends_with(read.host);
}

/// A list, or text with commas, as a flag has it. Each part must pass `fits`.
void read_places(reading& to, const entry& one, std::vector<std::string>& field,
                 bool (*fits)(const std::string&), const std::string& form) {
  std::vector<std::string> places;
  if (const auto* list = one.content.as<array>()) {
    for (const value& each : *list)
      if (const auto written = to.text(each)) places.push_back(*written);
  } else if (const auto written = to.text(one.content); written && !written->empty()) {
    places = split(*written, ',');
  }
  for (const std::string& each : places)
    if (!fits(each))
      to.error(one.content.where,
               "discovery " + one.key + " " + quoted(each) + " is not of the form " + form);
  field = std::move(places);
}

void read_dns(reading& to, const entry& one) {
  read_places(to, one, to.into.discovery.dns, is_dns_name, "HOST:PORT or _SERVICE._PROTOCOL.NAME");
}
void read_etcd(reading& to, const entry& one) {
  read_places(to, one, to.into.discovery.etcd, is_http_url,
              "http://HOST:PORT or https://HOST:PORT");
}
void read_consul(reading& to, const entry& one) {
  read_places(to, one, to.into.discovery.consul, is_http_url,
              "http://HOST:PORT or https://HOST:PORT");
}

void read_dns_server(reading& to, const entry& one) {
  std::string& field = to.into.discovery.dns_server;
  read_text(to, one, field);
  const auto parts = split_host_port(field);
  if (!field.empty() && (!is_host_and_port(field) || !parse_ip(parts->host)))
    to.error(one.content.where, "dns_server " + quoted(field) + " is not of the form ADDRESS:PORT");
}

void read_registered_host(reading& to, const entry& one) {
  constexpr std::string_view allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  std::string& field = to.into.discovery.advertise;
  read_text(to, one, field);
  if (!parse_ip(field) && field.find_first_not_of(allowed) != field.npos)
    to.error(one.content.where, "discovery advertise " + quoted(field) +
                                    " is not a name or an address without a port");
}

/// Part of a key and of a URL.
void read_service(reading& to, const entry& one) {
  constexpr std::string_view allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  std::string& field = to.into.discovery.service;
  read_text(to, one, field);
  if (field.empty() || field.find_first_not_of(allowed) != field.npos)
    to.error(one.content.where,
             "discovery service " + quoted(field) + " has more than letters, digits, - and _");
}

void read_ttl(reading& to, const entry& one) {
  const auto length = to.length(one);
  if (!length) return;
  to.into.discovery.ttl = *length;
  if (*length < std::chrono::seconds(3) || *length > std::chrono::hours(1))
    to.error(one.content.where, "discovery ttl needs to be between 3s and 1h");
}

constexpr std::array discovery_table{
    option{"dns",
           "discovery_dns",
           "names",
           {"list of HOST:PORT or names of SRV records", flag_kind::text, read_dns,
            current<&options::discovery, &discovery_options::dns>},
           applied_to_discovery,
           "Names whose addresses are other servers: HOST:PORT, or of SRV records"},
    option{"dns_server",
           "",
           "",
           {"address:port", flag_kind::text, read_dns_server,
            current<&options::discovery, &discovery_options::dns_server>},
           applied_to_discovery,
           "DNS server for these names (default: those of the machine)"},
    option{"etcd",
           "discovery_etcd",
           "urls",
           {"list of http(s)://HOST:PORT", flag_kind::text, read_etcd,
            current<&options::discovery, &discovery_options::etcd>},
           applied_to_discovery,
           "etcd (version 3) in which servers announce themselves"},
    option{"etcd_user", "", "", as_text<&options::discovery, &discovery_options::etcd_user>,
           applied_to_discovery, "User of etcd (default: no login)"},
    option{"etcd_password_file", "", "",
           as_text<&options::discovery, &discovery_options::etcd_password_file>,
           applied_to_discovery, "File with the user's password, which wirebird-control reads"},
    option{"etcd_ca_file", "", "", as_text<&options::discovery, &discovery_options::etcd_ca_file>,
           applied_to_discovery,
           "Authorities for the certificate of etcd (default: those of the machine)"},
    option{"etcd_cert_file", "", "",
           as_text<&options::discovery, &discovery_options::etcd_cert_file>, applied_to_discovery,
           "Client certificate for etcd"},
    option{"etcd_key_file", "", "", as_text<&options::discovery, &discovery_options::etcd_key_file>,
           applied_to_discovery, "Key of that certificate (default: in etcd_cert_file)"},
    option{"consul",
           "discovery_consul",
           "urls",
           {"list of http(s)://HOST:PORT", flag_kind::text, read_consul,
            current<&options::discovery, &discovery_options::consul>},
           applied_to_discovery,
           "Consul agent at which this server announces itself"},
    option{"consul_token_file", "", "",
           as_text<&options::discovery, &discovery_options::consul_token_file>,
           applied_to_discovery, "File with the token for Consul, which wirebird-control reads"},
    option{"consul_ca_file", "", "",
           as_text<&options::discovery, &discovery_options::consul_ca_file>, applied_to_discovery,
           "Authorities for the certificate of Consul (default: those of the machine)"},
    option{"consul_cert_file", "", "",
           as_text<&options::discovery, &discovery_options::consul_cert_file>, applied_to_discovery,
           "Client certificate for Consul"},
    option{"consul_key_file", "", "",
           as_text<&options::discovery, &discovery_options::consul_key_file>, applied_to_discovery,
           "Key of that certificate (default: in consul_cert_file)"},
    option{"advertise",
           "",
           "",
           {"host", flag_kind::text, read_registered_host,
            current<&options::discovery, &discovery_options::advertise>},
           applied_to_discovery,
           "Host that etcd and Consul get for listeners on 0.0.0.0 (default: an own address)"},
    option{"service",
           "discovery_service",
           "name",
           {"letters, digits, - and _", flag_kind::text, read_service,
            current<&options::discovery, &discovery_options::service>},
           applied_to_discovery,
           "Name of the servers in etcd and Consul (default: nats)"},
    option{"ttl",
           "discovery_ttl",
           "duration",
           {"duration from 3s to 1h", flag_kind::text, read_ttl,
            current<&options::discovery, &discovery_options::ttl>},
           applied_to_discovery,
           "Time after which etcd and Consul forget a silent server (default: 10s)"},
};

}  // namespace

std::span<const option> discovery_rows() noexcept {
  return discovery_table;
}

}  // namespace wirebird::config
