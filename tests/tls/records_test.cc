// Our record layer of TLS 1.3: with OpenSSL as its peer, and with a peer that breaks each rule.
#include "dataplane/base/random.hh"
#include "dataplane/tls/tls_connection.hh"
#include "tests/tls/record_pair.hh"
#include "tests/tls/world.hh"

#include <array>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace wirebird::tls::lab {
namespace {

using namespace std::string_literals;

std::string counted(std::size_t size) {
  std::string text(size, '\0');
  std::iota(text.begin(), text.end(), 0U);
  return text;
}

void expect_conversation(world& here, client& peer) {
  line& one = here.connect(peer);
  std::string all;
  for (const std::size_t size : {1U, 15U, 16'383U, 16'384U, 16'385U, 100'000U}) {
    all += counted(size);
    one.receive(peer.say(counted(size)));
    one.above.say(counted(size), here.now);
    one.receive(peer.rekey());
    here.converse(one, peer);
  }
  EXPECT_TRUE(one.above.heard == all) << here.last_failure;
  EXPECT_TRUE(peer.text == all);
}

TEST(tls_records, worn_key_is_replaced_before_more_data) {
  record_pair writer;
  record_pair reader;
  for (std::uint64_t i = 1; i < traffic_key::records_max; ++i) {
    writer.layer.outgoing().count_record();
    reader.layer.incoming().count_record();
  }
  for (const std::string_view text : {"a", "b", "c"})
    ASSERT_TRUE(writer.layer.write(writer, std::array{as_bytes(text)}));
  EXPECT_EQ(writer.sent.size(), 4U) << "one key update";
  for (const auto& record : writer.sent) reader.receive(as_text(record));
  EXPECT_EQ(reader.text, "abc");
}

TEST(tls_records, agree_with_openssl_in_each_suite_also_after_a_resumption) {
  for (const char* suite :
       {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}) {
    SCOPED_TRACE(suite);
    world here(context_with({}));
    std::array<client, 2> peers;
    for (client& each : peers) {
      SSL_set_ciphersuites(each.handle(), suite);
      if (&each != peers.data()) each.resume(peers[0]);
      expect_conversation(here, each);
      EXPECT_EQ(here.lines.back().above.over->tls()->suite, suite);
    }
    EXPECT_EQ(here.around.counts.resumed.value(), 1U);
  }
}

// Small records take one call of the cipher, whose code differs with the size.
TEST(tls_records, agree_with_openssl_in_each_suite_and_size) {
  const std::string bytes = counted(record_text_bytes_max);
  for (const char* suite :
       {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}) {
    world here(context_with({}));
    client peer;
    SSL_set_ciphersuites(peer.handle(), suite);
    line& one = here.connect(peer);
    for (std::size_t size = 1; size <= bytes.size(); ++size) {
      const std::string_view text = std::string_view(bytes).substr(bytes.size() - size);
      one.receive(peer.say(text));
      one.above.say(text, here.now);
      here.converse(one, peer);
      ASSERT_TRUE(std::exchange(one.above.heard, {}) == text) << suite << ' ' << size;
      ASSERT_TRUE(std::exchange(peer.text, {}) == text) << suite << ' ' << size;
    }
  }
}

TEST(tls_records, hints_change_nothing_across_key_updates) {
  for (const bool speaks_1_3 : {true, false}) {
    world here(context_with({}));
    client peer(speaks_1_3);
    line& one = here.connect(peer);
    auto& secured = *static_cast<tls_connection*>(one.above.over);
    for (int i = 0; i < 3; ++i) {
      secured.prefetch_state();
      secured.expect_bytes({});
      secured.prefetch_output();
      one.receive(peer.say("x"));
      if (speaks_1_3) one.receive(peer.rekey());
      one.above.say("y", here.now);
      here.converse(one, peer);
    }
    EXPECT_EQ(one.above.heard + peer.text, "xxxyyy");
  }
}

TEST(tls_records, agree_with_openssl_after_a_second_hello_and_with_padding) {
  settings rules;
  rules.curves = {"CurveP256"};
  world here(context_with(rules));
  client peer;
  std::string curves = "X25519:P-256";
  SSL_ctrl(peer.handle(), SSL_CTRL_SET_GROUPS_LIST, 0, curves.data());
  SSL_set_block_padding(peer.handle(), 1000);
  expect_conversation(here, peer);
}

TEST(tls_records, are_short_for_a_peer_that_asks) {
  world here(context_with({}));
  client peer;
  SSL_set_tlsext_max_fragment_length(peer.handle(), TLSEXT_max_fragment_length_4096);
  expect_conversation(here, peer);
}

TEST(tls_records, take_output_in_any_number_of_runs) {
  for (const bool speaks_1_3 : {true, false}) {
    world here(context_with({}));
    client peer(speaks_1_3);
    line& one = here.connect(peer);
    buffer* const block = here.memory.take(3000);
    std::ranges::copy(counted(3000), block->bytes);
    const slice run(*block, block->bytes, 3000);
    std::string all;
    for (std::uint32_t runs = 1; runs <= 2 * record_runs_max; ++runs) {
      for (std::uint32_t i = 0; i < runs; ++i) {
        one.above.over->output().append(run.part(0, 250 * runs));
        all += counted(250 * runs);
      }
      one.above.over->flush(here.now);
      here.converse(one, peer);
    }
    EXPECT_TRUE(peer.text == all);
  }
}

TEST(tls_records, may_arrive_cut_anywhere_and_be_read_into_any_room) {
  const std::string text = counted(70);
  for (std::uint8_t suite = 1; suite <= 3; ++suite) {
    record_pair pair(true, suite);
    for (const std::size_t room : {1U, 69U, 70U, 71U, 72U}) {
      for (std::size_t cut = 0; cut < 2 * 93; ++cut) {
        std::string both = pair.seal(text + "\x17");
        both += pair.seal(text + "\x17\0\0"s);
        pair.run_bytes = cut % 3 == 0 ? both.size() : 1 + cut % 23;
        pair.text.clear();
        ASSERT_EQ(pair.receive(both.substr(0, cut), room), outcome::needs_input);
        ASSERT_EQ(pair.layer.is_within_record(), cut != 0 && cut != 92);
        ASSERT_EQ(pair.receive(both.substr(cut), room), outcome::needs_input);
        ASSERT_EQ(pair.text, text + text) << room << ' ' << cut;
      }
    }
  }
}

TEST(tls_records, give_no_text_if_one_bit_is_changed) {
  for (std::uint8_t suite = 1; suite <= 3; ++suite) {
    for (std::size_t bit = 0; bit < 8 * 26; ++bit) {
      record_pair pair(true, suite);
      std::string record = pair.seal("text\x17");
      record[bit / 8] = static_cast<char>(record[bit / 8] ^ 1 << bit % 8);
      ASSERT_EQ(pair.receive(record + std::string(20'000, 'x')), outcome::failed) << bit;
      ASSERT_EQ(pair.text, "");
    }
  }
}

TEST(tls_records, cannot_be_repeated_and_none_counts_after_a_fault) {
  record_pair pair;
  const std::string first = pair.seal("1\x17");
  EXPECT_EQ(pair.receive(first + first), outcome::failed);
  static_cast<void>(pair.seal("2\x17"));
  EXPECT_EQ(pair.receive(pair.seal("3\x17")), outcome::failed);
  EXPECT_EQ(pair.text, "1");
  EXPECT_FALSE(pair.layer.write(pair, std::array{as_bytes("x")}));
}

TEST(tls_records, that_break_a_rule_get_its_alert) {
  const struct {
    std::vector<std::string> records;
    const char* alert;
  } cases[] = {
      {{""}, "bad record mac"},
      {{"\0\0\0"s}, "unexpected_message"},
      {{"\1\x14"}, "unexpected_message"},  // ChangeCipherSpec
      {{"\x15"}, "unexpected_message"},
      {{"\x16"}, "unexpected_message"},
      {{"\1\x15"}, "decode error"},
      {{"\1\0\0\0\x16"s}, "unexpected_message"},  // ClientHello
      {{"\4\0\0\0\x16"s}, "unexpected_message"},  // a ticket for the server
      {{"\x18\0\0\2\0\0\x16"s}, "decode error"},
      {{"\x18\0\0\1\2\x16"s}, "illegal parameter"},
      {{"\x18\0\0\1\0\x18\x16"s}, "unexpected_message"},
      {{"\x18\0\x16"s, "x\x17"}, "unexpected_message"},
      {{counted(16'385) + "\x17"}, "record overflow"},
      {{"x\x17" + std::string(17'000, '\0')}, "record overflow"},
  };
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    record_pair pair;
    std::string bytes;
    for (const std::string& inner : each.records) bytes += pair.seal(inner);
    EXPECT_EQ(pair.receive(bytes), outcome::failed);
    // OpenSSL's names have blanks or underscores, by version.
    const auto plain = [](std::string text) {
      std::ranges::replace(text, '_', ' ');
      return text;
    };
    EXPECT_EQ(plain(pair.layer.error()), plain("local error: tls: "s + each.alert));
    EXPECT_EQ(pair.sent.size(), 1U);
    EXPECT_EQ(pair.text, "");
  }
}

TEST(tls_records, carry_handshake_messages_in_any_pieces) {
  record_pair pair(false);
  std::string bytes = pair.seal("\4\0\0\1t\4\0\0\0\x16"s);
  for (const char each : "\4\0\0\2tt\x18\0\0\1\1"s) bytes += pair.seal(each + "\x16"s);
  ASSERT_TRUE(pair.peers_key.update());
  bytes += pair.seal("\1\x5a\x15");  // user_canceled
  bytes += pair.seal("x\x17");
  bytes += pair.seal("\1\0\x15"s);
  EXPECT_EQ(pair.receive(bytes), outcome::closed);
  EXPECT_EQ(pair.text, "x");
  EXPECT_TRUE(pair.sent.empty());
  EXPECT_TRUE(pair.layer.write(pair, std::array{as_bytes("x")}));
  EXPECT_EQ(pair.sent.size(), 2U) << "the key update that the peer has asked for";
}

TEST(tls_records, without_text_are_a_flood_only_in_a_row) {
  record_pair pair;
  for (unsigned i = 0; i < 4 * control_records_max; ++i)
    ASSERT_EQ(pair.receive(pair.seal(i % 2 == 0 ? "\x17" : "x\x17")), outcome::needs_input);
  std::string bytes;
  for (unsigned i = 0; i <= control_records_max; ++i) bytes += pair.seal("\x17");
  EXPECT_EQ(pair.receive(bytes), outcome::flood);
}

// The library has other code for each kind of processor, and for many lengths.
TEST(tls_ciphers, of_both_libraries_agree_on_this_processor) {
  const std::string key = counted(16);
  if (!ipsec_mb_aead(as_bytes(key), true)) GTEST_SKIP() << "only OpenSSL's is there";
  random dice(1);
  const auto in_runs = [&dice](aead& cipher, mutable_bytes rest) {
    cipher.begin(std::array<std::uint8_t, aead::nonce_bytes>{7}, as_bytes("head"));
    for (std::size_t size = 0; !rest.empty(); rest = rest.subspan(size)) {
      size = 1 + dice.below(rest.size());
      cipher.transform(rest.first(size), rest.data());
    }
  };
  for (std::size_t size = 0; size < 17'000; size += 1 + size / 1000) {
    const bool fast_encrypts = dice.chance(1, 2);
    const auto fast = ipsec_mb_aead(as_bytes(key), fast_encrypts);
    const auto usual = openssl_aead(*EVP_aes_128_gcm(), as_bytes(key), !fast_encrypts);
    aead& sender = fast_encrypts ? *fast : *usual;
    aead& receiver = fast_encrypts ? *usual : *fast;
    std::vector<std::uint8_t> bytes(size, 'x');
    std::array<std::uint8_t, aead::tag_bytes> tag{};
    in_runs(sender, bytes);
    sender.seal(tag);
    in_runs(receiver, bytes);
    ASSERT_TRUE(receiver.verify(tag) && as_text(bytes) == std::string(size, 'x')) << size;
  }
}

}  // namespace
}  // namespace wirebird::tls::lab
