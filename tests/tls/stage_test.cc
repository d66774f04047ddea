#include "dataplane/auth/distinguished_name.hh"
#include "dataplane/tls/admission.hh"
#include "tests/tls/world.hh"

#include <chrono>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <openssl/ssl.h>

namespace wirebird::tls::lab {
namespace {

using namespace std::chrono_literals;
using stream::end_reason;

class tls_listener : public testing::Test {
 protected:
  /// Time passes without a stall of the worker.
  void pass(duration time) {
    for (; time > 0ms; time -= 50ms) here.turn(50ms);
  }
  line& say_hello() {
    line& made = here.connect();
    made.receive(hello);
    return made;
  }

  world here{context_with({})};
  const counters& counts = here.around.counts;
  client peer;
  const std::string hello = client().hear("");
};

TEST_F(tls_listener, only_the_greeting_is_clear) {
  line& one = here.connect();
  one.above.say("later", here.now);
  EXPECT_EQ(one.take(here.now), greeting);
  here.converse(one, peer);
  EXPECT_EQ(peer.text, "later");
}

TEST_F(tls_listener, a_crowd_waits_for_the_helpers_however_long_they_take) {
  for (std::size_t i = 0; i < queued_steps_max + 10; ++i) say_hello();
  pass(5 * default_timeout);
  for (line& each : here.lines)
    ASSERT_EQ(each.take(here.now), greeting) << "the worker shook hands";
  EXPECT_EQ(counts.delayed.value(), 10U);
  here.lines.back().has_fin = true;
  here.lines.front().end = end_reason::peer_reset;  // while a helper has it
  here.turn();
  EXPECT_EQ(here.help(), queued_steps_max);
  pass(1s);
  EXPECT_EQ(here.help(), 9U);
  EXPECT_EQ(counts.handshake_timeouts.value(), 0U);
  EXPECT_EQ(counts.abandoned.value(), 2U);
}

TEST_F(tls_listener, half_handshakes_are_bounded_and_make_room_by_their_timeout) {
  const std::vector<char> used(1024 * 1024);
  here.around.heap_bytes_max = 0;
  for (std::size_t i = 0; i <= begun_handshakes_in_shortage_max; ++i) say_hello();
  here.turn();
  EXPECT_EQ(here.help(), begun_handshakes_in_shortage_max);
  pass(1s);
  EXPECT_EQ(here.help(), 0U);
  pass(2s);
  EXPECT_EQ(counts.handshake_timeouts.value(), begun_handshakes_in_shortage_max);
  EXPECT_EQ(here.lines.front().above.end, end_reason::tls_failed);
  EXPECT_EQ(here.help(), 1U);
}

TEST_F(tls_listener, full_heap_keeps_parts_of_records_only_for_known_peers) {
  const std::vector<char> used(1024 * 1024);
  line& known = here.connect(peer);
  known.receive(peer.say(std::string(stranger_bytes_max, 'x')));
  here.converse(known, peer);
  std::array<client, 2> strangers{client(true), client(false)};
  for (client& each : strangers) here.connect(each);
  here.around.heap_bytes_max = 0;
  known.receive(peer.say("more").substr(0, 6));
  auto next = here.lines.begin();
  for (client& each : strangers) (++next)->receive(each.say("CONNECT").substr(0, 6));
  here.turn();
  EXPECT_FALSE(known.above.end);
  EXPECT_EQ(counts.records_no_memory.value(), strangers.size());
}

TEST_F(tls_listener, the_timeout_is_for_all_steps_together) {
  line& one = here.connect();
  pass(1500ms);
  one.receive(hello);
  here.turn();
  here.help();
  pass(400ms);
  EXPECT_FALSE(one.end);
  pass(400ms);
  EXPECT_TRUE(one.end);
}

TEST_F(tls_listener, a_stall_of_the_worker_fails_no_punctual_client) {
  line& one = here.connect();
  ASSERT_EQ(one.take(here.now), greeting);
  one.receive(peer.hear(""));
  here.turn(3 * default_timeout);
  here.help();
  pass(300ms);
  here.converse(one, peer);
  EXPECT_EQ(counts.handshakes.value(), 1U);
}

TEST_F(tls_listener, a_hello_in_crumbs_cannot_keep_the_helpers_busy) {
  line& one = here.connect();
  std::size_t steps = 0;
  for (const char each : hello.substr(record_header_bytes)) {
    one.receive(std::string("\x16\x03\x01\x00\x01", record_header_bytes) + each);
    for (int i = 0; i < 5; ++i) here.turn();
    steps += here.help();
  }
  EXPECT_EQ(steps, handshake_steps_max);
  EXPECT_EQ(here.last_failure, "TLS handshake error: the handshake has too many pieces");
}

TEST_F(tls_listener, a_flush_makes_full_records_and_output_counts_until_it_is_acknowledged) {
  line& one = here.connect(peer);
  stream::send_queue& output = one.above.over->output();
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(output.append_copy(as_bytes(std::string(40, 'x'))));
  one.above.over->flush(here.now);
  EXPECT_EQ(counts.records_out.value(), 3U);
  EXPECT_EQ(output.size(), 40'000U);
  here.converse(one, peer);
  EXPECT_EQ(peer.text, std::string(40'000, 'x'));
  EXPECT_EQ(here.memory.blocks_in_use(), 0U);
}

TEST_F(tls_listener, output_waits_for_a_dry_arena) {
  line& one = here.connect(peer);
  ASSERT_TRUE(one.above.over->output().append_copy(as_bytes("late")));
  std::vector<slice> all;
  while (buffer* const block = here.memory.take(1)) all.emplace_back(*block, block->bytes, 1U);
  one.above.over->flush(here.now);
  EXPECT_TRUE(one.output().empty());
  all.clear();
  pass(50ms);
  here.converse(one, peer);
  EXPECT_EQ(peer.text, "late");
}

TEST_F(tls_listener, a_paused_session_costs_no_decryption_and_loses_nothing) {
  line& one = here.connect(peer);
  one.above.over->pause_reading();
  const std::string text(300'000, 'x');
  one.receive(peer.say(text));
  one.receive(peer.leave());
  one.has_fin = true;
  pass(1s);
  EXPECT_EQ(counts.records_in.value(), 0U);
  one.above.over->resume_reading();
  here.converse(one, peer);
  EXPECT_TRUE(one.above.heard == text);
  EXPECT_TRUE(peer.has_close_notify());
  EXPECT_EQ(counts.closed_without_alert.value(), 0U);
}

TEST_F(tls_listener, short_records_take_turns_with_other_connections) {
  line& one = here.connect(peer);
  for (std::size_t i = 0; i < 3 * records_per_turn; ++i) one.receive(peer.say("x"));
  here.turn();
  EXPECT_EQ(one.above.heard.size(), records_per_turn);
  pass(1s);
  EXPECT_EQ(one.above.heard.size(), 3 * records_per_turn);
}

TEST_F(tls_listener, key_updates_work_but_a_flood_of_them_closes) {
  line& one = here.connect(peer);
  for (unsigned i = 0; i < 2 * control_records_max; ++i) {
    one.receive(peer.rekey());
    one.receive(peer.say("x"));
    pass(100ms);
    one.above.say("x", here.now);
    here.converse(one, peer);
  }
  EXPECT_EQ(peer.text, std::string(2 * control_records_max, 'x'));
  EXPECT_EQ(one.above.heard, peer.text);
  for (unsigned i = 0; i <= control_records_max; ++i) one.receive(peer.rekey());
  here.turn();
  EXPECT_EQ(one.above.end, end_reason::bad_record);
  EXPECT_EQ(counts.control_floods.value(), 1U);
}

TEST_F(tls_listener, renegotiation_closes_that_connection_and_no_other) {
  client older(false);
  line& one = here.connect(older);
  line& other = here.connect(peer);
  one.receive(older.rekey());
  other.receive(peer.say("x").substr(0, 3));
  here.turn();
  EXPECT_EQ(one.above.end, end_reason::bad_record);
  EXPECT_EQ(counts.renegotiations.value(), 1U);
  EXPECT_FALSE(other.above.end);
  other.has_fin = true;
  here.turn();
  EXPECT_EQ(counts.truncated.value(), 1U);
}

TEST_F(tls_listener, a_ticket_survives_one_change_of_keys_but_not_two) {
  here.connect(peer);
  for (int change = 1; change <= 2; ++change) {
    here.turn(ticket_keys::period);
    client again;
    again.resume(peer);
    here.connect(again);
    EXPECT_TRUE(again.is_ready());
    EXPECT_EQ(counts.resumed.value(), 1U) << change;
  }
}

/// returns: how many tickets the server plans after this ClientHello.
std::size_t planned_tickets(const std::string& hello) {
  const auto rules = context_with({});
  // These two callbacks need an engine.
  SSL_CTX_set_keylog_callback(rules->handle(), nullptr);
  SSL_CTX_set_msg_callback(rules->handle(), nullptr);
  const owned<SSL> server(SSL_new(rules->handle()));
  SSL_set_bio(server.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  BIO_write(SSL_get_rbio(server.get()), hello.data(), static_cast<int>(hello.size()));
  EXPECT_EQ(SSL_get_error(server.get(), SSL_accept(server.get())), SSL_ERROR_WANT_READ);
  return SSL_get_num_tickets(server.get());
}

TEST_F(tls_listener, only_a_client_that_offers_resumption_gets_a_ticket) {
  EXPECT_EQ(planned_tickets(hello), 1U);
  // OpenSSL always sends `psk_key_exchange_modes`, so this gives the extension an unknown type.
  const std::size_t modes = hello.find(std::string_view("\0\x2d\0\2\1\1", 6));
  ASSERT_NE(modes, std::string::npos);
  EXPECT_EQ(planned_tickets(std::string(hello).replace(modes, 2, "\x7a\x7a")), 0U);
}

TEST_F(tls_listener, a_ticket_ends_with_the_certificate_of_its_client) {
  settings rules;
  rules.verifies_clients = true;
  here.stage.use(context_with(rules));
  peer.show_certificate();
  ASSERT_FALSE(here.connect(peer).end) << here.last_failure;
  client again;
  again.resume(peer);
  EXPECT_EQ(here.connect(again).above.end, end_reason::tls_failed);
}

TEST(tls_names, a_wildcard_stands_for_one_label) {
  stream::peer_certificate shown;
  shown.hosts = {"*.Example.org"};
  const auto admits = [&shown](const char* host) {
    settings rules;
    rules.checks_peer_name = true;
    rules.peer_hosts = {host};
    return objection_to(&shown, rules, false).empty();
  };
  EXPECT_TRUE(admits("a.example.ORG"));
  for (const char* host : {"example.org", "a.b.example.org", "aexample.org", "a", ""})
    EXPECT_FALSE(admits(host)) << host;
}

TEST(tls_names, a_value_cannot_pass_for_more_attributes) {
  const auto read = auth::read_distinguished_name;
  EXPECT_EQ(read("O = b\\2Cc , cn=a"), (auth::name_attributes{{"cn", "a"}, {"o", "b,c"}}));
  for (const char* other : {"CN=a\\,O=b", "CN=a\\+O=b", "CN=a\\ ,O=b", "CN=A,O=b", "CN=a,O=b,O=b"})
    EXPECT_NE(read(other), read("CN=a,O=b")) << other;
  for (const char* none : {"", "ann", "=a", "CN=a,", "CN=a,b", "\\"})
    EXPECT_TRUE(read(none).empty()) << none;
}

}  // namespace
}  // namespace wirebird::tls::lab
