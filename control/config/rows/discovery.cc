// Block `discovery`: how servers of a cluster find each other without a list of routes.
#include "control/config/rows/address.hh"
#include "control/config/rows/types.hh"
#include "protocol/url.hh"

#include <chrono>

namespace wirebird::config {

namespace {

/// Whether the text is `HOST:PORT` with a port from 1 on.
bool is_host_and_port(std::string_view written) {
  const auto parts = protocol::split_authority(written);
  if (!parts.error.empty() || parts.host.empty() || !parts.port) return false;
  return parse_number<std::uint16_t>(*parts.port) > 0;
}

bool is_dns_name(const std::string& written) {
  return written.starts_with('_') ? written.find(':') == written.npos : is_host_and_port(written);
}

bool is_http_url(const std::string& written) {
  const protocol::url read = protocol::parse_url(written);
  return read.error.empty() && !read.has_user &&
         (read.scheme == "http" || read.scheme == "https") && is_host_and_port(read.host) &&
         written.ends_with(read.host);
}

/// A list, or text with commas, as a flag has it. Each part must pass `fits`.
void read_places(reading& to, const entry& one, std::vector<std::string>& field,
                 bool (*fits)(const std::string&), const std::string& form) {
  field = read_texts(to, one);
  if (const auto* const written = one.content.as<std::string>())
    field = written->empty() ? std::vector<std::string>() : split(*written, ',');
  for (std::size_t i = 0; i < field.size(); ++i)
    if (!fits(field[i]))
      to.error(one.content.where, "discovery " + one.key + ": entry " + std::to_string(i + 1) +
                                      " is not of the form " + form);
}

void read_dns(reading& to, const entry& one) {
  read_places(to, one, to.into.discovery.dns, is_dns_name, "HOST:PORT or _SERVICE._PROTOCOL.NAME");
}
void read_registry_urls(reading& to, const entry& one, std::vector<std::string>& field) {
  read_places(to, one, field, is_http_url, "http://HOST:PORT or https://HOST:PORT");
}

void read_dns_server(reading& to, const entry& one, std::string& field) {
  read_text(to, one, field);
  const auto parts = protocol::split_authority(field);
  if (!field.empty() && (!is_host_and_port(field) || !parse_ip(parts.host)))
    to.error(one.content.where, "dns_server " + quoted(field) + " is not of the form ADDRESS:PORT");
}

void read_registered_host(reading& to, const entry& one, std::string& field) {
  constexpr std::string_view allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
  read_text(to, one, field);
  if (!parse_ip(field) && field.find_first_not_of(allowed) != field.npos)
    to.error(one.content.where, "discovery advertise " + quoted(field) +
                                    " is not a name or an address without a port");
}

/// Part of a key and of a URL.
void read_service(reading& to, const entry& one, std::string& field) {
  constexpr std::string_view allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  read_text(to, one, field);
  if (field.empty() || field.find_first_not_of(allowed) != field.npos)
    to.error(one.content.where,
             "discovery service " + quoted(field) + " has more than letters, digits, - and _");
}

void read_ttl(reading& to, const entry& one) {
  const auto length = to.length(one);
  if (!length) return;
  to.into.discovery.lease_time = *length;
  if (*length < std::chrono::seconds(3) || *length > std::chrono::hours(1))
    to.error(one.content.where, "discovery ttl needs to be between 3s and 1h");
}

constexpr auto discovery_rows = rows_for<options, &options::discovery>({
    {"dns", read_by<read_dns, &discovery_options::dns>("list of HOST:PORT or names of SRV records"),
     "Names whose addresses are other servers: HOST:PORT, or of SRV records",
     with_flag("discovery_dns", "names")},
    {"dns_server", read_by<read_dns_server, &discovery_options::dns_server>("address:port"),
     "DNS server for these names (default: those of the machine)"},
    {"etcd",
     read_by<read_registry_urls, &discovery_options::etcd_urls>("list of http(s)://HOST:PORT"),
     "etcd (version 3) in which servers announce themselves", with_flag("discovery_etcd", "urls")},
    {"etcd_user", as_text<&discovery_options::etcd_user>, "User of etcd (default: no login)"},
    {"etcd_password_file", as_text<&discovery_options::etcd_password_file>,
     "File with the user's password, which wirebird-control reads"},
    {"etcd_ca_file", as_text<&discovery_options::etcd_ca_file>,
     "Authorities for the certificate of etcd (default: those of the machine)"},
    {"etcd_cert_file", as_text<&discovery_options::etcd_cert_file>, "Client certificate for etcd"},
    {"etcd_key_file", as_text<&discovery_options::etcd_key_file>,
     "Key of that certificate (default: in etcd_cert_file)"},
    {"consul",
     read_by<read_registry_urls, &discovery_options::consul_urls>("list of http(s)://HOST:PORT"),
     "Consul agent at which this server announces itself", with_flag("discovery_consul", "urls")},
    {"consul_token_file", as_text<&discovery_options::consul_token_file>,
     "File with the token for Consul, which wirebird-control reads"},
    {"consul_ca_file", as_text<&discovery_options::consul_ca_file>,
     "Authorities for the certificate of Consul (default: those of the machine)"},
    {"consul_cert_file", as_text<&discovery_options::consul_cert_file>,
     "Client certificate for Consul"},
    {"consul_key_file", as_text<&discovery_options::consul_key_file>,
     "Key of that certificate (default: in consul_cert_file)"},
    {"advertise", read_by<read_registered_host, &discovery_options::advertise>("host"),
     "Host that etcd and Consul get for listeners on 0.0.0.0 (default: an own address)"},
    {"service", read_by<read_service, &discovery_options::service>("letters, digits, - and _"),
     "Name of the servers in etcd and Consul (default: nats)",
     with_flag("discovery_service", "name")},
    {"ttl", read_by<read_ttl, &discovery_options::lease_time>("duration from 3s to 1h"),
     "Time after which etcd and Consul forget a silent server (default: 10s)",
     with_flag("discovery_ttl", "duration")},
});

}  // namespace

constexpr option_table discovery_table{"Discovery Options", "discovery", discovery_rows,
                                       applied_as("Reloaded: discovery")};

}  // namespace wirebird::config
