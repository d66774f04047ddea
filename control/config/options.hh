#pragma once

#include "control/config/jetstream_options.hh"
#include "control/config/leaf_options.hh"
#include "control/config/nic_options.hh"
#include "control/config/operator_options.hh"
#include "control/config/route_url.hh"
#include "control/config/tls_block.hh"
#include "control/config/websocket_options.hh"
#include "dataplane/accounts/account.hh"
#include "dataplane/auth/rules.hh"
#include "dataplane/base/address.hh"
#include "dataplane/base/time.hh"
#include "protocol/broker_options.hh"
#include "protocol/plane/shared_options.hh"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::config {

/// What a worker does between messages.
enum class idle_strategy : std::uint8_t {
  spin,      ///< polls on: lowest latency, a whole core
  adaptive,  ///< polls when a message is likely, else sleeps until one comes: for shared cores
  sleep,     ///< polls only when that is cheaper than a wake-up: least CPU time
};

[[nodiscard]] constexpr std::string_view name_of(idle_strategy idle) noexcept {
  return idle == idle_strategy::spin ? "spin" : idle == idle_strategy::sleep ? "sleep" : "adaptive";
}

/// Limits for clients, with nats-server's defaults. Zero and negative numbers are resolved: a field
/// without a limit has the greatest value of its type.
struct client_limits : protocol::broker_client_options {
  std::uint32_t max_subscriptions = UINT32_MAX;  ///< of one client
  std::uint32_t max_control_line = 4096;         ///< bytes
  std::uint32_t max_payload = 1024 * 1024;       ///< bytes
  std::string write_timeout;                     ///< `close`, `retry`, or empty for the default
  std::uint32_t max_closed_clients = 10'000;
};

struct logging {
  bool debug = false;
  bool trace = false;          ///< every operation of every client
  bool trace_verbose = false;  ///< likewise; nats-server adds the system account
  bool trace_headers = false;  ///< the trace shows headers and no payloads
  bool times = true;
  bool times_in_utc = false;
  bool is_json = false;
  std::string file;                    ///< empty: stderr
  std::uint64_t size_limit = 0;        ///< bytes of the file; beyond, a new one begins. 0: none
  std::uint64_t files_max = 0;         ///< with the one that is written; 0: any number
  bool syslog = false;                 ///< to the local one, instead of to file or stderr
  std::string remote_syslog;           ///< where else: `udp://`, `tcp://` or `unix://`; empty: none
  std::uint32_t traced_bytes_max = 0;  ///< of a payload in the trace; 0: all
};

struct monitoring {
  std::string host;                        ///< empty: the client listener's
  std::optional<std::uint16_t> http_port;  ///< 0: any free one; nothing: no monitoring
  std::optional<tls_block> tls;            ///< that port speaks HTTPS
  std::string base_path = "/";
  bool proxy_protocol = false;  ///< trusted senders begin with a PROXY header
};

struct monitor_login {
  std::string user;     ///< empty for the token
  auth::secret secret;  ///< clear or bcrypt
};

/// How wirebird-control is started and reached.
struct control_plane {
  bool external = false;              ///< a service manager starts it; it connects to `link`
  std::string link;                   ///< path of the socket for that
  std::string socket;                 ///< path of the operators' HTTP socket; empty: none
  std::optional<endpoint> listen;     ///< HTTP of control's own; none: only on the monitoring port
  std::string capture_dir;            ///< folder for captured frames; empty: no captures
  std::vector<std::string> allow;     ///< networks, ADDRESS/LENGTH, that get pages; empty: all
  std::vector<monitor_login> logins;  ///< empty: monitoring needs no login
  std::vector<std::string>
      cors_origins;  ///< whose pages may read monitoring, besides loopback ones
};

/// Routes to other servers; nats-server's defaults. Without `port` only the name counts.
struct cluster_options : listener_options, protocol::plane::cluster_block {
  std::vector<route_url> routes;  ///< explicit routes
  std::string user;               ///< that a route needs in CONNECT; empty: none
  auth::secret password;          ///< clear or bcrypt
  duration auth_timeout = std::chrono::seconds(2);
  auth::permission imports;                  ///< subjects whose interest other servers learn
  auth::permission exports;                  ///< subjects whose interest we take from them
  duration user_timeout = duration::zero();  ///< closes a route that leaves bytes unacknowledged so
                                             ///< long; 0: TCP's own limit
  std::optional<std::uint32_t> connections_per_peer;  ///< with the route; nothing for `auto`
  duration ping_interval{};                           ///< 0: as for clients; so for the next two
  std::uint32_t ping_max = 0;
  duration write_deadline{};
  std::string write_timeout;  ///< as in client_limits
  protocol::compression_settings compression{protocol::compression_mode::not_supported};
};

/// Another cluster that this server dials.
struct remote_gateway {
  std::string name;
  std::vector<route_url> urls;
  std::optional<tls_block> tls;  ///< nothing: that of the listener, if it has one
};

/// Gateways to other clusters; nats-server's defaults.
struct gateway_options : listener_options, protocol::plane::gateway_block {
  std::string user;         ///< that a gateway needs in CONNECT; empty: none
  auth::secret password;    ///< clear or bcrypt
  duration auth_timeout{};  ///< 0: the default, see login_time()
  std::vector<remote_gateway> remotes;
  duration write_deadline{};  ///< 0: as for clients
  std::string write_timeout;  ///< as in client_limits

