// wirebird pub, sub
#include "control/commands/commands.hh"
#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/messages/line_writer.hh"
#include "control/commands/messages/stop_signals.hh"
#include "control/commands/messages/text.hh"

#include <cstdint>

namespace wirebird::commands {

int publish(const std::vector<std::string>& arguments) {
  connect_options server;
  std::string reply;
  std::vector<std::string> headers;
  std::uint64_t count = 1;
  bool as_json = false;
  command_line line("pub SUBJECT [TEXT]",
                    "Publishes a message: TEXT, or standard input without it.");
  line.add("header,H", value_of(headers, "'NAME: VALUE'")->composing(), "header of the message");
  line.add("reply", value_of(reply, "SUBJECT"), "where answers shall go");
  line.add("count", value_of(count, "N"), "publish it so many times (default: 1)");
  line.add("json", as_json, "print the message as a JSON object once the server has it");
  server.add_to(line);
  const std::vector<std::string> words = line.parse(arguments, 1, 2);
  const std::string block = header_block(headers);
  const connect_settings settings = server.settings();
  const std::string body = words.size() == 2 ? words[1] : read_input();
  connection to(settings);
  for (; count > 0; --count) to.publish(words[0], reply, block, body);
  to.flush();
  if (as_json) print({words[0], reply, block, body}, true, false);
  return exit_done;
}

int subscribe(const std::vector<std::string>& arguments) {
  connect_options server;
  std::string queue;
  std::uint64_t count = 0;
  double seconds = 0, reconnect = connection::usual_reconnect_seconds;
  bool as_json = false;
  command_line line("sub SUBJECT...",
                    "Prints messages, a line each: the subject and the text. Ends by Ctrl-C.");
  line.add("queue,q", value_of(queue, "GROUP"), "take only this member's share of the messages");
  line.add("count", value_of(count, "N"), "end after so many messages");
  line.add_duration("timeout,t", seconds, "end after this time, with exit code 4");
  line.add("json", as_json, "a JSON object for each message: subject, reply, headers, data");
  server.add_to(line);
  line.add_duration("reconnect", reconnect,
                    "how long to try after losing the server; 0: exit at once (default: 1m)");
  const std::vector<std::string> words = line.parse(arguments, 1, SIZE_MAX);
  // What a member of a queue group is sent, no other member gets.
  const bool takes_jobs = !queue.empty();
  connection from(server.settings(), reconnect);
  const stop_signals stop(takes_jobs);
  for (const std::string& each : words) from.subscribe(each, queue, takes_jobs ? count : 0);
  from.flush();
  line_writer output(takes_jobs ? -1 : stop.descriptor());
  from.interrupt_by(stop.descriptor(), [&output] { output.flush(); });
  const auto end = end_after(seconds);
  std::uint64_t received = 0;
  std::string text;
  const auto print_next = [&] {
    const protocol::message_view* const one = from.next_view(end);
    if (one == nullptr) return false;
    format_line(text, *one, as_json, true);
    output.add(text);
    return true;
  };
  try {
    while ((count == 0 || received < count) && !stop.has_arrived() && print_next()) ++received;
    if (takes_jobs) {
      from.drain();
      while (print_next()) ++received;
    }
    output.flush();
  } catch (const failure&) {
    if (takes_jobs || !stop.has_arrived()) {
      output.flush();
      throw;
    }
  }
  stop.repeat();
  if (count == 0 || received < count) throw failure("no further message in time", exit_timeout);
  return exit_done;
}

}  // namespace wirebird::commands
