#include "dataplane/net/dhcp/lease_keeper.hh"
#include "tests/net/link_test.hh"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::testing {
namespace {

using net::dhcp_state;
using net::dhcp_type;
using std::chrono::seconds;

/// A server's message, written without the code under test.
struct server_message {
  explicit server_message(dhcp_type type) { options[53] = {static_cast<std::uint8_t>(type)}; }

  [[nodiscard]] server_message with(std::uint8_t code, const packet_bytes& value) const {
    server_message changed = *this;
    if (value.empty())
      changed.options.erase(code);
    else
      changed.options[code] = value;
    return changed;
  }

  [[nodiscard]] packet_bytes bytes(std::uint32_t transaction) const {
    packet_bytes all = hex("02010600") + be32(transaction) + packet_bytes(8) + be32(v4(address)) +
                       packet_bytes(8) + of(client);
    all.resize(108);
    all = all + file;
    all.resize(236);
    all = all + hex("63825363");
    for (const auto& [code, value] : options)
      all = all + packet_bytes{code, static_cast<std::uint8_t>(value.size())} + value;
    return all + tail;
  }

  std::string_view address = "10.0.0.10";
  mac_address client = our_mac;
  std::map<std::uint8_t, packet_bytes> options{
      {1, hex("ffffff00")}, {3, hex("0a000001")}, {51, be32(3600)}, {54, hex("0a000001")}};
  packet_bytes file;
  packet_bytes tail = hex("ff");
};

/// A client that talks to the test, and later to the link of `link_test`.
class dhcp : public link_test {
 protected:
  /// Moves the clock to the client's next message.
  net::dhcp_request next_request() {
    for (;;) {
      now_ = std::max(now_, client_.deadline());
      if (const auto request = client_.poll(now_)) return last_ = *request;
      if (client_.deadline() == never) return {};
    }
  }
  bool accepts(const server_message& message, std::uint32_t transaction_offset = 0) {
    const auto reply = net::parse_dhcp_reply(message.bytes(last_.transaction + transaction_offset));
    return reply && client_.on_reply(*reply, now_);
  }
  void obtain(const server_message& ack = server_message(dhcp_type::ack)) {
    client_ = net::dhcp_client(our_mac, {1, 2}, now_);
    ASSERT_EQ(next_request().type, dhcp_type::discover);
    ASSERT_TRUE(accepts(ack.with(53, {2})));
    ASSERT_EQ(next_request().type, dhcp_type::request);
    ASSERT_TRUE(accepts(ack));
  }
  net::lease_terms terms_of(const server_message& ack) {
    obtain(ack);
    return client_.lease().terms;
  }
  static packet_bytes frame_of(const server_message& message, const packet_bytes& request,
                               unsigned checksum = 0) {
    const packet_bytes payload = message.bytes(load_be32(request.data() + 46));
    const packet_bytes udp =
        be16(67) + be16(68) + be16(static_cast<unsigned>(8 + payload.size())) + be16(checksum);
    return ethernet(broadcast_mac, gateway_mac, type_ipv4,
                    ipv4({.source = "10.0.0.1", .destination = "255.255.255.255", .protocol = 17},
                         udp + payload));
  }

