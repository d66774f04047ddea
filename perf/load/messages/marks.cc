#include "perf/load/messages/marks.hh"

#include "perf/load/messages/subjects.hh"
#include "perf/load/option_rules.hh"
#include "perf/load/run/schedule.hh"
#include "protocol/base64.hh"
#include "protocol/json_reader.hh"
#include "protocol/json_writer.hh"

#include <array>
#include <filesystem>
#include <fstream>
#include <utility>

namespace wirebird::load {

namespace {

std::string mark_operation(const options& settings, std::uint64_t publisher,
                           std::optional<std::uint64_t> sent) {
  protocol::json_object_writer mark;
  mark.add("run", settings.run_key);
  mark.add("publisher", publisher);
  mark.add("publishers", settings.publishers);
  mark.add("subjects", settings.subjects);
  mark.add("in_turn", subjects(settings).in_turn());
  mark.add("size", settings.size_bytes);
  mark.add("headers", protocol::to_base64(settings.header_lines));
  if (settings.mode == run_mode::latency) {
    mark.add("clock", clock_name());
    mark.add("unmeasured",
             schedule_of(settings).due_by(warm_up_of(settings) - 1) / settings.publishers);
  }
  mark.add("end", sent.has_value());
  mark.add("sent", sent.value_or(0));
  const std::string body = std::move(mark).finish();
  return "PUB " + mark_subject(settings) + " " + std::to_string(body.size()) + "\r\n" + body +
         "\r\n";
}

/// A publisher gets no messages, and ends before a PING matters.
struct ignoring_handler {
  void on_expected(const char*) {}
  void on_message(const message&) {}
  void on_ping() {}
};

}  // namespace

std::string mark_subject(const options& settings) {
  return settings.subject + ".run.marks";
}

std::string clock_name() {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  std::error_code without_namespaces;
  const auto space = std::filesystem::read_symlink("/proc/self/ns/time", without_namespaces);
  return boot.empty() ? boot : boot + space.string();
}

std::string begin_mark(const options& settings, std::uint64_t publisher) {
  return mark_operation(settings, publisher, std::nullopt);
}

std::optional<std::string> send_end_mark(const options& settings, std::uint64_t publisher,
                                         std::uint64_t sent, const connection& link,
                                         message_reader& reader, std::span<char> scratch) {
  constexpr nanoseconds poll_interval = 1'000'000;
  std::string output = mark_operation(settings, publisher, sent) + "PING\r\n";
  ignoring_handler ignoring;
  const std::size_t pongs = reader.pongs();
  for (const nanoseconds end = now_ns() + settings.drain;;) {
    const bool is_overdue = now_ns() > end;
    if (const ssize_t taken = output.empty() ? 0 : the_wire().send(link.number(), output);
        taken > 0)
      output.erase(0, static_cast<std::size_t>(taken));
    static_cast<void>(the_wire().wait(poll_interval));
    const read_outcome outcome = reader.read(link.number(), scratch, ignoring);
    if (outcome == read_outcome::closed || outcome == read_outcome::malformed)
      return reader.fault();
    if (reader.pongs() > pongs) return std::nullopt;
    if (is_overdue) return "the server has not read the last messages within the time of --drain";
  }
}

std::optional<run_mark> mark_in(std::string_view payload) {
  run_mark mark;
  std::string headers;
  const std::array<protocol::json_member, 11> members{{{"run", &mark.run_key},
                                                       {"publisher", &mark.publisher},
                                                       {"publishers", &mark.publishers},
                                                       {"subjects", &mark.subjects},
                                                       {"in_turn", &mark.in_turn},
                                                       {"size", &mark.size},
                                                       {"headers", &headers},
                                                       {"clock", &mark.clock},
                                                       {"unmeasured", &mark.unmeasured},
                                                       {"end", &mark.is_end},
                                                       {"sent", &mark.sent}}};
  if (!protocol::read_json_object(payload, members)) return std::nullopt;
  const auto lines = protocol::from_base64(headers);
  const std::uint64_t stamp_size = mark.clock.empty() ? sizeof mark.run_key : head_bytes;
  if (!lines || mark.publisher >= mark.publishers || mark.publishers > publishers_max ||
      mark.size < stamp_size || mark.size > payload_bytes_max)
    return std::nullopt;
  mark.header_lines = *lines;
  return mark;
}

}  // namespace wirebird::load
