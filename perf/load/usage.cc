#include "perf/load/usage.hh"

#include "perf/load/option_rules.hh"

#include <algorithm>

namespace wirebird::load {

namespace {

constexpr mode_help mode_helps[] = {
    {"compare",
     "compare URL URL... measures running servers in alternating rounds, under your own\n"
     "--load or for three minutes under built-in ones, prints a table with verdicts, and\n"
     "writes a page with charts. Commas join the nodes of a cluster\n",
     "old:4222 new:4222 --load 'request --rate 50k --size 512'\n"
     "old:4222 new:4222 --threads 4\n"
     "old1,old2,old3 new1,new2,new3\n"
     "old:4222 new:4222 --loads jetstream\n"},
    {"report",
     "report BEFORE AFTER... compares runs that compare or --output has saved in these\n"
     "directories, with the same table and page. It needs no server\n",
     "before after\n"},
    {"ticks",
     "8 publishers -> 32 subscribers with wildcards and literals; subject, size and headers\n"
     "change with every message (5,000 subjects, 32 to 224 bytes, 2.3 deliveries each)\n",
     "--churn 10k --server one,two,three --spread\n"},
    {"jobs", "the subjects of ticks for eight queue groups, with a new reply subject each time\n"},
    {"replies", "a new subject below one of 32 inboxes each time\n"},
    {"quiet", "the round trip of a quiet client beside the load of throughput\n",
     "--publishers 32 --subscribers 32 --subjects 32 --size 16 --pin 1\n"},
    {"verify",
     "an acceptance test for a NIC and its driver: sends the sizes around every boundary of\n"
     "segments, buffers and TSO, compares every byte, and ends with pass or fail\n",
     "--context staging --json\n"},
    {"throughput", "P publishers -> S subscribers, as fast as the server takes it (closed loop)\n",
     "--size 16 --seconds 10 --server-pid $(pidof nats-server)\n"
     "--publishers 10 --subscribers 100 --subjects 10\n"},
    {"fanout", "throughput with 1 publisher -> 1000 subscribers unless told otherwise\n",
     "--subscribers 1000\n"},
    {"request", "N requesters, each with one request outstanding, R responders in a queue group\n",
     "--requesters 100 --responders 1 --size 64\n"
     "--rate 50k --output before\n"},
    {"latency",
     "open loop: messages at a fixed rate, however slow the server is. Latency counts from\n"
     "the moment a message was due, so a stalled server cannot hide the wait (no\n"
     "coordinated omission)\n",
     "--rate 50k --size 64 --pin 1\n"},
    {"stream",
     "JetStream: acknowledged publishes to a stream of its own, in a closed loop or at a\n"
     "fixed rate. Every message is read back while the clock is stopped\n",
     "--clients 100 --replicas 3 --server one,two,three --spread\n"
     "--pending 4000 --size 1KiB --storage memory\n"},
    {"consume",
     "JetStream: pull consumers fetch batches from a stream of its own, and acknowledge\n"
     "each message. A message's time counts from its fetch\n",
     "--clients 4 --batch 100\n"},
    {"kv", "JetStream: puts and direct gets on a key-value bucket of its own\n",
     "--clients 16 --puts 10\n"},
    {"object", "JetStream: puts and gets of whole objects in an object store of its own\n",
     "--size 4MiB --clients 4 --puts 20\n"},
    {"idle", "publishers and subscribers that say nothing: what a quiet server takes of its CPU\n"},
    {"jitter",
     "no server: how long this machine takes the CPU away from a busy loop. No latency\n"
     "figure can be better than this floor\n",
     "--pin 1 --seconds 10\n"},
};

constexpr std::string_view general_remarks = R"(
Every subscriber checks every message: header, framing, and a sequence number per publisher. A
message lost, duplicated, reordered or garbled, an -ERR or a closed connection is a FAULT.
A WARNING says that the figures are invalid: the generator was the limit or lacked CPU time, or
another copy used the same --subject. Percentiles of too few samples appear only with --json.
exit code: 0 all well, 1 a fault (compare: or a row not measured), 2 wrong usage or no server.

Without --rate, a load is a closed loop, and its percentiles are service times: a stall of the
server delays only the calls that are under way.

units: rates are messages per second; bytes are payload bytes unless the key says wire; latencies
are microseconds, upper edges of buckets at most 0.8 % wide; cpu_percent 100 is one whole CPU.
)";

constexpr std::string_view jetstream_remarks = R"(
The run creates a stream with a random name, and deletes it at the end, also after Ctrl-C. A message
that is lost, duplicated, reordered or changed is a FAULT. A WARNING says that the figures are
invalid, because the generator was the limit or lacked CPU time. Latencies are in microseconds.
Without --rate they are service times: a stall of the server delays only the calls under way.
exit code: 0 all well; 1 a fault or Ctrl-C; 2 wrong usage, no server, or an obstacle before the
load, such as a missing permission or a limit of the account.
)";

constexpr std::string_view comparison_remarks = R"(
The command saturates each server in turn, so do not point it at servers that are in production.
exit code: 0 all rows measured without a fault; 1 a fault, a server that cannot be measured, or
Ctrl-C; 2 wrong usage, fewer than two servers answer, or none can be measured.
)";

constexpr std::string_view report_remarks = R"(
exit code: 0 all rows were measured without a fault; 1 a run had a fault or was interrupted; 2 wrong
usage, or a directory has no saved run.
)";

/// Puts `first` in front of the first line, and `others` in front of the rest.
std::string with_prefixes(std::string_view lines, const std::string& first,
                          const std::string& others) {
  std::string text;
  while (!lines.empty()) {
    const std::size_t length = lines.find('\n') + 1;
    text.append(text.empty() ? first : others).append(lines.substr(0, length));
    lines.remove_prefix(length);
  }
  return text;
}

}  // namespace

const mode_help* help_of_mode(std::string_view name) {
  const auto* const found = std::ranges::find(mode_helps, name, &mode_help::name);
  return found != std::end(mode_helps) ? found : nullptr;
}

std::string help_before_options(const mode_help* only) {
  if (only != nullptr)
    return "usage: wirebird-bench " + std::string(only->name) +
           (only->name == "compare"  ? " URL URL..."
            : only->name == "report" ? " BEFORE AFTER..."
                                     : "") +
           " [options]\n\n" + std::string(only->description);
  std::string text =
      "wirebird-bench - load a server that speaks the NATS protocol, and check every message\n\n"
      "usage: wirebird-bench MODE [options]\n"
      "       wirebird-bench MODE --help\n\nmodes\n";
  const std::string indent(15, ' ');
  for (const mode_help& each : mode_helps) {
    std::string head = "  " + std::string(each.name);
    head.resize(indent.size(), ' ');
    text += with_prefixes(each.description, head, indent);
  }
  return text + '\n';
}

std::string help_after_options(const mode_help* only) {
  std::string examples;
  for (const mode_help& each : mode_helps) {
    const std::string command = "  wirebird-bench " + std::string(each.name) + ' ';
    if (only == nullptr || only == &each)
      examples += with_prefixes(each.examples, command, command);
  }
  const mode_set mode = only != nullptr ? bit(mode_named(only->name)) : 0;
  return std::string(mode == comparing       ? comparison_remarks
                     : mode == reporting     ? report_remarks
                     : (mode & storing) != 0 ? jetstream_remarks
                                             : general_remarks) +
         (examples.empty() ? "" : "\nexamples\n") + examples;
}

}  // namespace wirebird::load