  const server_message offer_{dhcp_type::offer};
  const server_message ack_{dhcp_type::ack};
  const server_message nak_{dhcp_type::nak};
  net::dhcp_client client_{our_mac, {1, 2}, now_};
  net::dhcp_request last_;
  net::lease_status status_;
};

TEST_F(dhcp, requests_the_first_offer_from_its_server) {
  const net::dhcp_request discover = next_request();
  ASSERT_TRUE(accepts(offer_));
  const net::dhcp_request request = next_request();
  EXPECT_EQ(request.transaction, discover.transaction);
  EXPECT_EQ(request.requested, v4("10.0.0.10"));
  EXPECT_EQ(request.server, v4("10.0.0.1"));
  EXPECT_EQ(request.address, 0U);
  EXPECT_FALSE(accepts(ack_.with(54, hex("0a000002"))));
  EXPECT_TRUE(accepts(ack_.with(26, be16(1400))));
  EXPECT_EQ(client_.lease().terms, (net::lease_terms{v4("10.0.0.10"), 24, v4("10.0.0.1"), 1400}));
}

TEST_F(dhcp, discovery_backs_off_and_never_gives_up) {
  next_request();
  for (const int timeout : {1, 2, 4, 8, 16, 16, 16, 16}) {
    const instant before = now_;
    EXPECT_EQ(next_request().type, dhcp_type::discover);
    EXPECT_GE(now_ - before, seconds(timeout));
    EXPECT_LE(now_ - before, std::chrono::milliseconds(1250) * timeout);
  }
}

TEST_F(dhcp, an_offer_that_is_not_confirmed_is_abandoned) {
  next_request();
  ASSERT_TRUE(accepts(offer_));
  for (int attempt = 0; attempt < 5; ++attempt) EXPECT_EQ(next_request().type, dhcp_type::request);
  EXPECT_EQ(next_request().type, dhcp_type::discover);
}

TEST_F(dhcp, a_server_that_refuses_its_own_offers_causes_no_flood) {
  const instant start = now_;
  for (int round = 0; round <= 10; ++round) {
    ASSERT_EQ(next_request().type, dhcp_type::discover);
    ASSERT_TRUE(accepts(offer_));
    next_request();
    ASSERT_TRUE(accepts(nak_));
  }
  EXPECT_GE(now_ - start, seconds(10));
}

TEST_F(dhcp, ignores_offers_that_are_malformed_foreign_or_unusable) {
  next_request();
  std::vector<server_message> all{offer_.with(54, {}),
                                  offer_.with(54, hex("0a00")),
                                  offer_.with(54, hex("ffffffff")),
                                  offer_.with(54, hex("0a00000a")),
                                  offer_.with(51, {}),
                                  offer_.with(51, be32(3)),
                                  offer_.with(1, hex("ff00ff00")),
                                  offer_.with(53, {}),
                                  ack_,
                                  nak_};
  for (const char* address : {"0.0.0.0", "127.0.0.1", "224.0.0.1", "10.0.0.255", "10.0.0.0"})
    all.emplace_back(offer_).address = address;
  all.emplace_back(offer_).client = peer_mac;
  all.emplace_back(offer_).tail = hex("0c05aa");
  all.emplace_back(offer_).tail = hex("0c");
  for (std::size_t index = 0; index < all.size(); ++index)
    EXPECT_FALSE(accepts(all[index])) << index;
  EXPECT_FALSE(accepts(offer_, 1));
  EXPECT_TRUE(accepts(offer_));
}

TEST_F(dhcp, reads_gateway_mtu_and_prefix_as_servers_write_them) {
  EXPECT_EQ(terms_of(ack_.with(3, hex("0a0000020a000003"))).gateway, v4("10.0.0.2"));
  EXPECT_EQ(terms_of(ack_.with(3, hex("0a00000a"))).gateway, 0U);
  EXPECT_EQ(terms_of(ack_.with(3, hex("e0000001"))).gateway, 0U);
  EXPECT_EQ(terms_of(ack_.with(26, be16(68))).mtu, 0U);
  EXPECT_EQ(terms_of(ack_.with(1, {})).prefix_length, 8);
  // A /32 with a route to the gateway and a default route through it.
  const auto routed = ack_.with(1, hex("ffffffff")).with(121, hex("200a00000700000000000a000007"));
  EXPECT_EQ(
      terms_of(routed),
      (net::lease_terms{v4("10.0.0.10"), 32, v4("10.0.0.7"), 0, {{{{v4("10.0.0.7"), 32, 0}}}, 1}}));
  // An option whose second half is in the field for a file name.
  server_message split = ack_.with(52, {1}).with(3, hex("0a00"));
  split.file = hex("0003020009ff");
  EXPECT_EQ(terms_of(split).gateway, v4("10.0.0.9"));
}

TEST_F(dhcp, reads_classless_routes_and_notes_those_that_it_cannot_use) {
  // Host bits, a route through the client itself, and one with three significant bytes.
  const packet_bytes good =
      hex("090aff0a000002"
          "080b0a00000a"
          "18c000020a000003");
  net::dhcp_routes wanted{{{{v4("10.128.0.0"), 9, v4("10.0.0.2")},
                            {v4("11.0.0.0"), 8, 0},
                            {v4("192.0.2.0"), 24, v4("10.0.0.3")}}},
                          3};
  EXPECT_EQ(terms_of(ack_.with(121, good)).routes, wanted);
  wanted.is_incomplete = true;
  for (const char* const bad : {"080ce0000001", "210a000000000a000002", "18c000020a00"})
    EXPECT_EQ(terms_of(ack_.with(121, good + hex(bad))).routes, wanted) << bad;

  packet_bytes many;
  for (std::uint8_t network = 0; network < 40; ++network)
    many = many + packet_bytes{8, network} + hex("0a000002");
  server_message in_two_parts = ack_.with(121, many);
  in_two_parts.tail = packet_bytes{121, 240} + many + hex("ff");
  const net::dhcp_routes kept = terms_of(in_two_parts).routes;
  EXPECT_EQ(kept.count, kept.entries.size());
  EXPECT_TRUE(kept.is_incomplete);
}

TEST_F(dhcp, renews_then_rebinds_then_expires) {
  obtain();
  const instant start = now_;
  std::vector<std::int64_t> renewals;
  std::vector<std::int64_t> rebindings;
  while (next_request().type == dhcp_type::request) {
    EXPECT_EQ(last_.address, v4("10.0.0.10"));
    EXPECT_EQ(last_.requested | last_.server, 0U);
    (last_.destination == v4("10.0.0.1") ? renewals : rebindings)
        .push_back((now_ - start) / seconds(1));
  }
  EXPECT_EQ(renewals, (std::vector<std::int64_t>{1800, 2475, 2812, 2981, 3065, 3125}));
  EXPECT_EQ(rebindings, (std::vector<std::int64_t>{3150, 3375, 3487, 3547}));
  EXPECT_EQ(now_ - start, seconds(3600));
  EXPECT_EQ(client_.state(), dhcp_state::expired);
}

TEST_F(dhcp, another_server_can_take_over_only_while_rebinding) {
  obtain(ack_.with(58, be32(10)).with(59, be32(20)));
  const server_message other = ack_.with(54, hex("0a000002"));
  next_request();
  EXPECT_FALSE(accepts(other));
  EXPECT_FALSE(accepts(other.with(53, {6})));
  EXPECT_EQ(next_request().destination, net::limited_broadcast);
  EXPECT_TRUE(accepts(other));
  EXPECT_EQ(next_request().destination, v4("10.0.0.2"));
}

TEST_F(dhcp, only_a_nak_to_the_present_request_ends_the_lease) {
  obtain();
  EXPECT_FALSE(accepts(nak_));
  next_request();
  server_message moved = ack_;
  moved.address = "10.0.0.11";
  EXPECT_FALSE(accepts(moved));
  EXPECT_FALSE(accepts(nak_, 1));
  EXPECT_TRUE(accepts(nak_));
  EXPECT_EQ(client_.state(), dhcp_state::refused);
  EXPECT_EQ(client_.deadline(), never);
}

TEST_F(dhcp, an_infinite_lease_with_absurd_timers_does_not_overflow) {
  obtain(ack_.with(51, be32(UINT32_MAX)).with(58, be32(UINT32_MAX)).with(59, be32(UINT32_MAX)));
  EXPECT_GT(client_.deadline() - now_, std::chrono::years(60));
  EXPECT_LT(client_.lease().rebinds_at, client_.lease().ends_at);
}

TEST_F(dhcp, the_lease_stays_in_use_if_no_server_answers_after_the_link_returns) {
  obtain();
  const instant start = now_;
  client_.on_link_up(now_);
  for (int attempt = 0; attempt < 5; ++attempt) {
    EXPECT_EQ(next_request().requested, v4("10.0.0.10"));
    EXPECT_EQ(last_.address | last_.server, 0U);
  }
  EXPECT_EQ(next_request().destination, v4("10.0.0.1"));
  EXPECT_EQ(now_ - start, seconds(1800));
}

TEST_F(dhcp, a_link_that_returns_on_another_network_loses_the_lease) {
  obtain();
  link_->keep_lease(client_, status_, queue_, timers_);
  advance(seconds(100));
  link_->announce(now_);
  const frames_seen frames = sent();
  ASSERT_EQ(frames.size(), 2U) << "the request and an ARP announcement";
  EXPECT_EQ(dropped(frame_of(nak_.with(54, hex("c0a80001")), frames[0])), "dhcp_accepted");
  EXPECT_EQ(status_.state, dhcp_state::refused);
}

TEST_F(dhcp, a_link_renews_by_unicast_and_reports_other_terms) {
  obtain();
  link_->keep_lease(client_, status_, queue_, timers_);
  EXPECT_TRUE(advance(seconds(1799)).empty());
  EXPECT_EQ(advance(seconds(2)), frames_seen{asks_for("10.0.0.1")});
  const frames_seen frames = answer("10.0.0.1", gateway_mac);
  ASSERT_EQ(frames.size(), 1U);
  const packet_bytes udp(frames[0].begin() + 34, frames[0].end());
  EXPECT_EQ(naive_checksum(hex("0a00000a0a00000100110134") + udp), 0);
  EXPECT_EQ(status_.state, dhcp_state::renewing);

  EXPECT_EQ(dropped(frame_of(nak_, frames[0], 0x1234)), "dhcp_ignored");
  EXPECT_EQ(dropped(frame_of(ack_.with(3, hex("0a000002")), frames[0])), "dhcp_accepted");
  EXPECT_EQ(status_.state, dhcp_state::bound);
  EXPECT_TRUE(status_.has_changed_lease);
}

}  // namespace
}  // namespace wirebird::testing
