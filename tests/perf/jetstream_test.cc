// The parts of the JetStream modes that need no server.
#include "client/jetstream/replies.hh"
#include "perf/load/jetstream/message_ledger.hh"
#include "perf/load/jetstream/stream_size.hh"

#include <string>

#include <gtest/gtest.h>

namespace wirebird::load {
namespace {

/// Three messages of one client, which the stream has stored as 11, 12 and 13.
struct stored_messages : testing::Test {
  stored_messages() {
    for (std::uint64_t id = 0; id < 3; ++id) ledger.acknowledge(ledger.claim(0).value(), 11 + id);
  }
  [[nodiscard]] std::string payload_of(std::uint64_t id) const {
    std::string payload;
    ledger.append_payload(id, payload);
    return payload;
  }

  message_ledger ledger{0x1234'5678'9abc, 40, 3};
  fault_counts faults;
};

TEST_F(stored_messages, a_full_ledger_refuses_messages_and_goes_on_after_clear) {
  EXPECT_FALSE(ledger.claim(0));
  EXPECT_EQ(ledger.size(), 3U);
  ledger.clear();
  EXPECT_EQ(ledger.claim(0), 3U);
  EXPECT_EQ(ledger.id_of(payload_of(1)), 1U);
  EXPECT_FALSE(ledger.id_of(payload_of(4)));
}

TEST_F(stored_messages, every_changed_bit_is_noticed) {
  const std::string payload = payload_of(1);
  for (std::size_t bit = 0; bit < 8 * payload.size(); ++bit) {
    std::string changed = payload;
    changed[bit / 8] = static_cast<char>(changed[bit / 8] ^ (1 << (bit % 8)));
    EXPECT_FALSE(ledger.id_of(changed)) << bit;
  }
  EXPECT_FALSE(ledger.id_of(payload + "a"));
  EXPECT_FALSE(ledger.id_of(payload.substr(0, 8) + payload_of(2).substr(8)));
}

TEST_F(stored_messages, a_message_that_comes_twice_does_not_hide_a_missing_one) {
  delivery_check check(ledger, faults);
  check.on_message(11, payload_of(0));
  check.on_message(12, payload_of(1));
  EXPECT_FALSE(faults.any());
  check.on_message(13, payload_of(1));
  check.finish();
  EXPECT_EQ(faults.duplicated, 1U);
  EXPECT_EQ(faults.lost, 1U);
}

TEST_F(stored_messages, a_message_must_be_where_its_acknowledgement_says) {
  delivery_check(ledger, faults).on_message(11, payload_of(1));
  EXPECT_EQ(faults.reordered, 1U);
}

TEST_F(stored_messages, only_the_messages_of_one_client_have_an_order) {
  ledger.clear();
  ledger.acknowledge(ledger.claim(0).value(), 22);
  ledger.acknowledge(ledger.claim(1).value(), 21);
  EXPECT_EQ(ledger.count_reordered(), 0U);
  ledger.acknowledge(ledger.claim(0).value(), 20);
  EXPECT_EQ(ledger.count_reordered(), 1U);
}

TEST(jetstream_reply, both_forms_have_the_sequence_number_of_the_stream) {
  EXPECT_EQ(client::read_delivery("$JS.ACK.S.C.1.77.5.1700000000.0").value().sequence, 77U);
  EXPECT_EQ(client::read_delivery("$JS.ACK.hub.HASH.S.C.1.77.5.1700000000.0").value().sequence,
            77U);
  for (const char* const wrong :
       {"", "$JS.ACK.S.C.1.77", "$JS.ACK.S.C.1.x.5.17.0", "$JS.ACK........"})
    EXPECT_FALSE(client::read_delivery(wrong)) << wrong;
}

TEST(jetstream_size, a_load_that_needs_more_than_the_default_needs_the_option) {
  const stream_needs needs{1024 * 1024, 257};
  jetstream_options wanted;
  EXPECT_THROW(static_cast<void>(wanted_stream_bytes(wanted, needs)), start_error);
  wanted.max_bytes = needs.bytes_min();
  EXPECT_EQ(wanted_stream_bytes(wanted, needs), needs.bytes_min());
}

TEST(jetstream_size, a_run_takes_half_of_what_the_account_has_free) {
  const auto allowed = [](std::uint32_t replicas, std::string_view info) {
    jetstream_options wanted;
    wanted.replicas = replicas;
    return allowed_stream_bytes(wanted, api_response(info));
  };
  EXPECT_FALSE(allowed(1, R"({"limits": {"max_storage": -1, "storage_max_stream_bytes": -1}})"));
  EXPECT_EQ(allowed(1, R"({"storage": 400, "limits": {"max_storage": 1000}})"), 300U);
  EXPECT_EQ(
      allowed(3, R"({"storage": 1, "reserved_storage": 400, "limits": {"max_storage": 1000}})"),
      100U);
  EXPECT_EQ(allowed(1, R"({"storage": 2000, "limits": {"max_storage": 1000}})"), 0U);
  EXPECT_EQ(allowed(1, R"({"limits": {"max_storage": -1, "storage_max_stream_bytes": 70}})"), 70U);
  EXPECT_EQ(allowed(3, R"({"limits": {"max_storage": 0},
                           "tiers": {"R3": {"storage": 1200, "limits": {"max_storage": 1000}}}})"),
            100U);
}

TEST(jetstream_size, the_check_of_a_server_reserves_twice_the_stream_and_the_unreserved_use) {
  const auto reservation = [](std::string_view info) {
    return room_check_for({}, api_response(info)).reservation_for(100);
  };
  EXPECT_EQ(reservation(R"({"storage": 50, "memory": 7, "limits": {"max_storage": -1}})"), 250U);
  EXPECT_EQ(reservation(R"({"storage": 50, "reserved_storage": 30})"), 220U);
  EXPECT_EQ(reservation(R"({"storage": 50, "reserved_storage": 80})"), 200U);
  EXPECT_EQ(reservation(R"({"storage": 50, "limits": {"max_storage": 250}})"), 200U);
  EXPECT_EQ(reservation(R"({"limits": {"storage_max_stream_bytes": 120}})"), 120U);
}

}  // namespace
}  // namespace wirebird::load
