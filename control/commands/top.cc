// wirebird top
#include "control/commands/balancer/tier.hh"
#include "control/commands/command_line.hh"
#include "control/commands/commands.hh"

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <map>
#include <optional>
#include <thread>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <unistd.h>

namespace wirebird::commands {

namespace json = boost::json;
using control::host_port;

namespace {

using top_clock = std::chrono::steady_clock;

/// Figures of one server that only grow, and when they were true.
struct counts {
  std::uint64_t in_msgs = 0, out_msgs = 0, in_bytes = 0, out_bytes = 0;
  top_clock::time_point at{};
};

std::uint64_t count_in(const json::value& varz, std::string_view name) {
  const json::value* const found = varz.as_object().if_contains(name);
  boost::system::error_code no_number;
  return found != nullptr ? found->to_number<std::uint64_t>(no_number) : 0;
}

/// The servers' /varz, one row each.
class figures {
 public:
  /// returns: one JSON object for a server, with rates since the last call; nothing if it does not
  /// answer.
  std::optional<json::object> row_of(const control::server_entry& one) {
    json::value varz;
    try {
      control::http_client server({host_port::parse(one.monitor)});
      varz = json::parse(server.ask(boost::beast::http::verb::get, "/varz").body);
      if (!varz.is_object()) return std::nullopt;
    } catch (const std::exception&) {
      return std::nullopt;
    }
    const counts now{count_in(varz, "in_msgs"), count_in(varz, "out_msgs"),
                     count_in(varz, "in_bytes"), count_in(varz, "out_bytes"), top_clock::now()};
    const auto before = last_.try_emplace(one.id, now).first;
    const double seconds = std::chrono::duration<double>(now.at - before->second.at).count();
    const auto rate = [&](std::uint64_t counts::*which) {
      const std::uint64_t was = before->second.*which;
      const std::uint64_t is = now.*which;
      return seconds > 0 && is > was ? static_cast<std::uint64_t>(double(is - was) / seconds) : 0;
    };
    json::object row{{"server", one.name.empty() ? one.id : one.name},
                     {"connections", count_in(varz, "connections")},
                     {"subscriptions", count_in(varz, "subscriptions")},
                     {"mem", count_in(varz, "mem")},
                     {"slow_consumers", count_in(varz, "slow_consumers")},
                     {"in_msgs_rate", rate(&counts::in_msgs)},
                     {"out_msgs_rate", rate(&counts::out_msgs)},
                     {"in_bytes_rate", rate(&counts::in_bytes)},
                     {"out_bytes_rate", rate(&counts::out_bytes)}};
    before->second = now;
    return row;
  }

 private:
  std::map<std::string, counts> last_;
};

void print_head(bool is_terminal) {
  if (is_terminal) std::fputs("\033[H\033[J", stdout);
  std::printf("%-24s %8s %8s %8s %6s %12s %12s %9s %9s\n", "SERVER", "CLIENTS", "SUBS", "MEM MiB",
              "SLOW", "IN msg/s", "OUT msg/s", "IN MB/s", "OUT MB/s");
}

void print_row(const json::object& row) {
  const auto number = [&row](const char* name) { return row.at(name).to_number<double>(); };
  std::printf("%-24.24s %8.0f %8.0f %8.0f %6.0f %12.0f %12.0f %9.1f %9.1f\n",
              row.at("server").as_string().c_str(), number("connections"), number("subscriptions"),
              number("mem") / (1 << 20), number("slow_consumers"), number("in_msgs_rate"),
              number("out_msgs_rate"), number("in_bytes_rate") / 1e6,
              number("out_bytes_rate") / 1e6);
}

}  // namespace

int top(const std::vector<std::string>& arguments) {
  std::string server = "127.0.0.1:8222";
  std::uint64_t count = 0;
  bool as_json = false;
  command_line line("top", "Shows all servers of a cluster, anew every second. Ends by Ctrl-C.");
  line.add("server,s", value_of(server, "HOST:PORT"),
           "monitoring port of one of them (default: 127.0.0.1:8222)");
  line.add("count", value_of(count, "N"), "end after so many times");
  line.add("json", as_json, "a JSON object for each server and time");
  static_cast<void>(line.parse(arguments, 0, 0));
  monitored_tier all({host_port::parse(server)});
  figures now;
  for (std::uint64_t shown = 0; count == 0 || shown < count; ++shown) {
    const auto servers = all.look();  // it waits a second between two calls
    if (!as_json) print_head(isatty(STDOUT_FILENO) != 0);
    for (const control::server_entry& each : servers) {
      const std::optional<json::object> row = now.row_of(each);
      if (row && as_json) std::printf("%s\n", json::serialize(*row).c_str());
      if (row && !as_json) print_row(*row);
    }
    if (std::fflush(stdout) != 0) throw failure("cannot write the output");
  }
  return exit_done;
}

}  // namespace wirebird::commands
