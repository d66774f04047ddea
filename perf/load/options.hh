// The command line of wirebird-bench. Read once at start; immutable afterwards.
#pragma once

#include "perf/load/figures/clock.hh"
#include "perf/load/quantity.hh"
#include "perf/load/run/conditions.hh"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::load {

enum class run_mode : std::uint8_t {
  throughput,
  fanout,
  request,
  latency,
  idle,
  jitter,
  ticks,
  jobs,
  replies,
  quiet,
  verify,
  compare,
  stream,
  consume,
  kv,
  object,
  report
};

// Which clients this process has, by --only. Senders are publishers or requesters.
enum class run_side : std::uint8_t { both, senders, receivers };

class run_control;

// Of the JetStream modes. Where a number is 0, the run chooses one that fits.
struct jetstream_options {
  std::uint32_t clients = 1;
  std::uint32_t pending = 0;  // calls that each client has under way
  double rate = 0;            // calls per second of all clients; 0: closed loop
  std::uint32_t replicas = 1;
  bool is_in_memory = false;
  std::string domain;
  std::string subject = "wbench";  // a random token follows
  std::uint64_t max_bytes = 0;
  bool is_on_leader = false;  // all clients connect to the leader's node
  std::uint32_t consumers = 1;
  std::uint32_t batch = 0;
  std::uint32_t keys = 0;
  std::uint32_t puts_percent = 50;
  bool deduplicates = false;
  nanoseconds duplicate_window = 0;  // 0: the server's default

  [[nodiscard]] std::string_view storage() const { return is_in_memory ? "memory" : "file"; }
};

struct server_address {
  std::string host;
  std::string port;  // empty: `host` is the URL of a Unix socket

  [[nodiscard]] std::string text() const { return port.empty() ? host : host + ":" + port; }
  [[nodiscard]] bool operator==(const server_address&) const = default;
};

// `lines`: each with its CR LF. returns: the block as HPUB carries it; empty without lines.
[[nodiscard]] inline std::string header_block_of(const std::string& lines) {
  return lines.empty() ? "" : "NATS/1.0\r\n" + lines + "\r\n";
}

struct options {
  run_mode mode = run_mode::throughput;
  // The options that all commands share. open_access() derives the next two from them.
  std::vector<std::string> connect_words;
  std::vector<server_address> servers;
  std::string inbox_prefix;
  bool spread = false;  // clients use all servers in turn, instead of the first
  // Of compare, for each of `servers`: to how many nodes it leads. A load balancer has several.
  std::vector<std::size_t> node_counts;
  // Where publishers connect, if not there: another server of the same cluster.
  std::optional<server_address> publish_to;
  std::string subject = "bench";
  // USER:PASSWORD; empty: the login of `connect_words`.
  std::string login;
  // Of publishers and requesters. They differ from the above to pass an import or a mapping.
  std::string publisher_subject = "bench";
  std::string publisher_login;

  std::uint32_t publishers = 1;
  std::uint32_t subscribers = 1;
  // More than one: `subject.0`, `subject.1` and so on. Publisher and subscriber number i use
  // subject i modulo this; with `in_turn` every publisher goes through all of them, and every
  // subscriber gets all.
  std::uint32_t subjects = 1;
  bool in_turn = false;
  bool in_groups = false;  // each subscriber is the only member of a queue group
  std::uint32_t requesters = 1000;
  std::uint32_t responders = 4;
  run_side side = run_side::both;
  std::size_t size_bytes = 128;
  std::string payload;       // of --payload, with `size_bytes` bytes; empty: letters
  std::string header_lines;  // of --header, each with its CR LF
  // Of verify.
  std::uint32_t connections = 512;
  std::size_t size_max = 1024 * 1024;
  std::size_t mtu = 9216;
  jetstream_options jetstream;

