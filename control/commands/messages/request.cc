// wirebird req, reply
#include "control/commands/commands.hh"
#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/messages/text.hh"
#include "protocol/headers.hh"

#include <array>
#include <cerrno>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>

#include <unistd.h>

namespace wirebird::commands {

namespace {

struct command_result {
  std::string headers{}, body{};
};

/// Runs a command of the shell with the request as standard input; what it prints is the answer,
/// without the last line end. A command that fails gives the headers of an error, as services of
/// NATS clients do.
command_result answer_of(const std::string& command, const message& request) {
  const std::unique_ptr<FILE, int (*)(FILE*)> input(std::tmpfile(), &std::fclose);
  if (!input) throw failure(std::string("no temporary file: ") + std::strerror(errno));
  std::fwrite(request.body.data(), 1, request.body.size(), input.get());
  std::rewind(input.get());
  dup2(fileno(input.get()), STDIN_FILENO);
  setenv("NATS_SUBJECT", request.subject.c_str(), 1);
  std::FILE* const output = popen(command.c_str(), "r");
  if (output == nullptr) throw failure("cannot run " + command + ": " + std::strerror(errno));
  command_result made;
  std::array<char, 4096> part{};
  while (const std::size_t size = std::fread(part.data(), 1, part.size(), output))
    made.body.append(part.data(), size);
  if (made.body.ends_with('\n')) made.body.pop_back();
  if (pclose(output) != 0)
    made.headers =
        header_block({"Nats-Service-Error: command failed", "Nats-Service-Error-Code: 500"});
  return made;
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
    print(*answer, as_json, false);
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
      "Answers requests with TEXT, or with their own text without it, one at a time.");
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
  connection to(server.settings(), {words[0]}, queue, reconnect);
  for (std::uint64_t answers = 0; count == 0 || answers < count;) {
    const std::optional<message> one = to.next(end_after(0));
    if (!one || one->reply.empty()) continue;
    if (as_json) print(*one, true, false);
    if (command.empty()) {
      to.publish(one->reply, "", block, words.size() == 2 ? words[1] : one->body);
    } else {
      const command_result made = answer_of(command, *one);
      to.publish(one->reply, "", made.headers.empty() ? block : made.headers, made.body);
    }
    ++answers;
  }
  to.flush();
  return exit_done;
}

}  // namespace wirebird::commands
