// The header that tells a JetStream server of the cluster which account a request comes from.
#include "tests/broker/route/route_peers.hh"

#include <string>

#include <gmock/gmock.h>

namespace wirebird::broker {
namespace {

TEST_F(route, client_cannot_forge_the_identity_in_a_request_to_jetstream) {
  client peer = join();
  peer.send("RS+ $SYS $JS.API.>\r\n");
  client asker = around.connect_quiet();
  asker.send("PUB $JS.API.INFO inbox 0\r\n\r\n");
  const std::string honest = peer.take();
  const std::size_t begin = honest.find("Nats-Request-Info: ");
  const std::string identity = honest.substr(begin, honest.find('\r', begin) - begin);
  ASSERT_THAT(identity, testing::HasSubstr(R"("acc":"$G")"));
  const std::string expected = "NATS/1.0\r\nKept: yes\r\n" + identity + "\r\n\r\n";
  const std::string size = std::to_string(expected.size());
  const std::string tail = " " + size + " " + size + "\r\n" + expected + "\r\n";
  for (const std::string headers : {
           "NATS/1.0\r\nNats-Request-Info: {\"acc\":\"B\"}\r\nKept: yes\r\n\r\n",
           "NATS/1.0\r\nNats-Request-Info: 1\r\nKept: yes\r\nnats-REQUEST-info: 2\r\n\r\n",
           "NATS/1.0\r\nKept: yes\r\nOther: Nats-Request-Info: {\"acc\":\"B\"}\r\n\r\n",
           "NATS/1.0 Nats-Request-Info: {\"acc\":\"B\"}\r\nKept: yes\r\n\r\n",
           "NATS/1.0\r\n\r\nKept: yes\r\n\r\n",  // an early empty line must not hide our header
           "NATS/1.0\r\nKept: yes",              // nor may ours become part of an unfinished line
       }) {
    const std::string bytes = std::to_string(headers.size());
    std::string request = "HPUB $JS.API.INFO inbox ";
    asker.send(request.append(bytes).append(" ").append(bytes).append("\r\n") + headers + "\r\n");
    EXPECT_THAT(peer.take(), testing::EndsWith(tail)) << headers;
  }
}

}  // namespace
}  // namespace wirebird::broker
