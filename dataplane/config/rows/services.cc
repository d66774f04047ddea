// Block `services`: the catalogue of services and the HTTP gateway, both in wirebird-control.
#include "dataplane/config/rows/address.hh"
#include "dataplane/config/rows/types.hh"

#include <array>
#include <optional>

namespace wirebird::config {

namespace {

constexpr reload_rule applied_to_services = applied_as("Reloaded: services");
constexpr number_rule up_to_8_mib{.most = 8 * 1024 * 1024};

void read_http_gateway(reading& to, const entry& one) {
  read_endpoint(to, one, "services gateway", to.into.services.gateway);
}

void read_proxy_allow(reading& to, const entry& one) {
  to.into.services.proxy_allow = read_networks(to, one, "proxy_allow", "be a service's");
}

/// An empty list is an error in a file, so no list is not printed as one.
std::optional<value> proxy_allow(const options& of) {
  return of.services.proxy_allow.empty() ? std::nullopt : as_value(of.services.proxy_allow);
}

constexpr std::array services_table{
    option{"catalogue", "catalogue", "",
           as_boolean<&options::services, &services_options::catalogue>, applied_to_services,
           "Ask services on $SRV for /servicez (default: only with a gateway)"},
    option{"gateway",
           "http_gateway",
           "addr:port",
           {"address:port", flag_kind::text, read_http_gateway,
            current<&options::services, &services_options::gateway>},
           refused_as("services gateway"),
           "HTTP gateway to services, on the kernel's network"},
    option{"user", "", "", as_text<&options::services, &services_options::user>,
           applied_to_services, "User as which catalogue and gateway log in (default: no login)"},
    option{"password_file", "", "", as_text<&options::services, &services_options::password_file>,
           applied_to_services, "File with the user's password, which wirebird-control reads"},
    option{"token_file", "", "", as_text<&options::services, &services_options::token_file>,
           applied_to_services, "File with the server's token, in place of a user"},
    option{"timeout", "http_gateway_timeout", "duration",
           as_deadline<&options::services, &services_options::timeout>, applied_to_services,
           "Time until a service's response has to begin (default: 5s)"},
    option{"max_body", "", "",
           named("number from 1 to 8 MiB; 0: the default",
                 as_number<up_to_8_mib, &options::services, &services_options::max_body>),
           applied_to_services, "Bytes of the body of a request to the gateway"},
    option{"max_connections", "", "",
           as_number<number_rule{}, &options::services, &services_options::max_connections>,
           applied_to_services, "Connections to the gateway; a further one replaces the slowest"},
    option{"max_requests", "", "",
           as_number<number_rule{}, &options::services, &services_options::max_requests>,
           applied_to_services, "Requests that wait for one service; further ones get 503"},
    option{"max_memory", "", "",
           as_number<number_rule{}, &options::services, &services_options::max_memory>,
           applied_to_services, "Bytes of all requests and responses; above, the slowest are cut"},
    option{"proxy_allow",
           "",
           "",
           {"list of ADDRESS/LENGTH", flag_kind::text, read_proxy_allow, proxy_allow},
           applied_to_services,
           "Networks of plain HTTP services (default: all but link-local)"},
};

}  // namespace

std::span<const option> services_rows() noexcept {
  return services_table;
}

}  // namespace wirebird::config
