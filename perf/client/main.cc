// Measures one path from a publisher to a subscriber for perf/run client_library, and prints JSON.
#include "client/include/wirebird.hh"
#include "perf/client/path.hh"
#include "perf/load/figures/clock.hh"
#include "perf/load/figures/histogram.hh"

#include <csignal>
#include <cstdio>
#include <utility>
#include <vector>

#include <dlfcn.h>
#include <sched.h>
#include <sys/prctl.h>
#include <unistd.h>

namespace wirebird::paths {

namespace {

using load::nanoseconds;
using load::now_ns;

constexpr nanoseconds warm_up = 100'000'000, timeout = 10 * load::nanoseconds_per_second;

double percentile_us(const load::histogram& spans, double percent) {
  return static_cast<double>(spans.percentile_ns(percent)) / 1000;
}

void send_number(path& through, std::string& payload, std::int64_t number, bool more_follows) {
  std::memcpy(payload.data(), &number, sizeof number);
  through.send(payload, more_follows);
}

/// iceoryx and ZeroMQ drop messages until the subscription has spread.
void await_path(path& through, std::string& payload) {
  for (std::int64_t probe = 0; probe < 500; ++probe) {
    send_number(through, payload, probe, false);
    for (const nanoseconds end = now_ns() + 20'000'000; now_ns() < end; through.serve_publisher())
      if (through.receive() == probe) return;
  }
  throw std::runtime_error("no message arrives");
}

/// Open loop: a message counts from the moment at which it was due. A second histogram has only
/// the messages that entered an empty path on time, so a pause of the machine counts once in it.
void measure_latency(path& through, std::string& payload, nanoseconds duration,
                     nanoseconds interval) {
  constexpr std::int64_t in_flight_max = 200;  // below the queue of iceoryx
  const auto latency = std::make_unique<load::histogram>();
  const auto unqueued = std::make_unique<load::histogram>();
  std::int64_t last_unqueued = -1;
  const std::int64_t count = (warm_up + duration) / interval;
  const nanoseconds start = now_ns();
  for (std::int64_t sent = 0, received = 0; received < count;) {
    const nanoseconds now = now_ns() - start;
    require(now < duration + timeout, "the path does not take this rate");
    if (sent == received && now < sent * interval) continue;
    if (sent == received && now < sent * interval + 1000) last_unqueued = sent;
    while (sent < count && now >= sent * interval && sent - received < in_flight_max)
      send_number(through, payload, sent++, false);
    for (std::optional<std::int64_t> number; received < sent && (number = through.receive());) {
      require(*number == received++, "a message was lost");
      const nanoseconds taken = now_ns() - start - *number * interval;
      if (*number * interval < warm_up) continue;
      latency->record(taken);
      if (*number == last_unqueued) unqueued->record(taken);
    }
    if (sent == received) through.serve_publisher();
  }
  std::printf(
      "{\"latency_p50_us\": %.3f, \"latency_p99_us\": %.3f, \"unqueued_p50_us\": %.3f, "
      "\"unqueued_p99_us\": %.3f, \"latency_histogram_ns\": \"%s\"}\n",
      percentile_us(*latency, 50), percentile_us(*latency, 99), percentile_us(*unqueued, 50),
      percentile_us(*unqueued, 99), latency->buckets_text().c_str());
}

/// Closed loop, in batches of 64 KiB with up to 512 KiB on their way.
void measure_rate(path& through, std::string& payload, nanoseconds duration) {
  const std::int64_t batch = std::max<std::int64_t>(64 * 1024 / std::ssize(payload), 1);
  std::int64_t sent = 0, received = 0, before = 0;
  for (const nanoseconds length : {warm_up, duration}) {
    before = received;
    for (const nanoseconds end = now_ns() + length; now_ns() < end;) {
      if (sent - received > 7 * batch)
        through.serve_publisher();
      else
        for (std::int64_t i = 1; i <= batch; ++i) send_number(through, payload, sent++, i < batch);
      while (const auto number = through.receive())
        require(*number == received++, "a message was lost");
    }
  }
  std::printf("{\"per_second\": %.0f}\n",
              static_cast<double>(received - before) / load::seconds_of(duration));
}

/// Quiet clients take turns in sending a message to themselves, while `busy` carries a message in
/// each `interval`. This thread drives both.
void measure_quiet_clients(path& busy, std::string& payload, nanoseconds duration,
                           nanoseconds interval, const char* url) {
  // Each client pauses for 112 ms, and a worker polls a ring for 100 ms. More than 16 rings,
  // including the busy pair, would shorten that time. The pause is no multiple of the interval, so
  // that the messages meet the busy pair in every phase.
  constexpr std::size_t client_count = 14;
  constexpr nanoseconds pause = 8'001'300, first_cycle = client_count * pause;
  std::vector<std::unique_ptr<path>> clients(client_count);
  for (std::size_t i = 0; i < client_count; ++i)
    clients[i] = through_one_connection(url, "quiet." + std::to_string(i));
  const auto round_trips = std::make_unique<load::histogram>();
  const nanoseconds measured_from = now_ns() + first_cycle + warm_up,
                    end = measured_from + duration;
  nanoseconds busy_due = now_ns(), asked_at = busy_due;
  std::int64_t sent = 0, received = 0;
  path* waiting = nullptr;
  for (std::size_t turn = 0; waiting != nullptr || sent > received || asked_at < end;) {
    const nanoseconds now = now_ns();
    require(now < end + timeout, "a message does not arrive");
    if (waiting == nullptr && now >= asked_at + pause) {
      waiting = clients[turn++ % client_count].get();
      asked_at = now;
      waiting->send(payload, false);
    }
    if (waiting != nullptr && waiting->receive()) {
      if (asked_at >= measured_from) round_trips->record(now_ns() - asked_at);
      waiting = nullptr;
    }
    if (sent > received) {
      if (const auto number = busy.receive()) require(*number == received++, "a message was lost");
    } else if (now >= busy_due) {
      send_number(busy, payload, sent++, false);
      busy_due = std::max(busy_due + interval, now);
    }
  }
  std::printf("{\"samples\": %s, \"round_trip_p50_us\": %.3f}\n",
              std::to_string(round_trips->count()).c_str(), percentile_us(*round_trips, 50));
}

/// Prints the file of the libwirebird that the dynamic linker has chosen.
void print_library() {
  Dl_info found{};
  require(dladdr(dlsym(RTLD_DEFAULT, "wirebird_publish"), &found) != 0, "libwirebird is missing");
  std::puts(found.dli_fname);
}

/// Keeps idle subscribers until standard input ends.
void hold_idle_clients(const char* url, std::size_t count) {
  std::vector<connection> clients(count);
  for (connection& each : clients) {
    each.connect(url);
    each.subscribe("idle");
    each.check(each.flush(std::chrono::seconds(10)));
  }
  std::puts("connected");
  std::fflush(stdout);
  std::getchar();
}

void run(std::vector<const char*> words) {
  if (words.size() == 3 && words[0] == std::string_view("idle"))
    return hold_idle_clients(words[1], std::stoul(words[2]));
  if (words.size() == 1 && words[0] == std::string_view("library")) return print_library();
  const bool is_quiet = !words.empty() && words[0] == std::string_view("quiet");
  require(is_quiet ? words.size() == 6 : words.size() == 5 || words.size() == 7,
          "usage: client_path latency|light|rate BYTES SECONDS "
          "library|libnats|zeromq|iceoryx|rings URL "
          "[NIC IP], client_path quiet BYTES SECONDS library URL QUIET_URL, "
          "client_path idle URL COUNT, or client_path library");
  const char* const quiet_url = is_quiet ? std::exchange(words[5], nullptr) : nullptr;
  words.resize(7);
  std::string payload(std::max(std::stoul(words[1]), sizeof(std::int64_t)), 'x');
  const std::string_view mode = words[0], kind = words[3];
  std::unique_ptr<path> through;
  if (kind == "library") through = through_library(words[4], words[5], words[6]);
  if (kind == "libnats") through = through_libnats(words[4]);
  if (kind == "zeromq") through = through_zeromq(words[4]);
  if (kind == "iceoryx") through = through_iceoryx(payload.size());
  if (kind == "rings") through = through_bare_rings(payload.size());
  require(through && (is_quiet || mode == "rate" || mode == "latency" || mode == "light"),
          "unknown mode or path");
  await_path(*through, payload);
  const auto duration = static_cast<nanoseconds>(std::stod(words[2]) * 1e9);
  if (mode == "rate") return measure_rate(*through, payload, duration);
  const nanoseconds interval = mode == "light" ? 200'000 : 50'000;
  if (is_quiet) return measure_quiet_clients(*through, payload, duration, interval, quiet_url);
  measure_latency(*through, payload, duration, interval);
}

}  // namespace

void start_relay(const std::function<void()>& relay) {
  const pid_t parent = getpid(), child = fork();
  require(child >= 0, "cannot start the relay");
  if (child > 0) return;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  cpu_set_t core;
  CPU_ZERO(&core);
  CPU_SET(0, &core);
  if (getppid() == parent && sched_setaffinity(0, sizeof core, &core) == 0) relay();
  _exit(1);
}

}  // namespace wirebird::paths

int main(int argc, char** argv) {
  try {
    wirebird::paths::run({argv + 1, argv + argc});
  } catch (const std::exception& why) {
    std::fprintf(stderr, "client_path: %s\n", why.what());
    return 1;
  }
}
