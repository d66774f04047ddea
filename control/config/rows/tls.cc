// TLS for clients, and what follows from the blocks `tls` for other options.
#include "control/config/rows/tls.hh"

#include "control/config/rows/types.hh"
#include "dataplane/tls/names.hh"

#include <chrono>

namespace wirebird::config {

namespace {

/// Each flag turns TLS on. It changes its own field of the file's block, and no other.
tls_block& flagged_block(reading& to) {
  if (!to.into.tls) to.into.tls.emplace();
  to.into.tls->place.clear();
  return *to.into.tls;
}

void read_client_tls(reading& to, const entry& one) {
  const bool* const flag = one.content.where.file == nullptr ? one.content.as<bool>() : nullptr;
  if (flag == nullptr) {
    to.into.tls = read_tls_block(to, one, tls_use::client);
    return;
  }
  to.turns_tls_off = !*flag;
  flagged_block(to);
}

template <std::string tls_block::key_pair::*File>
void read_pair_flag(reading& to, const entry& one) {
  auto& certificates = flagged_block(to).certificates;
  certificates.resize(1);
  read_text(to, one, certificates.front().*File);
}

void read_authority_flag(reading& to, const entry& one) {
  read_text(to, one, flagged_block(to).ca_file);
}

void read_verify_flag(reading& to, const entry& one) {
  read_boolean(to, one, flagged_block(to).rules.verifies_clients);
}

void judge_client_tls(reload_plan& plan, const options& now, const options& next) {
  judge_tls_block(plan, "tls", now.tls, next.tls);
  if (next.tls && (!now.tls || now.tls->rules != next.tls->rules)) plan.logins_change = true;
}

constexpr auto tls_rows = rows_for<options>({
    {"tls", custom<read_client_tls, tls_value, &options::tls>("block", flag_kind::boolean),
     "Enable TLS, do not verify clients", judged_by(judge_client_tls, "changes"), tls_fields,
     with_flag("tls")},
    {"", unprinted<read_pair_flag<&tls_block::key_pair::cert_file>>("text"),
     "Server certificate file", with_flag("tlscert", "file")},
    {"", unprinted<read_pair_flag<&tls_block::key_pair::key_file>>("text"),
     "Private key for server certificate", with_flag("tlskey", "file")},
    {"", unprinted<read_verify_flag>("boolean", flag_kind::boolean),
     "Enable TLS, verify client certificates", with_flag("tlsverify")},
    {"", unprinted<read_authority_flag>("text"), "Client certificate CA for verification",
     with_flag("tlscacert", "file")},
    {"allow_non_tls", as_boolean<&options::allow_non_tls>, "Accept clients without TLS",
     refused_as("AllowNonTLS")},
});

/// nats-server's default: a second more than the handshake has.
duration login_time_after(const tls_block& block) {
  return block.rules.timeout + std::chrono::seconds(1);
}

void settle_clients(reading& to, tls_block& block) {
  block.rules.allows_plain = to.into.allow_non_tls && block.rules.greeting_delay != duration::max();
  if (block.certificates.empty() && block.rules.allows_plain)
    to.note("tls has no certificate: INFO offers TLS, which a proxy in front has to terminate");
  else if (block.certificates.empty() || block.certificates.front().cert_file.empty())
    to.error(block.place + "TLS Server certificate must be present and valid");
  else if (block.certificates.front().key_file.empty())
    to.error("TLS Server private key must be present and valid");
  auth::rules& logins = to.into.authorization;
  if (block.maps_users) logins.kinds_by_certificate |= auth::standard;
  if (logins.timeout == duration::zero()) logins.timeout = login_time_after(block);
  if (!block.rules.pins.empty() && !block.rules.verifies_clients)
    to.note(
        "pinned_certs without verify: no client is asked for a certificate, so none can use TLS");
}

void settle_routes(reading& to, tls_block& block) {
  cluster_options& cluster = to.into.cluster;
  if (!to.has_cluster_login_time) cluster.auth_timeout = login_time_after(block);
  block.rules.checks_peer_name = block.maps_users || block.checks_known_urls;
  if (block.maps_users) block.rules.peer_user = cluster.user;
  if (block.checks_known_urls)
    for (const route_url& each : cluster.routes) block.rules.peer_hosts.push_back(each.host);
  if (!block.rules.verifies_servers)  // nats-server's words
    to.note(
        "TLS certificate chain and hostname of solicited routes will not be verified. DO NOT "
        "USE IN PRODUCTION!");
}

/// Pages have the certificates and the ciphers of clients, and ask nothing of their readers.
tls_block block_of_pages(tls_block block) {
  block.rules.verifies_clients = block.rules.allows_plain = false;
  block.rules.greeting_delay = duration::max();
  block.rules.rate_limit = 0;
  block.rules.pins.clear();
  block.ocsp_peer.reset();
  return block;
}

/// returns: what an operator does if the loss of a field that kept peers out is meant; null: no
/// such field is lost.
const char* way_to_open(const tls_block& now, const tls_block& next) {
  if (!now.rules.pins.empty() && !next.mentions_pins) return "say pinned_certs: []";
  if (now.checks_revocation() && !next.ocsp_peer) return "say ocsp_peer: false";
  if ((now.maps_users && !next.maps_users) || (now.checks_known_urls && !next.checks_known_urls))
    return "restart the server without the check of names";
  if (!now.rules.verifies_clients) return nullptr;
  if (!next.rules.verifies_clients) return next.mentions_verify ? nullptr : "say verify: false";
  const bool trusts_system = !now.ca_file.empty() && next.ca_file.empty();
  return trusts_system ? "name the authorities of the system in ca_file" : nullptr;
}

}  // namespace

constexpr option_table tls_table{"TLS Options", "", tls_rows};

result<> settle_tls(reading& to) {
  options& run = to.into;
  if (!to.errors.empty()) return {};
  if (to.turns_tls_off) run.tls.reset();
  if (run.tls) settle_clients(to, *run.tls);
  if (run.cluster.tls) settle_routes(to, *run.cluster.tls);
  if (!to.https_port) return {};
  if (run.monitor.http_port)
    return std::unexpected("can't specify both HTTP (" + std::to_string(*run.monitor.http_port) +
                           ") and HTTPs (" + std::to_string(*to.https_port) + ") ports");
  if (!run.tls || run.tls->certificates.empty())
    return std::unexpected("TLS cert and key required for HTTPS");
  run.monitor.http_port = to.https_port;
  run.monitor.tls = block_of_pages(*run.tls);
  return {};
}

void judge_tls_block(reload_plan& plan, const std::string& name,
                     const std::optional<tls_block>& now, const std::optional<tls_block>& next) {
  // Files that were read again count as changed.
  if (next && (!now || now->loaded != next->loaded ||
               printed(*tls_value(now)) != printed(*tls_value(next))))
    plan.add_change("Reloaded: " + name + " = enabled");
  if (!now || !plan.refusal.empty()) return;
  if (!next)
    plan.refusal = "connections would be in clear, because " + name +
                   " is missing: is an included file empty? To turn TLS off, restart the server";
  else if (next->certificates.empty() && !now->certificates.empty())
    plan.refusal = name +
                   " would have no certificate: is an included file empty? To leave TLS to a "
                   "proxy, restart the server";
  else if (const char* const way = way_to_open(*now, *next))
    plan.refusal = name +
                   " would admit more peers, because a field is missing: is an included "
                   "file empty? If you mean that, " +
                   way;
}

std::string tls_help() {
  std::string text = R"(
A block tls stands at the top of the file for clients and HTTPS, and in the block of a listener:

    tls {
        cert_file: "server.pem"      # our certificate, then its issuers
        key_file: "server-key.pem"   # or several: certs: [{cert_file: ..., key_file: ...}]
        ca_file: "ca.pem"            # authorities of peers (default: those of the system)
        verify: true                 # clients need a certificate; routes always do
        verify_and_map: true         # and it names the user
        pinned_certs: ["..."]        # SHA-256 of each public key that a peer may have
        ocsp_peer: true              # refuse peers whose certificates are revoked
        timeout: "2s"                # that a handshake waits for the peer
        connection_rate_limit: 1000  # handshakes a second (default: no limit)
        handshake_first: auto        # before INFO: true, or if the client begins within a time
        min_version: "1.2"           # or "1.3"
        cipher_suites: ["..."]       # for TLS 1.2 (default: ECDHE with GCM or ChaCha20)
        allow_insecure_cipher_suites: true  # accept weak ones in that list
        curve_preferences: ["..."]   # (default: all)
        # For routes:
        verify_cert_and_check_known_urls: true  # a peer's certificate names a host of routes
        insecure: true               # trust every server that we dial
    }

Available cipher suites include:
)";
  for (const tls::suite& one : tls::all_suites())
    if (one.kind != tls::suite_kind::broken) text.append("    ").append(one.name).append("\n");
  text += "\nAvailable curve preferences include:\n";
  for (const tls::curve& one : tls::all_curves()) text.append("    ").append(one.name).append("\n");
  return text;
}

}  // namespace wirebird::config