  [[nodiscard]] bool is_on() const noexcept { return port && !name.empty(); }
  [[nodiscard]] duration login_time() const noexcept {
    if (auth_timeout != duration::zero()) return auth_timeout;
    return tls ? tls->rules.timeout + std::chrono::seconds(1) : std::chrono::seconds(2);
  }
};

/// How servers of the cluster find each other besides `cluster.routes`.
struct discovery_options : protocol::plane::discovery_block {
  std::string advertise;  ///< host that registries get for listeners on every address

  [[nodiscard]] bool is_on() const {
    return !dns.empty() || !etcd_urls.empty() || !consul_urls.empty();
  }
};

/// The catalogue of services and the HTTP gateway.
struct services_options : protocol::plane::services_block {
  bool catalogue = false;
  std::optional<endpoint> gateway;  ///< on the kernel's network; none: no gateway
  bool proxy_protocol = false;      ///< trusted senders begin with a PROXY header

  [[nodiscard]] bool is_on() const { return catalogue || gateway; }
};

/// The listener for clients on this machine.
struct unix_socket_options {
  std::string path;  ///< empty: there is none
  std::uint32_t mode = 0660;
  std::string group;  ///< a name or a number; empty: that of the server
  std::string user;   ///< of clients without credentials; empty: none
  bool shared_memory = true;
  std::uint32_t ring_size = 512 * 1024;  ///< bytes in each direction

  [[nodiscard]] bool offers_rings() const noexcept { return !path.empty() && shared_memory; }
};

struct lame_duck {
  duration length = std::chrono::minutes(2);
  duration grace = std::chrono::seconds(10);
};

/// All options: flags override the file, and the file overrides the defaults. Immutable once made;
/// any thread reads them.
struct options : protocol::plane::server_block {
  std::uint64_t generation = 1;     ///< counts the snapshots of this process
  std::string config_file;          ///< empty: none
  std::string commit;               ///< of the sources of this program; empty: unknown
  bool ignore_unsupported = false;  ///< start although options ask for missing features
  std::vector<std::string> notes;   ///< warnings for the log at the start

  std::string host = "0.0.0.0";  ///< client listen address, as written
  std::uint16_t port = 4222;     ///< 0: any free one
  std::string server_name;       ///< empty: the server id
  bool proxy_protocol = false;   ///< clients come through load balancers that send PROXY headers
  std::vector<std::string> proxy_protocol_trusted;  ///< networks of those senders; empty: all
  std::vector<std::string> allow_networks;          ///< of the client port's TCP peers; empty: all
  std::string reported_version;                     ///< of nats-server, in INFO; empty: the default
  std::string user;  ///< of the system: a server that root starts becomes this one
  std::string pid_file;
  std::string ports_file_dir;

  std::optional<tls_block> tls;  ///< for clients
  ocsp_options ocsp;
  bool allow_non_tls = false;

  client_limits limits;
  auth::rules authorization;
  accounts::account_list accounts;
  operator_options operators;
  logging log;
  monitoring monitor;
  control_plane control;
  websocket_options websocket;
  unix_socket_options unix_socket;
  cluster_options cluster;
  gateway_options gateways;
  leaf_options leaf;
  discovery_options discovery;
  services_options services;
  jetstream_options jetstream;
  mqtt_options mqtt;
  lame_duck leave;

  /// All devices with their addresses. resolve() derives them from the next members, which hold the
  /// options as they were given.
  std::vector<nic_options> nics;
  std::vector<std::string> more_nics;  ///< the devices after the first
  std::string nic;                     ///< port to own, e.g. `tap:wirebird0`; empty: kernel sockets
  std::optional<interface_address> interface;     ///< our address on that port
  bool dhcp = false;                              ///< that address comes from a lease
  std::optional<ip_address> gateway;              ///< in a prefix of ours; none: no routing
  std::vector<interface_address> more_addresses;  ///< ours besides, of either family
  std::optional<ip_address> other_gateway;        ///< of IPv6, where `gateway` is one of IPv4
  std::vector<ip_address> virtual_addresses;      ///< of load balancers: served, never announced
  bool trust_receive_checksums = false;           ///< take TCP's and IP's for good without looking
  bool no_huge = false;                           ///< do without huge pages
  bool no_io_uring = false;                       ///< each send is a system call of its own
  std::uint64_t memory_limit = 0;                 ///< bytes to use; 0: by what is free at the start
  std::uint64_t prefault = 0;                     ///< bytes of each worker's arena, and of its heap
  std::optional<unsigned> workers;  ///< worker threads; absent: as many as suit the machine
  std::vector<unsigned> cores;      ///< CPUs of the workers, one each; empty: as planned
  bool pin_workers = false;         ///< each has a core of its own; else they run on any
  bool show_topology = false;       ///< print the plan of workers and end
  idle_strategy idle = idle_strategy::adaptive;  ///< unless said: as suits the transport
  std::uint8_t client_dscp = 0;                  ///< of packets to NATS, WebSocket and MQTT clients
  std::uint8_t route_dscp = 0;  ///< of packets on routes, leaf connections and gateways

  /// Whether the server has neither routes nor gateways. It may still have a cluster name.
  [[nodiscard]] bool is_standalone() const noexcept { return !cluster.port && !gateways.is_on(); }
  [[nodiscard]] bool has_links() const noexcept { return !is_standalone() || leaf.is_on(); }
};

}  // namespace wirebird::config
