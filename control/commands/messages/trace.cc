// wirebird trace
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"
#include "control/commands/connect/connection.hh"
#include "control/commands/connect/options.hh"
#include "control/commands/messages/text.hh"
#include "protocol/engine_events.hh"
#include "protocol/json_access.hh"
#include "protocol/statsz_role.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <map>
#include <set>

#include <boost/json/serialize.hpp>

namespace wirebird::commands {

namespace json = boost::json;

namespace {

/// A server that cannot trace would deliver the message, so one to our own inbox goes first.
void require_tracing(connection& to, const std::string& inbox, connection::clock::time_point end) {
  const std::string probe = inbox + ".probe", report = inbox + ".report";
  to.subscribe(probe, "");
  to.subscribe(report, "");
  to.publish(probe, "", header_block({"Nats-Trace-Dest: " + report, "Nats-Trace-Only: true"}), "");
  const std::optional<message> first = to.next(end);
  if (!first) throw failure("the server does not report traces; nothing was sent", exit_timeout);
  if (first->subject != report)
    throw failure(
        "this server cannot trace messages, as nats-server before 2.11; nothing was sent");
}

/// The names under which servers have reported their trace events.
using reporter_names = std::set<std::string>;

/// Links know a node with a clustered storage engine as NAME-wirebird, but it reports as NAME.
std::string reported_name(const std::string& name, const reporter_names& reporters) {
  constexpr std::string_view suffix = protocol::broker_name_suffix;
  if (!name.ends_with(suffix) || reporters.contains(name)) return name;
  const std::string configured = name.substr(0, name.size() - suffix.size());
  return reporters.contains(configured) ? configured : name;
}

/// "route n2", or "client 7 "name"".
std::string peer_of(const json::value& step, const reporter_names& reporters) {
  constexpr std::array kinds{"client", "route", "gateway", "system", "leaf node", "JetStream"};
  const std::uint64_t kind = number_at(step, "/kind");
  const std::string name = terminal_text(text_at(step, "/name"));
  if (kind == 0)
    return "client " + std::to_string(number_at(step, "/cid")) +
           (name.empty() ? "" : " \"" + name + '"');
  return (kind < kinds.size() ? kinds.at(kind) : "connection") +
         (name.empty() ? "" : ' ' + reported_name(name, reporters));
}

std::string description_of(const json::value& step, const reporter_names& reporters) {
  const auto part = [&step](const char* before, const std::string& key) {
    const std::string text = terminal_text(text_at(step, '/' + key));
    return text.empty() ? text : before + text;
  };
  const std::string type = terminal_text(text_at(step, "/type")),
                    account = part(" in account ", "acc");
  std::string text = type;
  if (type == "in")
    text = "received" + part(" ", "subj") + " from " + peer_of(step, reporters) + account;
  if (type == "sm") text = "mapped" + part(" to ", "to");
  if (type == "se") text = "stream export" + part(" to ", "to") + account;
  if (type == "si") text = "service import" + part(" from ", "from") + part(" to ", "to") + account;
  if (type == "js")
    text = text_at(step, "/stream").empty() ? "JetStream" : part("stream ", "stream");
  if (type == "eg")
    text = "to " + peer_of(step, reporters) + account + part(", subscription ", "sub") +
           part(", queue group ", "queue");
  return text + part(" -- ", "error");
}

/// The events of all servers on the path, by hop: "" is the first server, "1.2" the second
/// server behind its first link.
class trace_report {
 public:
  /// returns: false for an event that is malformed or repeated.
  bool add(const json::value& event) {
    constexpr std::size_t servers_max = 4096;
    const json::array& steps = list_at(event, "/events");
    const std::string hop = text_at(event, "/request/header/Nats-Trace-Hop/0");
    if (steps.empty() || events_.size() == servers_max || !events_.emplace(hop, event).second)
      return false;
    awaited_.erase(hop);
    reporters_.insert(terminal_text(text_at(event, "/server/name")));
    for (const json::value& step : steps) count(step, hop.empty());
    return true;
  }

  [[nodiscard]] bool is_complete() const { return awaited_.empty(); }
  [[nodiscard]] bool has_silent_engine() const { return has_silent_engine_; }
  [[nodiscard]] bool has_receiver() const { return has_receiver_; }
  /// Why the first server refused the message; empty if it did not.
  [[nodiscard]] const std::string& refusal() const { return refusal_; }

