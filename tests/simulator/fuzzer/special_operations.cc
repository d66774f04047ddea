// The operations of NATS clients whose effects the checker cannot predict. The history does not
// record their messages.
#include "tests/simulator/fuzzer/fuzzed_run.hh"

namespace wirebird::simulator::fuzzer {

namespace {

std::string any_headers(choices& draw) {
  const auto lines = draw.among<std::string>(
      {"", "", "Key: value\r\n", "Nats-Trace-Dest: b.trace\r\n", "Nats-Trace-Dest: b.trace\r\n",
       "Nats-Trace-Dest: a.x\r\nNats-Trace-Only: true\r\n",
       "Nats-Trace-Dest: *\r\nNats-Trace-Dest: b.y\r\nNats-Trace-Hop: 1\r\n",
       "Nats-Trace-Dest: b.y\r\nNats-Trace-Dest: b.x\r\n",
       "traceparent: 00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\r\n",
       "Uber-Trace-Id: 1:2:3:1\r\nB3: 1-2-1\r\n",
       "Nats-Request-Info: {\"acc\":\"A\"}\r\nKey: 1\r\n", "wirebird-dropped: 7\r\n",
       "Nmqtt-Pub:1\r\n", "Nats-Msg-Id: 1\r\nX-B3-Sampled: 1\r\n",
       "Long: " + std::string(3000, 'h') + "\r\n"});
  return lines.empty() ? "" : "NATS/1.0\r\n" + lines + "\r\n";
}

}  // namespace

void fuzzed_run::publish_special(choices& draw) {
  nats_client& from = any_client(draw);
  const auto usual = draw.among<std::string>(
      {"a.x", "a.x", "a.y", "b.x", "service.0", "remote.service.0", "remote.service.0",
       "remote.service.old", "chain.0", "chain.0", "x.x.y", "dice.x", "dice.y", "pull.S.reader"});
  const auto rare = draw.among<std::string>(
      {"", "", "", "", "", "", "", "", "", "", "$SYS.REQ.USER.INFO", "$SYS.REQ.ACCOUNT.PING.CONNZ",
       "_INBOX.many.1", "$MQTT.msgs.a.x", "a.*", "a." + std::string(900, 's')});
  const std::string subject = rare.empty() ? usual : rare;
  const std::string headers = any_headers(draw);
  // Across a gateway, the receiver's next messages on `a.x` would be responses, whose order has a
  // limit (docs/architecture.md). The checker only knows the responses to its own requests.
  const char* const busy = from.home.options.has_gateways ? "a.reply" : busy_reply_subject;
  const auto reply =
      draw.among<std::string>({"", "", "inbox.other", "inbox.other", "_INBOX.many.1", busy});
  if (draw.one_in(2) && !reply.empty()) from.subscribe(reply);
  // Mappings, imports, responses, traces and latency reports lead to further subjects.
  waivers_.on_unrecorded(">");
  const std::string payload(any_size(draw), 'x');
  const std::string text =
      publish_text(subject, reply, from.options.has_headers ? headers : "", payload);
  for (unsigned left = draw.among({1U, 1U, 3U, 30U}); left > 0 && may_send(text.size()); --left)
    from.send(text);
}

void fuzzed_run::publish_many_subjects(choices& draw) {
  nats_client& from = any_client(draw);
  const auto prefix = draw.among<std::string>({"a.", "a.x.", "b.", "_INBOX.many."});
  const unsigned count = draw.among({20U, 100U, 400U});
  const std::string payload(any_size(draw) % 1000, 'x');
  waivers_.on_unrecorded(prefix + "*");
  for (unsigned i = 0; i < 2 * count && may_send(payload.size()); ++i)
    from.send(publish_text(prefix + std::to_string(i % count), "", "", payload));
}

/// A client of its own sends the front of a message, and the rest later or never.
void fuzzed_run::publish_in_parts(choices& draw) {
  const unsigned slot = draw.below(client_slots);
  const std::string text = publish_text("a.y", "", "", std::string(any_size(draw), 'x'));
  if (!may_send(text.size()) || all_clients_.size() >= clients_max) return;
  client_options options = options_for(slot, node_for(slot));
  options.sends_connect = false;  // so it sends no PING and no PONG either
  nats_client& from = open_client(node_for(slot), slot % user_count, options);
  from.send(R"(CONNECT {"verbose":false,"pass":"secret","user":")" + from.user + "\"}\r\n");
  const auto front =
      draw.among<std::size_t>({text.size() / 2, 6, text.size() - 1, text.size() - 2});
  waivers_.on_unrecorded("a.y");
  closes_.on_silent(from);
  from.send(text.substr(0, front));
  if (const auto delay = draw.among<duration>({100us, 5ms, 3s, 0s}); delay != 0s)
    sim_.script.after(delay, [&from, rest = text.substr(front)] { from.send(rest); });
}

