#include "control/server/engine/private_operator.hh"

#include "control/config/engine/derivation.hh"
#include "protocol/json_writer.hh"

#include <span>
#include <utility>

namespace wirebird::agent {

namespace {

using protocol::json_object_writer;

std::string private_token(const jwt::key_pair& issuer, const std::string& subject,
                          std::string_view name, json_object_writer nats,
                          std::uint64_t serial = 0) {
  nats.add("version", 2);
  json_object_writer claims;
  claims.add("jti", std::to_string(serial));
  claims.add("iat", 1);  // older than any real token
  claims.add("iss", issuer.public_text());
  claims.add("sub", subject);
  claims.add_unless_empty("name", name);
  claims.add("nats", std::move(nats));
  return issuer.encode(std::move(claims).finish());
}

void add_storage_limits(json_object_writer& out, const jwt::jetstream_limits& limits) {
  out.add("mem_storage", limits.memory_storage);
  out.add("disk_storage", limits.disk_storage);
  out.add("streams", limits.streams);
  out.add("consumer", limits.consumers);
  out.add("max_ack_pending", limits.max_ack_pending);
  out.add("mem_max_stream_bytes", limits.memory_max_stream_bytes);
  out.add("disk_max_stream_bytes", limits.disk_max_stream_bytes);
  out.add("max_bytes_required", limits.max_bytes_required);
}

}  // namespace

std::string private_operator::token() const {
  json_object_writer nats;
  nats.add("type", "operator");
  return private_token(key_, key_.public_text(), "wirebird", std::move(nats));
}

std::string private_operator::copy_of(const std::string& key, const jetstream_claims& claims,
                                      std::uint64_t serial) const {
  json_object_writer limits;
  for (const char* const name : {"subs", "data", "payload", "imports", "exports", "conn", "leaf"})
    limits.add(name, -1);
  json_object_writer tiers;
  for (const auto& [name, tier] : claims.tiers) {
    json_object_writer own;
    add_storage_limits(name.empty() ? limits : own, tier);
    if (!name.empty()) tiers.add(name, std::move(own));
  }
  limits.add("tiered_limits", std::move(tiers));
  json_object_writer nats;
  nats.add("type", "account");
  nats.add("limits", std::move(limits));
  nats.add("signing_keys", std::span(&user_signer_.public_text(), 1));
  if (claims.owns_cluster_traffic) nats.add("cluster_traffic", "owner");
  return private_token(key_, key, claims.name, std::move(nats), serial);
}

std::string private_operator::supervisor_in(const std::string& account) const {
  json_object_writer nats;
  nats.add("type", "user");
  nats.add("issuer_account", account);
  nats.add("bearer_token", true);
  for (const char* const name : {"subs", "data", "payload"}) nats.add(name, -1);
  return private_token(user_signer_, jwt::random_user_key(), config::engine_supervisor_user,
                       std::move(nats));
}

}  // namespace wirebird::agent
