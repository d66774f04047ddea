// wirebird req, reply
#include "control/commands/commands.hh"
#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/messages/shell_command.hh"
#include "control/commands/messages/stop_signals.hh"
#include "control/commands/messages/text.hh"
#include "protocol/headers.hh"

#include <cmath>
#include <cstdint>
#include <cstdio>
#include <optional>

namespace wirebird::commands {

namespace {

/// The headers with which the services of NATS clients report an error.
std::string service_error(const std::string& text) {
  return header_block({"Nats-Service-Error: " + text, "Nats-Service-Error-Code: 500"});
}

void send_answer(connection& to, const message& request, const std::string& headers,
                 std::string_view body) {
  const std::size_t most = to.max_payload();
  if (headers.size() + body.size() <= most) return to.publish(request.reply, "", headers, body);
  const std::string text = "the answer exceeds max_payload, " + std::to_string(most) + " bytes";
  std::fprintf(stderr, "wirebird: %s: %s\n", terminal_text(request.subject).c_str(), text.c_str());
  if (const std::string error = service_error(text); error.size() <= most)
    to.publish(request.reply, "", error, "");
}

}  // namespace

int request(const std::vector<std::string>& arguments) {
  connect_options server;
  std::vector<std::string> headers;
  std::uint64_t replies = 1;
  double seconds = NAN;
  bool as_json = false;
  command_line line(
      "req SUBJECT [TEXT]",
      "Sends a request, TEXT or standard input without it, and prints the answer.\n"
      "Exit code 1: the service reports an error. 3: the subject has no subscription.\n"
      "4: no answer in time.");
  line.add("header,H", value_of(headers, "'NAME: VALUE'")->composing(), "header of the request");
  line.add("replies", value_of(replies, "N"), "wait for so many answers (default: 1)");
  line.add_duration("timeout,t", seconds, "how long to wait (default: $NATS_TIMEOUT or 5s)");
  line.add("json", as_json, "a JSON object for each answer: subject, headers, data");
  server.add_to(line);
  const std::vector<std::string> words = line.parse(arguments, 1, 2);
  const std::string block = header_block(headers);
  const connect_settings settings = server.settings();
  if (std::isnan(seconds)) seconds = usual_timeout(5);
  const std::string body = words.size() == 2 ? words[1] : read_input();
  connection to(settings);
  const std::string inbox = settings.new_inbox();
  to.subscribe(inbox, "");
  to.publish(words[0], inbox, block, body);
  const auto end = end_after(seconds);
  std::string error;
  for (; replies > 0; --replies) {
    const std::optional<message> answer = to.next(end);
    if (!answer) throw failure("no answer in time", exit_timeout);
    if (answer->means_no_responders())
      throw failure(words[0] + " has no subscription" + jetstream_hint(words[0]),
                    exit_no_responders);
    print(answer->view(), as_json, false);
    for (const auto& [name, value] : protocol::headers(answer->headers))
      if (name == "Nats-Service-Error") error = "the service says: " + std::string(value);
  }
  if (!error.empty()) throw failure(error);
  return exit_done;
}

int reply(const std::vector<std::string>& arguments) {
  connect_options server;
  double reconnect = connection::usual_reconnect_seconds;
  std::string command, queue = "wirebird-reply";
  std::vector<std::string> headers;
  std::uint64_t count = 0;
  bool as_json = false;
  command_line line(
      "reply SUBJECT [TEXT]",
      "Answers requests with TEXT, or with their own text without it, one at a time.\n"
      "On SIGTERM or Ctrl-C, it answers the requests that it has, and then ends.");
  line.add("queue,q", value_of(queue, "GROUP"),
           "of several members one answers (default: wirebird-reply)");
  line.add("header,H", value_of(headers, "'NAME: VALUE'")->composing(), "header of the answers");
  line.add("exec", value_of(command, "COMMAND"),
           "answer with what this prints; it reads the request, and $NATS_SUBJECT is its subject");
  line.add("count", value_of(count, "N"), "end after so many answers");
  line.add("json", as_json, "print a JSON object for each request");
  server.add_to(line);
  line.add_duration("reconnect", reconnect,
                    "how long to try after losing the server; 0: exit at once (default: 1m)");
  const std::vector<std::string> words = line.parse(arguments, 1, 2);
  const std::string block = header_block(headers);
  const std::uint64_t limit = queue.empty() ? 0 : count;
  connection to(server.settings(), reconnect);
  const stop_signals stop(true);
  to.subscribe(words[0], queue, limit);
  to.flush();
  to.interrupt_by(stop.descriptor(), [] {});
  std::uint64_t answers = 0;
  const auto answer = [&](const message& one) {
    if (one.reply.empty()) {
      if (limit != 0) to.extend_limit(one, words[0], queue);
      return;
    }
    ++answers;
    if (as_json) print(one.view(), true, false);
    if (command.empty())
      return send_answer(to, one, block, words.size() == 2 ? words[1] : one.body);
    const shell_result made = run_for_request(command, one, to.max_payload());
    send_answer(to, one, made.has_failed ? service_error("command failed") : block, made.output);
  };
  while ((count == 0 || answers < count) && !stop.has_arrived())
    if (const std::optional<message> one = to.next(end_after(0))) answer(*one);
  // Without a queue group, the other responders have the further requests too.
  const bool answers_all = !queue.empty() || count == 0;
  to.drain();
  while (const std::optional<message> one = to.next(end_after(0)))
    if (answers_all || answers < count) answer(*one);
  return exit_done;
}

}  // namespace wirebird::commands