void fuzzed_run::call_jetstream(choices& draw) {
  nats_client& from = any_client(draw);
  if (from.account == "$SYS") return;  // it has no streams
  const auto call = [&](const std::string& subject, const std::string& payload) {
    if (may_send(payload.size())) from.send(publish_text(subject, "inbox.other", "", payload));
  };
  waivers_.on_unrecorded("inbox.*", true);  // a consumer delivers again at any time
  waivers_.on_unrecorded("stored.x");
  const unsigned kind = draw.below(8);
  if (draw.one_in(2)) from.subscribe("inbox.other");
  if (kind < 2) {
    call("$JS.API.STREAM.CREATE.S", R"({"name":"S","subjects":["stored.>"]})");
    from.subscribe("inbox.reader", any_queue(draw, from)).response_delay = 1ms;
    call("$JS.API.CONSUMER.CREATE.S.reader",
         R"({"stream_name":"S","config":{"deliver_subject":"inbox.reader","filter_subject":)"
         R"("stored.>","ack_wait":60000000000,"max_ack_pending":20}})");
  } else if (kind == 2) {
    call(draw.among({"$JS.API.INFO", "$JS.API.STREAM.INFO.S", "$JS.API.CONSUMER.DELETE.S.reader"}),
         "");
  } else {
    const std::string payload(any_size(draw), 'x');
    for (unsigned left = draw.among({1U, 3U, 30U}); left > 0; --left) call("stored.x", payload);
  }
}

void fuzzed_run::send_other_verb(choices& draw) {
  nats_client& from = any_client(draw);
  waivers_.on_unrecorded("a.y");
  from.send(draw.among({"PONG\r\n", "INFO {}\r\n", "+OK\r\n", "UNSUB unknown 3\r\n",
                        "CONNECT {\"name\":\"again\"}\r\n", "sub\ta.y  other\r\npub a.y 0\r\n\r\n",
                        "UNSUB other\r\n", "SUB a.> other\r\nUNSUB other 2\r\nUNSUB other 5\r\n"}));
}

/// The server refuses these, and closes the connection for most of them.
void fuzzed_run::send_bad_input(choices& draw) {
  nats_client& from = any_client(draw);
  const std::string no_headers = "CONNECT {\"headers\":false,\"no_responders\":true}\r\n";
  const auto text = draw.among<std::string>(
      {"SUB a..x bad\r\n", "SUB a.x _sys_ bad\r\n", "PUB a.x _R_.x 0\r\n\r\n",
       "PUB $NRG.x 0\r\n\r\n", "PUB _GR_.x 0\r\n\r\n", "-ERR 'the end'\r\n", "NOTHING\r\n",
       "PUB a.x\r\n", "PUB a.x 1\r\nxyz\r\n", "PUB a.x 2000000\r\n",
       "SUB " + std::string(5000, 's') + " bad\r\n", "CONNECT {\r\n", "INFO {\r\n",
       "CONNECT {\"protocol\":7}\r\n", "CONNECT {\"user\":\"unknown\"}\r\n", no_headers});
  closes_.on_bad_input(from);
  if (text == no_headers) from.has_declined_headers = true;
  from.send(text);
}

}  // namespace wirebird::simulator::fuzzer
