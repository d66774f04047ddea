#include "dataplane/engine/commit/storage_claim.hh"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

namespace wirebird::engine {
namespace {

using protocol::commit_scope;

/// returns: the scope's letter, the name and the sequence number.
std::string shown(const std::optional<storage_claim>& claim) {
  if (!claim) return "none";
  return static_cast<char>(claim->scope) + (" " + std::string(claim->name) + " ") +
         std::to_string(claim->sequence);
}

std::string raft_bytes(std::uint64_t number, std::size_t size = 8) {
  std::string bytes;
  for (; bytes.size() < size; number >>= 8U) bytes += static_cast<char>(number);
  return bytes;
}

TEST(storage_claim, both_forms_of_a_delivery_name_their_stream) {
  EXPECT_EQ(shown(claim_of_delivery("$JS.ACK.S.c.1.42.7.1700.0")), "s S 42");
  EXPECT_EQ(shown(claim_of_delivery("$JS.ACK.S.c.1.42.7.1700.0@a.b.c.d.e")), "s S 42");
  EXPECT_EQ(shown(claim_of_delivery("$JS.ACK._.HASH.S.c.1.42.7.1700.0@a.b")), "s S 42");
  EXPECT_EQ(shown(claim_of_delivery("$JS.ACK.hub.HASH.a@b.c@d.1.42.7.1700.0")), "s a@b 42");
  EXPECT_EQ(shown(claim_of_delivery("$JS.ACK.a@b.c@d.1.42.7.1700.0@x")), "s a@b 42");
  EXPECT_EQ(shown(claim_of_delivery("$JS.FC.S.c.1")), "none");
  EXPECT_EQ(shown(claim_of_delivery("$JS.ACK.")), "s  0");
}

TEST(storage_claim, a_publishers_own_headers_do_not_hide_the_stream) {
  EXPECT_EQ(shown(claim_of_headers("NATS/1.0\r\nNats-Stream: other\r\nNats-Sequence: 1\r\n"
                                   "Nats-Stream: S\r\nNats-Subject: a\r\nNats-Sequence: 9\r\n"
                                   "Nats-Last-Sequence: 8\r\n\r\n")),
            "s S 9");
  EXPECT_EQ(shown(claim_of_headers("NATS/1.0\r\nNats-Stream-Source: S 1\r\n\r\n")), "none");
}

TEST(storage_claim, an_acknowledgement_without_a_plain_name_waits_for_its_account) {
  EXPECT_EQ(shown(claim_of_payload(R"({"stream":"S","domain":"hub","seq":5})")), "s S 5");
  EXPECT_EQ(shown(claim_of_payload(R"({"stream":"S", "seq":5,"duplicate": true})")), "s S 5");
  EXPECT_EQ(shown(claim_of_payload(R"({"error":{"code":400},"stream":"S","seq":0})")), "s S 0");
  EXPECT_EQ(shown(claim_of_payload(R"({"stream":"a\"b","seq":5})")), "a  0");
  EXPECT_EQ(shown(claim_of_payload(R"({"type":"ack","seq":10,"msgs":10})")), "a  0");
  EXPECT_EQ(shown(claim_of_payload(R"({"type":"io.nats.jetstream.advisory.v1.nak"})")), "none");
}

TEST(storage_claim, calls_name_their_stream) {
  for (const std::string_view call : {"STREAM.CREATE.S", "STREAM.PURGE.S", "STREAM.MSG.DELETE.S"})
    EXPECT_EQ(shown(claim_of_call(call)), "s S 0");
  for (const std::string_view call : {"CONSUMER.CREATE.S.c.a.>", "CONSUMER.DURABLE.CREATE.S.c"})
    EXPECT_EQ(shown(claim_of_call(call)), "c S 0");
  for (const std::string_view call : {"INFO", "STREAM.LIST", "STREAM.LEADER.STEPDOWN.S"})
    EXPECT_EQ(shown(claim_of_call(call)), "none");
  EXPECT_EQ(shown(claim_of_call("ACCOUNT.PURGE.A")), "a A 0");
  EXPECT_EQ(sequence_of_get(R"({"message":{"subject":"a\"seq\":1","seq":7}})"), 7U);
}

TEST(storage_claim, only_groups_of_file_streams_wait) {
  EXPECT_EQ(protocol::raft_group_of("$NRG.AE.S-R3F-abc"), "S-R3F-abc");
  for (const std::string_view subject :
       {"$NRG.AE.S-R3M-abc", "$NRG.AE.C-R3F-abc", "$NRG.V._meta_", "$NRG.P.S-R3F-abc", "$NRG.V.S"})
    EXPECT_EQ(protocol::raft_group_of(subject), "");
}

TEST(storage_claim, raft_messages_show_the_index_that_they_confirm) {
  const std::string front = "leaderid" + raft_bytes(3) + raft_bytes(290) + raft_bytes(3);
  const auto entries = [&front](std::uint64_t count) {
    return claim_of_raft_request("$NRG.AE.S-R3F-a", front + raft_bytes(300) + raft_bytes(count, 2));
  };
  EXPECT_EQ(shown(entries(0)), "l S-R3F-a 300");
  EXPECT_EQ(shown(entries(5)), "l S-R3F-a 301");
  EXPECT_EQ(entries(0).term, 3U);
  const std::string response = raft_bytes(3) + raft_bytes(301) + "memberid";
  EXPECT_EQ(shown(claim_of_raft_response("g", response + '\1')), "l g 301");
  EXPECT_EQ(shown(claim_of_raft_response("g", response + '\0')), "l g 0");
  EXPECT_EQ(claim_of_raft_request("$NRG.V.S-R3F-a", front).scope, commit_scope::log);
}

}  // namespace
}  // namespace wirebird::engine
