// The descriptions of nested fields. tests/config/option_list_test.cc checks that the readers know
// each name.
#include "control/config/rows/nested_blocks.hh"

#include <array>

namespace wirebird::config {

namespace {

constexpr std::array fields_of_tls{
    nested_field{"cert_file", "path", "",
                 "PEM file with the server's certificate, then its issuers; optional for clients "
                 "with allow_non_tls"},
    nested_field{"key_file", "path", "", "PEM file with its private key, without a passphrase"},
    nested_field{"certs certificates", "list of blocks: cert_file, key_file", "",
                 "Several certificates; the name that a client asks for (SNI) chooses one"},
    nested_field{"ca_file", "path", "",
                 "PEM file with the authorities of peers (default: those of the system)"},
    nested_field{"verify", "boolean", "false",
                 "Clients need a certificate; routes and gateways always do"},
    nested_field{"verify_and_map", "boolean", "false",
                 "Clients need a certificate, and it names the user"},
    nested_field{"verify_cert_and_check_known_urls", "boolean", "false",
                 "Routes and gateways only: a peer's certificate has to name a configured host"},
    nested_field{"insecure", "boolean", "false",
                 "Links to other servers only: do not verify servers that this one dials"},
    nested_field{"pinned_certs", "list of SHA-256 digests in hex", "",
                 "Public keys that peers may have (default: any)"},
    nested_field{"timeout", "seconds or duration", "2s",
                 "Time that a handshake waits for the peer"},
    nested_field{"connection_rate_limit", "number; 0: no limit", "0", "Handshakes per second"},
    nested_field{"handshake_first first immediate", "boolean, auto or duration", "false",
                 "Clients and leaf nodes only: handshake before INFO, always or if the client "
                 "begins within that "
                 "time (auto: 50ms)"},
    nested_field{"min_version", R"("1.2" or "1.3")", R"("1.2")", "Oldest version of TLS"},
    nested_field{"cipher_suites", "list; see --help_tls", "",
                 "Cipher suites for TLS 1.2 (default: ECDHE with GCM or ChaCha20)"},
    nested_field{"allow_insecure_cipher_suites", "boolean", "true",
                 "Accept weak suites in cipher_suites"},
    nested_field{"curve_preferences", "list; see --help_tls", "",
                 "Curves for the key exchange (default: all); those with ML-KEM are left out"},
    nested_field{"ocsp_peer", "boolean or block: see OCSP Peer", "false",
                 "Refuse peers whose certificates are revoked"},
    nested_field{"cert_store cert_match cert_match_by cert_match_skip_invalid ca_certs_match",
                 "not supported", "", "The certificate store of Windows"},
};

constexpr std::array fields_of_ocsp{
    nested_field{"mode", "auto, must, always or never", "auto",
                 "Which certificates get a staple, and whether a revocation ends the server"},
    nested_field{"url urls", "URL or list of URLs", "",
                 "Responders to ask (default: those that the certificate names)"},
};

constexpr std::array fields_of_ocsp_peer{
    nested_field{"verify", "boolean", "false", "Check the certificates of peers"},
    nested_field{"ca_timeout", "seconds or duration", "2s", "Time that each responder has"},
    nested_field{"allowed_clockskew", "seconds or duration", "30s",
                 "Tolerance for the times in a response"},
    nested_field{"cache_ttl_when_next_update_unset", "seconds or duration", "1h",
                 "Lifetime of a response that names none"},
    nested_field{"warn_only", "boolean", "false", "Log a failed check and admit the peer"},
    nested_field{"unknown_is_good", "boolean", "false", "Accept the status unknown"},
    nested_field{"allow_when_ca_unreachable", "boolean", "false",
                 "Admit the peer if no responder answers and no revocation is cached"},
};

constexpr std::array fields_of_ocsp_cache{
    nested_field{"type", "local or none", "local", "With none, each handshake asks the responder"},
    nested_field{"local_store", "path", "_rc_", "Directory of the cache file"},
    nested_field{"preserve_revoked", "boolean", "false", "Keep revocations that have expired"},
    nested_field{"save_interval", "seconds or duration", "5m", "Time between saves; at least 1s"},
};

constexpr nested_field user_field{"user username", "text", "", "Name of the user"};
constexpr nested_field password_field{"password pass", "text", "",
                                      "Password, in clear or as a bcrypt hash"};
constexpr nested_field token_field{"token", "text", "",
                                   "Token in place of a user, in clear or as a bcrypt hash"};
constexpr nested_field timeout_field{
    "timeout", "seconds or duration", "2s",
    "Time to log in; with TLS the default is the TLS timeout plus 1s"};
constexpr nested_field proxy_field{"proxy_required", "boolean", "false",
                                   "Admit only connections that a trusted proxy has signed"};

constexpr nested_field rate_limit_field{"rate_limit", "block: see Rate Limit", "",
                                        "What all its clients may publish on this server"};
constexpr nested_field slow_consumer_field{
    "slow_consumer", "policy, or block: see Slow Consumer", "",
    "What happens when one of its clients reads too slowly; a user's replaces its account's"};

constexpr std::array fields_of_rate_limit{
    nested_field{"msgs_per_sec", "number", "", "Messages a second (default: no limit)"},
    nested_field{"bytes_per_sec", "size", "",
                 "Bytes of headers and payloads a second (default: no limit)"},
};

constexpr std::array fields_of_slow_consumer{
    nested_field{"policy", "disconnect, drop_newest, drop_oldest or keep_last", "",
                 "Whether the client is closed, or which of its messages are dropped"},
    nested_field{"max_pending", "size", "",
                 "Memory for the messages that wait for one client (default: the server's "
                 "max_pending)"},
};

constexpr std::array fields_of_authorization{
    user_field,
    password_field,
    token_field,
    nested_field{"users", "list of blocks: see User", "",
                 "Several users, in place of user or token"},
    nested_field{"default_permissions default_permission permissions", "block: see Permissions", "",
                 "Permissions of clients that have none of their own"},
    timeout_field,
    nested_field{"auth_callout auth_hook", "block: see Auth Callout", "",
                 "Logins that a service decides"},
    proxy_field,
};

constexpr std::array fields_of_callout{
    nested_field{"issuer", "text", "", "Public account key that signs the service's user tokens"},
    nested_field{"account acc", "text", "$G", "Account in which the service subscribes"},
    nested_field{"auth_users users", "list", "",
                 "Names or nkeys of users that log in without a callout, such as the service's"},
    nested_field{"xkey key", "text", "",
                 "Public xkey of the service; requests and responses are then encrypted"},
    nested_field{"allowed_accounts", "list", "",
                 "Accounts whose configured users the service decides on (default: all)"},
};

constexpr std::array fields_of_user{
    user_field,
    password_field,
    nested_field{"nkey", "text", "", "Public key of the user, in place of name and password"},
    nested_field{"permissions permission authorization", "block: see Permissions", "",
                 "What the user may do (default: default_permissions, or everything)"},
    nested_field{"allowed_connection_types connection_types clients",
                 "STANDARD, WEBSOCKET, MQTT, MQTT_WS, LEAFNODE, LEAFNODE_WS or a list", "",
                 "Kinds of connections that the user may use (default: all)"},
    rate_limit_field,
    slow_consumer_field,
    proxy_field,
};

constexpr std::array fields_of_permissions{
    nested_field{"publish pub import", "subject, list, or block: see Subjects", "",
                 "Subjects to publish to; of a cluster: subjects that it imports (default: all)"},
    nested_field{"subscribe sub export", "subject, list, or block: see Subjects", "",
                 "Subjects to subscribe to; of a cluster: subjects that it exports (default: all)"},
    nested_field{"allow_responses publish_allow_responses", "boolean, or block: see Responses",
                 "false",
                 "Allow replies to received requests; without an allow list for publish, nothing "
                 "else. Not for a cluster"},
};

constexpr std::array fields_of_subjects{
    nested_field{"allow", "subject or list", "",
                 R"(Allowed subjects (default: all); "SUBJECT QUEUE" names a queue group)"},
    nested_field{"deny", "subject or list", "", "Denied subjects, even if allow covers them"},
};

constexpr std::array fields_of_responses{
    nested_field{"max max_msgs max_messages max_responses", "number; negative: no limit", "1",
                 "Replies to one request"},
    nested_field{"expires expiration ttl", "duration; negative: no limit", "2m",
                 "Time for these replies"},
};

constexpr std::array fields_of_account{
    nested_field{"users", "list of blocks: see User", "", "Users of the account"},
    nested_field{"default_permissions", "block: see Permissions", "",
                 "Permissions of its users that have none of their own"},
    nested_field{"exports", "list of blocks", "", "Streams and services that others may import"},
    nested_field{"imports", "list of blocks", "", "Streams and services of other accounts"},
    nested_field{"mappings maps", "block", "", "Subject mappings"},
    nested_field{"limits", "block", "", "Limits of connections, subscriptions and payloads"},
    rate_limit_field,
    slow_consumer_field,
    nested_field{"msg_trace trace_dest", "subject or block", "",
                 "Where messages with a sampled traceparent header are traced to"},
    nested_field{"nkey", "text", "", "Public key of the account"},
    nested_field{"jetstream", "boolean, or block: see Account JetStream", "false",
                 "The account may use JetStream"},
};

constexpr std::array fields_of_route_login{user_field, password_field, timeout_field};

constexpr std::array fields_of_remote_gateway{
    nested_field{"name", "text", "", "Name of the other cluster"},
    nested_field{"url urls", "URL or list", "",
                 "Gateway listeners of its servers, as nats://[user:password@]host:port"},
    nested_field{"tls", "block: see TLS", "",
                 "TLS for connections to it (default: that of the block gateway)"},
};

constexpr std::array fields_of_leaf_login{
    user_field,
    password_field,
    nested_field{"nkey", "text", "", "Public key of the user, in place of name and password"},
    nested_field{"account", "text", "$G", "Account that the leaf nodes join"},
    nested_field{"users", "list of blocks: see User", "",
                 "Several users; each may have a field account"},
    timeout_field,
    proxy_field,
};

constexpr std::array fields_of_leaf_remote{
    nested_field{"url urls", "URL or list", "",
                 "Servers of one hub, as SCHEME://[user:password@]host[:port] with nats, tls, ws "
                 "or wss"},
    nested_field{"account local", "text", "$G", "Account of this server that is connected"},
    nested_field{"credentials creds", "path", "", "File with a user token and its seed"},
    nested_field{"nkey seed", "text", "", "Seed of a user's nkey"},
    nested_field{"tls", "block: see TLS", "",
                 "Certificates for the connection; the hub then has to use TLS"},
    nested_field{"deny_imports deny_import", "subject or list", "",
                 "Subjects whose messages the hub does not send"},
    nested_field{"deny_exports deny_export", "subject or list", "",
                 "Subjects whose messages the hub does not get"},
    nested_field{"hub", "boolean", "false", "This server is the hub, although it dials"},
    nested_field{"no_randomize dont_randomize", "boolean", "false", "Try the URLs in their order"},
    nested_field{"ignore_discovered_servers", "boolean", "false",
                 "Dial no servers that the hub announces"},
    nested_field{"first_info_timeout", "duration", "1s", "Time for the hub's first INFO"},
    nested_field{"dial_timeout", "seconds or duration", "",
                 "Time for the TCP connection (default: as in the block leafnodes)"},
    nested_field{"ws_no_masking websocket_no_masking", "boolean", "false",
                 "Send WebSocket frames without a mask if the hub agrees"},
    nested_field{"isolate_leafnode_interest isolate", "boolean", "false",
                 "The hub does not learn the subscriptions of this server's leaf nodes"},
    nested_field{"request_isolation", "boolean", "false",
                 "Ask the hub not to send the subscriptions of its other leaf nodes"},
    nested_field{"disabled", "boolean", "false", "Do not connect"},
    nested_field{"compression", "mode, or block: mode, rtt_thresholds", "off",
                 "off, accept, s2_fast, s2_better, s2_best or s2_auto (true)"},
    nested_field{"ws_compression ws_compress websocket_compression websocket_compress", "boolean",
                 "false", "Ask a WebSocket hub for permessage-deflate"},
    nested_field{"js_cluster_migrate jetstream_cluster_migrate",
                 "boolean, or block: leader_migrate_delay", "false",
                 "Lead no stream or consumer of the account while this remote is down"},
    nested_field{"proxy", "block: see Leaf Proxy", "",
                 "HTTP proxy through which the hub is dialled"},
};

constexpr std::array fields_of_leaf_proxy{
    nested_field{"url", "URL", "", "The proxy, as http://host[:port]"},
    nested_field{"username", "text", "", "User for Basic authentication"},
    nested_field{"password", "text", "", "Password of that user"},
    nested_field{"timeout", "duration", "5s", "Time to connect to the proxy, and for its response"},
};

constexpr std::array fields_of_websocket_login{
    user_field, password_field, token_field,
    nested_field{"timeout", "seconds or duration", "",
                 "Time to log in (default: as for other clients)"}};

constexpr std::array fields_of_jetstream{
    nested_field{"store_dir store storedir", "path", "nats in the temporary directory",
                 "The streams are in `jetstream` below it"},
    nested_field{"domain", "text", "", "Name under which other sites reach this JetStream"},
    nested_field{"enabled enable", "boolean", "true", "Whether the block counts"},
    nested_field{"max_memory_store max_mem_store max_mem", "bytes", "75% of the memory",
                 "Limit of all memory streams"},
    nested_field{"max_file_store max_file", "bytes", "75% of the free space",
                 "Limit of all file streams"},
    nested_field{"key ek encryption_key prev_key prev_ek prev_encryption_key cipher", "text", "",
                 "Encryption of the store"},
    nested_field{"sync_interval sync", "duration or always", "2m",
                 "Time between flushes to the disk; needs an engine from 2.10 on"},
    nested_field{"strict unique_tag limits max_outstanding_catchup max_buffered_size "
                 "max_buffered_msgs request_queue_limit info_queue_limit meta_compact "
                 "meta_compact_size meta_compact_sync max_concurrent_io",
                 "as in nats-server", "", "Passed to the engine"},
    nested_field{"extension_hint", "no_extend", "", "A domain cannot be extended over a leaf node"},
};

constexpr std::array fields_of_account_jetstream{
    nested_field{"max_memory max_mem mem memory", "bytes", "", "Limit of its memory streams"},
    nested_field{"max_file max_store max_disk store disk", "bytes", "",
                 "Limit of its file streams"},
    nested_field{"max_streams streams", "number", "", "Limit of streams"},
    nested_field{"max_consumers consumers", "number", "", "Limit of consumers of one stream"},
    nested_field{"max_ack_pending", "number", "", "Limit of a consumer's unacknowledged messages"},
    nested_field{"memory_max_stream_bytes mem_max_stream_bytes", "bytes", "",
                 "Limit of one memory stream"},
    nested_field{"disk_max_stream_bytes store_max_stream_bytes", "bytes", "",
                 "Limit of one file stream"},
    nested_field{"max_bytes_required max_stream_bytes max_bytes", "boolean", "false",
                 "Each stream must set max_bytes"},
    nested_field{"cluster_traffic", "system or owner", "system",
                 "The account that carries the replication of its streams"},
};

constexpr std::array fields_of_mqtt{
    nested_field{"host net", "text", "0.0.0.0", "Address for MQTT clients"},
    nested_field{"port", "port; 0: none; -1: any free one", "0", "Port for MQTT clients"},
    nested_field{"listen", "host:port or port", "", "Host and port in one"},
    nested_field{"tls", "block: see TLS", "", "TLS on this port"},
    nested_field{"authorization authentication", "block: user, password, token, timeout", "",
                 "The login on this port (default: as for other clients)"},
    nested_field{"no_auth_user", "text", "", "User of MQTT clients without credentials"},
    nested_field{"proxy_protocol", "boolean", "false",
                 "Expect a PROXY protocol header from proxy_protocol_trusted on this port"},
    nested_field{"ack_wait ackwait", "duration", "30s", "Time until a message is sent again"},
    nested_field{"max_ack_pending max_pending max_inflight", "number", "1024",
                 "Unacknowledged messages of one subscription"},
    nested_field{"js_domain", "text", "", "JetStream domain that stores sessions and messages"},
    nested_field{"js_api_timeout api_timeout", "duration", "5s",
                 "Time for a response of JetStream"},
    nested_field{"stream_replicas", "number", "",
                 "Replicas of new streams (default: 1; in a JetStream cluster, up to 3)"},
    nested_field{"consumer_replicas", "number", "", "No effect, as in nats-server"},
    nested_field{"consumer_memory_storage", "boolean", "false", "Keep new consumers in memory"},
    nested_field{"consumer_inactive_threshold consumer_auto_cleanup", "duration", "",
                 "Time after which an absent client's messages are no longer kept"},
    nested_field{"reject_qos2_publish", "boolean", "false",
                 "Close a client that publishes with QoS 2"},
    nested_field{"downgrade_qos2_subscribe", "boolean", "false",
                 "Grant QoS 1 to subscriptions that ask for QoS 2"},
};

constexpr std::array all_nested_blocks{
    nested_block{
        "TLS", "The block `tls` at the top of a file, and in the blocks of listeners and remotes.",
        "tls {@}", fields_of_tls},
    nested_block{"OCSP Stapling", "The block `ocsp`.", "ocsp {@}", fields_of_ocsp},
    nested_block{"OCSP Peer", "The block `ocsp_peer` in `tls`.", "tls {ocsp_peer {@}}",
                 fields_of_ocsp_peer},
    nested_block{"OCSP Cache", "The block `ocsp_cache`.", "ocsp_cache {@}", fields_of_ocsp_cache},
    nested_block{"Authorization", "The block `authorization` at the top of a file.",
                 "authorization {@}", fields_of_authorization},
    nested_block{"Auth Callout", "The block `auth_callout` in `authorization`.",
                 "authorization {auth_callout {@}}", fields_of_callout},
    nested_block{"User", "One element of `users`, in `authorization` or in an account.",
                 "authorization {users: [{@}]}", fields_of_user},
    nested_block{
        "Permissions",
        "The blocks `permissions` and `default_permissions`, and `permissions` in `cluster`.",
        "authorization {permissions {@}}", fields_of_permissions},
    nested_block{"Subjects", "The blocks `publish` and `subscribe` of permissions.",
                 "authorization {permissions {publish {@}}}", fields_of_subjects},
    nested_block{"Responses", "The block `allow_responses` of permissions.",
                 "authorization {permissions {allow_responses {@}}}", fields_of_responses},
    nested_block{"Account", "One entry of `accounts`; its key is the name of the account.",
                 "accounts {A {@}}", fields_of_account},
    nested_block{"Rate Limit", "The block `rate_limit` of a user, an account or the whole file.",
                 "rate_limit {@}", fields_of_rate_limit},
    nested_block{"Slow Consumer",
                 "The block `slow_consumer` of a user, an account or the whole file.",
                 "slow_consumer {@}", fields_of_slow_consumer},
    nested_block{"JetStream", "The block `jetstream` at the top of a file.", "jetstream {@}",
                 fields_of_jetstream},
    nested_block{"Account JetStream",
                 "The block `jetstream` of an account. Limits are off by default.",
                 "jetstream: true, accounts {A {jetstream {@}}}", fields_of_account_jetstream},
    nested_block{"MQTT", "The block `mqtt` at the top of a file.",
                 "jetstream: true, mqtt {Port: 1883, @}", fields_of_mqtt},
    nested_block{"Cluster Authorization",
                 "The block `authorization` in `cluster` and in `gateway`.",
                 "cluster {authorization {@}}", fields_of_route_login},
    nested_block{"Remote Gateway", "One element of `gateways` in `gateway`.",
                 "gateway {name: a, gateways: [{@}]}", fields_of_remote_gateway},
    nested_block{"Leaf Authorization", "The block `authorization` in `leafnodes`.",
                 "leafnodes {port: 1, authorization {@}}", fields_of_leaf_login},
    nested_block{"Leaf Remote", "One element of `remotes` in `leafnodes`.",
                 "leafnodes {remotes: [{@}]}", fields_of_leaf_remote},
    nested_block{"Leaf Proxy", "The block `proxy` of a leaf remote.",
                 "leafnodes {remotes: [{proxy {@}}]}", fields_of_leaf_proxy},
    nested_block{"WebSocket Authorization", "The block `authorization` in `websocket`.",
                 "websocket {authorization {@}}", fields_of_websocket_login},
};

}  // namespace

std::span<const nested_block> nested_blocks() noexcept {
  return all_nested_blocks;
}

}  // namespace wirebird::config
