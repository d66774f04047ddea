#include "perf/load/options.hh"

#include "perf/load/option_reader.hh"
#include "perf/load/option_rules.hh"
#include "perf/load/run/run_control.hh"
#include "perf/load/usage.hh"
#include "protocol/hex.hh"

#include <algorithm>
#include <limits>
#include <sstream>
#include <utility>
#include <vector>

namespace wirebird::load {

namespace {

constexpr auto connections_max = std::uint32_t{1'000'000};
constexpr auto endless = std::numeric_limits<std::int64_t>::max();

bool asks_for_help(std::string_view word) {
  return word == "--help" || word == "-h" || word == "help";
}

// The options, one entry each: name, modes, what it sets, and its line in --help.
class command_line : public option_reader {
 public:
  explicit command_line(options& result, mode_set listed = ~mode_set{0})
      : option_reader(result, listed) {
    add_where();
    add_credentials();
    add_what();
    add_how_long();
    add_how();
    add_jetstream();
    add_comparison();
  }

  // Derives what depends on several options. requires: read(). throws: start_error.
  void complete() {
    if (has("subject")) result_.jetstream.subject = result_.subject;
    if (!has("publisher-subject")) result_.publisher_subject = result_.subject;
    if (!has("publisher-login")) result_.publisher_login = result_.login;
    if (has("payload") && has("size")) throw start_error("--payload and --size exclude each other");
    if (has("dedup-window")) result_.jetstream.deduplicates = true;
    if (has("rounds") && !result_.has_rounds())
      refuse("--rounds", "", "has no meaning without --output");
    assign_process_ids(std::move(pid_lists_), result_);
    for (const std::string& each : load_texts_) {
      result_.own_loads.push_back(parse_load(result_, each));
      result_.shown_options += " --load '" + result_.own_loads.back().shown_load + "'";
    }
    for (const std::string name : {"replicas", "storage", "domain", "max-bytes"})
      if (has(name) && !result_.uses_jetstream())
        refuse("--" + name, "", "has no meaning without --loads jetstream");
    check_together(result_);
  }

 private:
  void add_where() {
    open_group("where");
    add_shared("server,s", "URL",
               "[tls://][USER:PASSWORD@]HOST[:PORT]; of several, separated by commas, the first "
               "gets the load (default: $NATS_URL, --context, or 127.0.0.1:4222)",
               with_one_server);
    add_switch("spread", mixing | storing, "clients connect to all of these servers in turn",
               result_.spread);
    add("publish-to", "HOST:PORT", publishing | mixing,
        "publishers connect to this server instead, which has a route to the other",
        [this](auto text, auto option) { result_.publish_to = read_server(text, option); });
    add("subject", "NAME", with_messages & ~putting,
        "default bench (JetStream: wbench, to which a random token is added)",
        [this](auto text, auto option) { result_.subject = checked_subject(text, option); });
    add("publisher-subject", "NAME", sending,
        "publishers and requesters use this subject, which the server renames to the other",
        [this](auto text, auto option) {
          result_.publisher_subject = checked_subject(text, option);
        });
    add("login", "USER:PASSWORD", with_messages & ~comparing, "outranks the credentials below",
        [this](auto text, auto option) { result_.login = checked_login(text, option); });
    add("publisher-login", "USER:PASSWORD", sending | mixing | probing,
        "publishers and requesters log in as this user instead, for example in another account",
        [this](auto text, auto option) { result_.publisher_login = checked_login(text, option); });
    add_switch("tls", with_server,
               "speak TLS behind INFO, and trust any certificate unless an authority or tls:// is "
               "given; not with --nic",
               result_.tls);
    add("nic", "SPEC", with_one_server,
        "connect over a port of DPDK with our own TCP/IP stack, as wirebird --nic does, instead of "
        "the kernel's sockets",
        [this](auto text, auto) { result_.nic = text; });
    add("ip", "ADDRESS/LENGTH", with_one_server, "our address on that port",
        [this](auto text, auto) { result_.ip = text; });
    close_group();
  }

