#include "perf/load/options.hh"

#include "perf/load/option_rules.hh"
#include "perf/load/run/run_control.hh"
#include "perf/load/usage.hh"
#include "protocol/hex.hh"
#include "protocol/spelling.hh"

#include <algorithm>
#include <cstring>
#include <functional>
#include <limits>
#include <sstream>
#include <utility>
#include <vector>

#include <boost/program_options.hpp>

namespace wirebird::load {

namespace {

namespace po = boost::program_options;

constexpr auto connections_max = std::uint32_t{1'000'000};
constexpr auto endless = std::numeric_limits<std::int64_t>::max();

bool asks_for_help(std::string_view word) {
  return word == "--help" || word == "-h" || word == "help";
}

// The options, one entry each: name, modes, what it sets, and its line in --help.
class command_line {
 public:
  // `listed`: options that mean nothing in these modes are left out.
  explicit command_line(options& result, mode_set listed = everywhere)
      : result_(result), listed_(listed) {
    add_where();
    add_credentials();
    add_what();
    add_how_long();
    add_how();
    add_jetstream();
    add_comparison();
  }

  // throws: start_error.
  bool read(const std::vector<std::string>& words) {
    using style = po::command_line_style::style_t;
    po::variables_map found;
    try {
      po::command_line_parser parser(words);
      parser.options(all_).style(style::unix_style & ~style::allow_guessing);
      const po::positional_options_description none;
      if (result_.mode != run_mode::compare) parser.positional(none);
      const po::parsed_options parsed = parser.run();
      po::store(parsed, found);
      for (const po::option& each : parsed.options) note_word(each);
      if (found.count("help") > 0) return false;
      refuse_what_means_nothing(found);
      po::notify(found);
      for (const std::string name : {"replicas", "storage", "domain", "max-bytes"})
        if (found.count(name) > 0 && !result_.uses_jetstream())
          refuse("--" + name, "", "has no meaning without --loads jetstream");
      if (found.count("subject") > 0) result_.jetstream.subject = result_.subject;
      if (found.count("publisher-subject") == 0) result_.publisher_subject = result_.subject;
      if (found.count("publisher-login") == 0) result_.publisher_login = result_.login;
    } catch (const po::unknown_option& error) {
      refuse_unknown(error.get_option_name());
    } catch (const po::error& error) {
      throw start_error(std::string(error.what()) + "; see wirebird-bench --help");
    }
    return true;
  }
  void print(std::ostream& out) const { out << all_; }

 private:
  static constexpr unsigned line_length = 100;
  using setter = std::function<void(std::string_view text, std::string_view option)>;

  void note_word(const po::option& given) {
    if (given.string_key.empty()) return result_.compared_urls.push_back(given.value.at(0));
    result_.shown_options += " --" + given.string_key;
    for (const std::string& value : given.value)
      result_.shown_options += is_secret_option(given.string_key) ? " REDACTED" : " " + value;
  }
  [[nodiscard]] std::string hint_for(const std::string& name) const {
    const std::string own(own_name_for(name, result_.mode));
    return own.empty() ? "" : "; for this option of the NATS tools, use --" + own;
  }
  [[noreturn]] void refuse_unknown(const std::string& word) const {
    const std::string token = word.substr(0, word.find('='));  // the value may be a password
    const std::string name(protocol::option_name_in(token));
    const std::string text = "unrecognised option '" + token + "'";
    if (const std::string hint = hint_for(name); !hint.empty()) throw start_error(text + hint);
    protocol::nearest_name nearest(name);
    for (const auto& each : all_.options()) nearest.consider(each->long_name());
    throw start_error(
        text + (nearest.best().empty() ? "; see wirebird-bench --help" : nearest.hint("--")));
  }

