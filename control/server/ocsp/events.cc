#include "control/server/ocsp/events.hh"

#include "control/jwt/keys.hh"
#include "protocol/base64.hh"
#include "protocol/json_writer.hh"
#include "protocol/rfc3339.hh"
#include "protocol/server_description.hh"

#include <algorithm>
#include <chrono>
#include <utility>

namespace wirebird::agent::ocsp {

namespace {

void add_certificate(protocol::json_text& out, const char* key,
                     const std::vector<certificate>& chain, std::size_t index) {
  out.begin_object(key);
  out.add_unless_empty("subject", chain[index].subject());
  out.add_unless_empty("issuer", chain[std::min(index + 1, chain.size() - 1)].subject());
  out.add("fingerprint", protocol::to_base64(chain[index].fingerprint()));
  out.add("raw", protocol::to_base64(chain[index].der()));
  out.end_object();
}

}  // namespace

void publish_rejection(const rejection& one, const protocol::server_info& identity,
                       message_sender& client) {
  const std::string time =
      protocol::rfc3339_time(std::chrono::system_clock::now().time_since_epoch());
  for (const bool is_of_link : {true, false}) {
    protocol::json_object_writer out;
    out.add("type", is_of_link ? "io.nats.server.advisory.v1.ocsp_peer_link_invalid"
                               : "io.nats.server.advisory.v1.ocsp_peer_reject");
    out.add("id", jwt::random_user_key().substr(8, 22));
    out.add("timestamp", time);
    if (is_of_link)
      add_certificate(out, "link", one.chain, one.link);
    else
      out.add("kind", one.kind);
    add_certificate(out, "peer", one.chain, 0);
    out.add_json("server", protocol::server_object(protocol::description_of(identity), time));
    out.add("reason", is_of_link ? one.reason : one.summary());
    const std::string subject = "$SYS.SERVER." + identity.server_id +
                                (is_of_link ? ".OCSP.PEER.LINK.INVALID" : ".OCSP.PEER.CONN.REJECT");
    client.publish(
        {.subject = subject, .reply = {}, .headers = {}, .body = std::move(out).finish()});
  }
}

}  // namespace wirebird::agent::ocsp