  /// Prints the tree of servers, each of them once.
  void print(const std::string& hop = "", std::size_t depth = 0) {
    constexpr std::size_t depth_max = 32;
    const std::string indent(4 * depth, ' ');
    const auto event = events_.extract(hop);
    if (!event || depth == depth_max) {
      std::printf("%s(no report)\n", indent.c_str());
      return;
    }
    const std::string server = terminal_text(text_at(event.mapped(), "/server/name"));
    std::printf("%s%s\n", indent.c_str(), server.empty() ? "?" : server.c_str());
    for (const json::value& step : list_at(event.mapped(), "/events")) {
      std::printf("%s  %s\n", indent.c_str(), description_of(step, reporters_).c_str());
      if (const std::string next = next_hop(step); !next.empty()) print(next, depth + 1);
    }
  }

 private:
  static std::string next_hop(const json::value& step) {
    return text_at(step, "/error").empty() ? text_at(step, "/hop") : "";
  }

  void count(const json::value& step, bool is_first_server) {
    const std::string type = text_at(step, "/type"), error = terminal_text(text_at(step, "/error"));
    const std::string next = next_hop(step);
    if (type == "in" && is_first_server) refusal_ = error;
    if (!next.empty() && !events_.contains(next)) awaited_.insert(next);
    if (type == "js" && error == protocol::engine_trace_missing) has_silent_engine_ = true;
    // A link or engine that cannot be followed has shown interest, so it has a receiver.
    const bool is_link =
        number_at(step, "/kind") != 0 || (type == "js" && text_at(step, "/stream").empty());
    if ((type == "eg" || type == "js") && next.empty() && (error.empty() || is_link))
      has_receiver_ = true;
  }

  std::map<std::string, json::value> events_;
  std::set<std::string> awaited_{""};
  reporter_names reporters_;
  std::string refusal_;
  bool has_receiver_ = false;
  bool has_silent_engine_ = false;
};

trace_report collect_trace(connection& from, const std::string& inbox,
                           connection::clock::time_point end, bool as_json) {
  trace_report report;
  while (!report.is_complete() && connection::clock::now() < end) {
    const std::optional<message> one = from.next(end);
    if (!one || one->subject != inbox) continue;
    const json::value event = json_or_null(one->body);
    if (report.add(event) && as_json) std::printf("%s\n", json::serialize(event).c_str());
  }
  return report;
}

}  // namespace

int trace(const std::vector<std::string>& arguments) {
  connect_options server;
  std::vector<std::string> headers;
  double seconds = NAN;
  bool delivers = false, as_json = false;
  command_line line("trace SUBJECT [TEXT]",
                    "Shows the servers, mappings, imports and clients that a message would reach.\n"
                    "No client gets it without --deliver.\n"
                    "Exit code 3: it would reach no subscriber. 4: a server has not reported.");
  line.add("deliver", delivers, "also deliver the message");
  line.add("header,H", value_of(headers, "'NAME: VALUE'")->composing(), "header of the message");
  line.add_duration("timeout,t", seconds, "how long to wait (default: $NATS_TIMEOUT or 5s)");
  line.add("json", as_json, "print each server's trace event as it sent it");
  server.add_to(line);
  const std::vector<std::string> words = line.parse(arguments, 1, 2);
  if (!protocol::is_literal(words[0]))
    throw wrong_value("trace takes a subject without wildcards", words[0]);
  if (std::ranges::any_of(headers,
                          [](const std::string& one) { return one.starts_with("Nats-Trace-"); }))
    throw failure("trace sets the Nats-Trace headers itself", exit_usage);
  const connect_settings settings = server.settings();
  if (std::isnan(seconds)) seconds = usual_timeout(5);
  const std::string inbox = settings.new_inbox();
  headers.push_back("Nats-Trace-Dest: " + inbox);
  if (!delivers) headers.emplace_back("Nats-Trace-Only: true");
  const std::string block = header_block(headers);

  connection to(settings);
  to.subscribe(inbox, "");
  require_tracing(to, inbox, end_after(seconds));
  to.publish(words[0], "", block, words.size() == 2 ? words[1] : "");
  trace_report report = collect_trace(to, inbox, end_after(seconds), as_json);
  if (!as_json) report.print();
  if (std::fflush(stdout) != 0) throw failure("cannot write the output");
  if (!report.refusal().empty()) throw failure("the server says: " + report.refusal());
  if (!report.is_complete() || report.has_silent_engine())
    throw failure("a server has not reported in time", exit_timeout);
  if (!report.has_receiver())
    throw failure(
        words[0] + " reaches no subscriber that this account can see" + jetstream_hint(words[0]),
        exit_no_responders);
  return exit_done;
}

}  // namespace wirebird::commands