  void add(const char* name, const char* value, mode_set meaning, const char* help, setter set) {
    if ((meaning & listed_) == 0) return;
    const std::string option = "--" + std::string(name, std::strcspn(name, ","));
    auto* text = po::value<std::string>()->value_name(value)->notifier(
        [option, set = std::move(set)](const std::string& given) { set(given, option); });
    group_->add_options()(name, text, help);
    meaning_.emplace_back(option.substr(2), meaning);
  }
  // The code of the other commands interprets these two kinds.
  void add_shared(const char* name, const char* value, const char* help,
                  mode_set meaning = with_server) {
    add(name, value, meaning, help, [this](auto text, auto option) {
      result_.connect_words.emplace_back(option);
      result_.connect_words.emplace_back(text);
    });
  }
  void add_shared_switch(const char* name, const char* help) {
    if ((with_server & listed_) == 0) return;
    const auto pass_on = [this, name](bool) {
      result_.connect_words.push_back(std::string("--") + name);
    };
    group_->add_options()(
        name, po::value<bool>()->zero_tokens()->implicit_value(true)->notifier(pass_on), help);
    meaning_.emplace_back(name, with_server);
  }
  void add_switch(const char* name, mode_set meaning, const char* help, bool& target) {
    if ((meaning & listed_) == 0) return;
    group_->add_options()(name, po::value<bool>(&target)->zero_tokens()->implicit_value(true),
                          help);
    meaning_.emplace_back(name, meaning);
  }
  template <typename Number>
  void add_number(const char* name, mode_set meaning, const char* help, Number& target,
                  Number least, Number most) {
    add(name, "N", meaning, help, [&target, least, most](auto text, auto option) {
      target = parse_bounded(text, option, least, most);
    });
  }
  void add_duration(const char* name, mode_set meaning, const char* help, nanoseconds& target) {
    add(name, "TIME", meaning, help,
        [&target](auto text, auto option) { target = parse_duration(text, option); });
  }
  void open_group(const char* title) { group_.emplace(title, line_length); }
  void close_group() {
    if (!group_->options().empty()) all_.add(*group_);
  }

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
    add_number("subjects", publishing | probing,
               "default 1; with more, publisher and subscriber I use subject I modulo N",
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
               "payload bytes; default 128, at least 8 (latency: 16); k M and KiB MiB are known",
               result_.size_bytes, std::size_t{8}, std::size_t{64} << 20U);
    add_number(
        "max-size", verifying,
        "the largest payload of verify; default 1MiB, or the server's max_payload if that is less",
        result_.size_max, std::size_t{1}, std::size_t{64} << 20U);
    add_number("connections", verifying, "in the last phase of verify; default 512",
               result_.connections, 2U, 10'000U);
    add_number("mtu", verifying, "verify covers this MTU besides the usual ones; default 9216",
               result_.mtu, std::size_t{576}, std::size_t{65'535});
    add("rate", "N", bit(run_mode::latency) | (storing & ~consuming),
        "messages per second over all publishers; default 100k (stream, kv: closed loop)",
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
    add("server-pid", "PID", with_one_server & ~verifying,
        "also report the server's CPU time and, where the kernel permits perf events, its cycles "
        "and instructions per delivered message. Commas join several processes. In stream, consume "
        "and kv, child processes count too",
        [this](auto text, auto option) { result_.server_pids = read_process_ids(text, option); });
    add_switch("histogram", bit(run_mode::latency),
               "also report all latencies as NANOSECONDS:COUNT, so that runs can be merged",
               result_.shows_histogram);
    add_switch("json", everywhere, "one JSON object instead of a table", result_.json);
    group_->add_options()("help,h", "this text");
    close_group();
  }

  void add_jetstream() {
    jetstream_options& wanted = result_.jetstream;
    open_group("JetStream");
    add_number("clients", storing, "default 1; one connection each", wanted.clients, 1U, 65'535U);
    add_number("pending", storing,
               "calls that each client has under way; default 1 (with --rate: 4000 in all)",
               wanted.pending, 1U, 1'000'000U);
    add_number("consumers", consuming,
               "default 1; each gets all messages, and its clients share them", wanted.consumers,
               1U, 100U);
    add_number("batch", consuming, "messages of one fetch; default 500, or fewer large ones",
               wanted.batch, 1U, 100'000U);
    add_number("puts", putting, "percentage of puts among the calls, the rest are gets; default 50",
               wanted.puts_percent, 0U, 100U);
    add_number("keys", putting, "default 10k, or as many as fit", wanted.keys, 1U, 1'000'000U);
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
    open_group("compare");
    add_number("rounds", comparing, "default 5; fewer than 3 rank no server", result_.rounds, 1U,
               1000U);
    add("loads", "NAMES", comparing,
        "some of mixed,request,payload,latency,fanout,jetstream; default: all but jetstream",
        [this](auto text, auto option) { result_.loads = read_load_groups(text, option); });
    add("output", "DIRECTORY", comparing, "for the page and the data; default bench-DATE-TIME",
        [this](auto text, auto) { result_.output = text; });
    close_group();
  }

  // An option that would be ignored is refused: the user expects something of it.
  void refuse_what_means_nothing(const po::variables_map& found) const {
    for (const auto& [name, meaning] : meaning_) {
      if (found.count(name) > 0 && (meaning & bit(result_.mode)) == 0) {
        refuse("--" + name, "",
               "has no meaning in mode " + std::string(name_of(result_.mode)) + hint_for(name));
      }
    }
  }

  options& result_;
  mode_set listed_;
  std::optional<po::options_description> group_;  // that is being filled
  po::options_description all_{line_length};
  std::vector<std::pair<std::string, mode_set>> meaning_;
};

}  // namespace

bool options::uses_jetstream() const {
  return (bit(mode) & storing) != 0 || std::ranges::count(loads, "jetstream") > 0;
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
  command_line(unused, only != nullptr ? bit(mode_named(only->name)) : everywhere).print(text);
  text << help_after_options(only);
  return text.str();
}

std::optional<options> parse_options(int argument_count, char** arguments) {
  const std::vector<std::string> words(arguments + 1, arguments + argument_count);
  if (words.empty()) throw start_error("a mode is wanted; see wirebird-bench --help");
  if (asks_for_help(words[0])) return std::nullopt;
  refuse_nats_bench_command(words);
  options result = defaults_of(mode_named(words[0]));
  if (!command_line(result).read({words.begin() + 1, words.end()})) return std::nullopt;
  check_together(result);
  if (result.uses_jetstream())
    result.control = std::make_shared<run_control>(result.mode != run_mode::compare);
  return result;
}

}  // namespace wirebird::load