  void add_credentials() {
    open_group("credentials");
    add_shared("user", "NAME", "user, or a token if there is no password ($NATS_USER)");
    add_shared("password", "TEXT", "the user's password ($NATS_PASSWORD)");
    add_shared("token", "TEXT", "authentication token ($NATS_TOKEN)");
    add_shared("creds", "FILE", "user JWT and seed ($NATS_CREDS)");
    add_shared("nkey", "FILE", "seed of a user's nkey ($NATS_NKEY)");
    add_shared("tlsca", "FILE",
               "trusted certificate authorities ($NATS_CA); in compare, of the servers with TLS");
    add_shared("tlscert", "FILE", "client certificate ($NATS_CERT)");
    add_shared("tlskey", "FILE", "its key ($NATS_KEY; default: in the certificate's file)");
    add_shared_switch("tlsfirst", "begin with the TLS handshake, before the server's INFO");
    add_shared("context", "NAME", "context of the nats CLI; default: none");
    add_shared_switch("no-context", "use no context");
    add_shared("inbox-prefix", "SUBJECT", "for responses; default _INBOX",
               requesting | storing | comparing);
    close_group();
  }

  void add_what() {
    open_group("what");
    add_number("publishers", subscribing | mixing | probing,
               "default 1 (ticks, jobs, replies: 8); quiet also takes 0", result_.publishers,
               result_.mode == run_mode::quiet ? 0U : 1U, publishers_max);
    add_number("subscribers", subscribing | probing | verifying,
               "default 1 (fanout: 1000, verify: 16); one connection each", result_.subscribers, 1U,
               connections_max);
    add_number("subjects", publishing | probing | (storing & ~putting),
               "default 1; with more, publisher and subscriber I use subject I modulo N. In a "
               "stream, the messages go through the subjects in turn",
               result_.subjects, 1U, connections_max);
    add_switch("in-turn", publishing | probing,
               "each publisher goes through all subjects, message by message; each subscriber "
               "gets all of them",
               result_.in_turn);
    add_switch("in-groups", publishing, "each subscriber is the only member of a queue group",
               result_.in_groups);
    add_number("requesters", requesting, "default 1000", result_.requesters, 1U, connections_max);
    add_number("responders", requesting, "default 4", result_.responders, 1U, connections_max);
    add_number("size", sending | probing | storing,
               "payload bytes; default 128 (object: 1MiB), at least 8 (latency: 16); k M and KiB "
               "MiB are known",
               result_.size_bytes, std::size_t{8}, payload_bytes_max);
    add("payload", "FILE", sending | probing | storing,
        "send this file as the payload. The message's number replaces its first 8 bytes (latency: "
        "16), and a shorter file is padded to that size",
        [this](auto text, auto option) { read_payload(text, option, result_); });
    add_repeated("header,H", "NAME:VALUE", sending | probing | (storing & ~bit(run_mode::object)),
                 "a header of each message; may be repeated",
                 [this](auto text, auto option) { add_header(text, option, result_); });
    add_number(
        "max-size", verifying,
        "the largest payload of verify; default 1MiB, or the server's max_payload if that is less",
        result_.size_max, std::size_t{1}, std::size_t{64} << 20U);
    add_number("connections", verifying, "in the last phase of verify; default 512",
               result_.connections, 2U, 10'000U);
    add_number("mtu", verifying, "verify covers this MTU besides the usual ones; default 9216",
               result_.mtu, std::size_t{576}, std::size_t{65'535});
    add("rate", "N", pacing,
        "messages, requests or calls per second of all clients. Latency then counts from the "
        "moment at which each was due. Default: a closed loop (latency: 100k)",
        [this](auto text, auto option) {
          result_.jetstream.rate = result_.rate = parse_bounded(text, option, 1, 100'000'000);
        });
    add("churn", "N", closed_loop | mixing, "beside the messages: so many SUB and UNSUB per second",
        [this](auto text, auto option) {
          result_.churn = parse_bounded(text, option, 1, 10'000'000);
        });
    add("ahead", "N", closed_loop | mixing | probing,
        "how many messages a publisher may be ahead of the slowest subscriber; default: 4 MiB "
        "worth, less beyond 64 subscribers. Without this window the fastest sender would fill the "
        "server's queues, and the run would measure its slow-consumer rule",
        [this](auto text, auto option) {
          result_.ahead =
              static_cast<std::uint64_t>(parse_bounded(text, option, std::int64_t{1}, endless));
        });
    close_group();
  }

  void add_how_long() {
    open_group("how long");
    add("seconds", "TIME", everywhere & ~verifying,
        "measured time; default 5 (250ms, 1.5s and 1m30s are known). In compare: of each run; by "
        "default all runs take about three minutes",
        [this](auto text, auto option) {
          result_.duration = parse_duration(text, option);
          if (result_.duration == 0 && result_.count == 0) refuse(option, "", "more than 0");
        });
    add_duration("warm-up", with_server & ~verifying,
                 "sent before and not measured; default 1 (compare: at most 0.3)", result_.warm_up);
    add("count", "N", sending | mixing | storing,
        "instead of the two above: N messages or requests in all", [this](auto text, auto option) {
          result_.count =
              static_cast<std::uint64_t>(parse_bounded(text, option, std::int64_t{1}, endless));
        });
    add_duration("drain", with_messages, "how long to wait for what is still under way; default 10",
                 result_.drain);
    close_group();
  }

  void add_how() {
    open_group("how");
    add_number("threads", loading | comparing,
               "divide the clients among so many threads; default 1. Only on sockets",
               result_.threads, 1U, 256U);
    add("pin", "CPU", everywhere,
        "run on this CPU only, and further --threads on the next ones; give the server others",
        [this](auto text, auto option) { result_.pin_cpu = parse_bounded(text, option, 0, 1023); });
    add_switch("spin", loading,
               "poll without ever sleeping: takes wake-up time out of the figures, and a whole "
               "CPU. Always on in the modes latency and quiet. Use it with --pin",
               result_.spin);
    add("only", "CLIENTS", sending,
        "run only the publishers or the subscribers (request: requesters or responders), and the "
        "others in another process. Start the receiving side first",
        [this](auto text, auto option) { choose_side(text, option, result_); });
    add_repeated(
        "server-pid", "PID", with_server & ~verifying,
        "also report the server's CPU time and, where the kernel permits perf events, its cycles "
        "and instructions per delivered message. Commas join several processes. In compare, give "
        "it once for each server. With JetStream, compare and --output, child processes count too",
        [this](auto text, auto option) { pid_lists_.push_back(read_process_ids(text, option)); });
    add_repeated("monitor", "URLS", with_server,
                 "monitoring ports, as [https://][USER:PASSWORD@]HOST:PORT with commas, in any "
                 "order: records each server's version, workers, idle mode and durability",
                 [this](auto text, auto) {
                   for (const std::string& each : split_at_commas(text))
                     result_.monitors.push_back(each);
                 });
    add_switch("histogram", bit(run_mode::latency),
               "also report all latencies as NANOSECONDS:COUNT, so that runs can be merged",
               result_.shows_histogram);
    add_switch("json", everywhere | reporting, "one JSON object instead of a table", result_.json);
    add("csv", "FILE", everywhere | reporting, "also write the figures to this file as CSV",
        [this](auto text, auto option) { result_.csv = checked_path(text, option); });
    add_help();
    close_group();
  }

  void add_jetstream() {
    jetstream_options& wanted = result_.jetstream;
    open_group("JetStream");
    add_number("clients", storing, "default 1; one connection each", wanted.clients, 1U, 65'535U);
    add_number("pending", storing,
               "calls that each client has under way; default 1 (with --rate: 4000 in all, or 2 "
               "fetches each). In object: chunks; default 16",
               wanted.pending, 1U, 1'000'000U);
    add_number("consumers", consuming,
               "default 1; each gets all messages, and its clients share them", wanted.consumers,
               1U, 100U);
    add_number("batch", consuming, "messages of one fetch; default 500, or fewer large ones",
               wanted.batch, 1U, 100'000U);
    add_number("puts", putting, "percentage of puts among the calls, the rest are gets; default 50",
               wanted.puts_percent, 0U, 100U);
    add_number("keys", putting, "default 10k (object: 16 objects to get), or as many as fit",
               wanted.keys, 1U, 1'000'000U);
    add_switch("dedup", bit(run_mode::stream), "give each message a Nats-Msg-Id of its own",
               wanted.deduplicates);
    add_duration("dedup-window", bit(run_mode::stream),
                 "the stream's duplicate_window, at most 10m; implies --dedup",
                 wanted.duplicate_window);
    add_switch("on-leader", storing, "all clients connect to that --server which is the leader",
               wanted.is_on_leader);
    add_number("replicas", storing | comparing, "default 1", wanted.replicas, 1U, 5U);
    add("storage", "TYPE", storing | comparing, "file (default) or memory",
        [&wanted](auto text, auto option) {
          wanted.is_in_memory = text == "memory";
          if (text != wanted.storage()) refuse(option, text, "file or memory");
        });
    add("domain", "NAME", storing | comparing, "the JetStream domain; default: the server's own",
        [&wanted](auto text, auto option) { wanted.domain = checked_domain(text, option); });
    add_number("max-bytes", storing | comparing,
               "the most that the stream may hold; default 256MiB. The limits of the account and "
               "the server can lower it",
               wanted.max_bytes, std::uint64_t{4096}, std::uint64_t{1} << 40U);
    close_group();
  }

  void add_comparison() {
    open_group("comparisons");
    add_repeated("load", "'MODE OPTIONS'", comparing,
                 "a load of your own in place of the built-in ones, such as 'request --rate 50k "
                 "--size 512'; may be repeated",
                 [this](auto text, auto) { load_texts_.emplace_back(text); });
    add("loads", "NAMES", comparing,
        "built-in loads: some of mixed,request,payload,latency,fanout,jetstream; default: all but "
        "jetstream",
        [this](auto text, auto option) { result_.loads = read_load_groups(text, option); });
    add_number("rounds", everywhere,
               "of compare, or of a run with --output; default 5; fewer than 3 rank no server",
               result_.rounds, 1U, 1000U);
    add("output", "DIRECTORY", everywhere | reporting,
        "for the page and the data, which replace those of an earlier run; default "
        "bench-DATE-TIME. It makes a single load run in rounds, and saves them for report",
        [this](auto text, auto) { result_.output = text; });
    close_group();
  }

  std::vector<std::string> load_texts_;
  std::vector<std::vector<int>> pid_lists_;
};

}  // namespace

bool options::uses_jetstream() const {
  return (bit(mode) & storing) != 0 || std::ranges::count(loads, "jetstream") > 0 ||
         std::ranges::any_of(own_loads, &options::uses_jetstream);
}

std::string options::run_tag() const {
  std::string tag = "-";
  for (unsigned shift = 0; shift < 24; shift += 4) tag += protocol::hex_digit_of(run_key >> shift);
  return tag;
}

std::string help_text(int argument_count, char** arguments) {
  char** const end = arguments + argument_count;
  char** const word = std::find_if_not(arguments + 1, end, asks_for_help);
  const mode_help* const only = word == end ? nullptr : help_of_mode(*word);
  options unused;
  std::ostringstream text;
  text << help_before_options(only);
  command_line(unused, only != nullptr ? bit(mode_named(only->name)) : ~mode_set{0}).print(text);
  text << help_after_options(only);
  return text.str();
}

std::optional<options> parse_options(int argument_count, char** arguments) {
  const std::vector<std::string> words(arguments + 1, arguments + argument_count);
  if (words.empty()) throw start_error("a mode is wanted; see wirebird-bench --help");
  if (asks_for_help(words[0])) return std::nullopt;
  refuse_nats_bench_command(words);
  options result = defaults_of(mode_named(words[0]));
  command_line line(result);
  if (!line.read({words.begin() + 1, words.end()}, false)) return std::nullopt;
  line.complete();
  result.control = std::make_shared<run_control>(!result.has_rounds());
  return result;
}

options parse_load(const options& comparison, const std::string& text) {
  try {
    const std::vector<std::string> words = boost::program_options::split_unix(text);
    // The first word may be an option with a password, which no error may repeat.
    if (words.empty() || words[0].starts_with('-')) throw start_error("it must begin with a mode");
    refuse_nats_bench_command(words);
    options result = defaults_of_load(mode_named(words[0]), comparison);
    command_line line(result);
    if (!line.read({words.begin() + 1, words.end()}, true))
      throw start_error("for help, run wirebird-bench " + words[0] + " --help");
    line.complete();
    return result;
  } catch (const std::runtime_error& error) {
    refuse("--load", std::to_string(comparison.own_loads.size() + 1), error.what());
  }
}

}  // namespace wirebird::load