  nanoseconds duration = 5 * nanoseconds_per_second;
  nanoseconds warm_up = nanoseconds_per_second;
  nanoseconds drain = 10 * nanoseconds_per_second;
  // Messages (requests) in all; 0 means: for `duration`.
  std::uint64_t count = 0;
  double rate = 0;          // messages or requests per second of all clients; 0: closed loop
  std::uint64_t ahead = 0;  // 0 means: chosen from size and subscribers
  double churn = 0;         // SUB and UNSUB of other subjects per second, beside the messages

  bool tls = false;
  std::string nic;  // a port of our own instead of the kernel's sockets; empty: none
  std::string ip;   // our address on it, ADDRESS/LENGTH

  // Of compare, which chooses `duration` if that is 0, and `warm_up` if that is negative.
  std::vector<std::string> compared_urls;
  std::vector<std::string> saved_runs;  // of report: the directories
  std::vector<std::string> loads;       // names of built-in groups
  std::vector<options> own_loads;       // of --load
  std::uint32_t rounds = 5;
  std::string output;         // a directory; empty: a new one below the current directory
  std::string shown_options;  // those of the command line, without secrets
  std::string shown_load;     // the mode and those of them that describe the load
  // The run is one round of several. Too high a rate then loses nothing and is no fault, and child
  // processes count for the server's CPU time.
  bool is_round = false;
  // A run of latency ends on time, without sending what is overdue.
  bool is_ladder_step = false;
  // A run of fanout sends one message at a time, and times its arrivals.
  bool times_arrivals = false;

  // Random for each run. It tells the run's messages and queue groups from those of other runs.
  std::uint64_t run_key = 0;
  bool has_plain_queues = false;  // whose names are the same in each run

  std::uint32_t threads = 1;
  std::optional<int> pin_cpu;  // of the first thread
  std::vector<int> server_pids;
  std::vector<std::vector<int>> compared_pids;  // none, or a list for each of `compared_urls`
  std::vector<std::string> monitors;            // URLs of monitoring ports
  std::vector<server_conditions> conditions;    // what they have reported
  std::string csv;                              // a file; empty: none
  bool spin = false;
  bool json = false;
  bool shows_histogram = false;
  // All runs of the process share it.
  std::shared_ptr<run_control> control;

  [[nodiscard]] bool uses_jetstream() const;
  // Whether the command measures in rounds, and saves them.
  [[nodiscard]] bool has_rounds() const { return mode == run_mode::compare || !output.empty(); }
  [[nodiscard]] std::string header_block() const { return header_block_of(header_lines); }
  // What a message counts against max_payload. An object is cut into chunks that fit.
  [[nodiscard]] std::size_t message_bytes() const {
    return mode == run_mode::object ? 0 : size_bytes + header_block().size();
  }
  // Seven characters from `run_key`, for names and payloads.
  [[nodiscard]] std::string run_tag() const;
  // In a queue group that another copy of the tool shares, that copy would get our messages.
  [[nodiscard]] std::string queue_suffix() const { return has_plain_queues ? "" : run_tag(); }
  [[nodiscard]] const server_address& server() const { return servers.front(); }
  [[nodiscard]] const server_address& server_of(std::size_t client) const {
    return spread ? servers[client % servers.size()] : server();
  }
  // A publisher is one node further than the subscriber of its number, so messages cross a route.
  [[nodiscard]] const server_address& publishers_server(std::size_t publisher) const {
    return publish_to ? *publish_to : server_of(publisher + 1);
  }
};

// A publisher's number lies in 16 bits of each payload.
inline constexpr std::uint32_t publishers_max = 65'535;

[[nodiscard]] std::string_view name_of(run_mode mode);

// returns: nothing when help was asked for.
// throws: start_error that names the argument and what it may be.
[[nodiscard]] std::optional<options> parse_options(int argument_count, char** arguments);

// `text`: a mode and its options, as --load takes them. returns: the options of that load, which
// inherit from those of the comparison. throws: start_error.
[[nodiscard]] options parse_load(const options& comparison, const std::string& text);

// What --help prints. If the first word that asks for no help is a mode, only that mode's part.
[[nodiscard]] std::string help_text(int argument_count, char** arguments);

}  // namespace wirebird::load
