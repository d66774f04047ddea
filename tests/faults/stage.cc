#include "tests/faults/stage.hh"

#include "tests/faults/awake_cpus.hh"
#include "tests/faults/own_cpu.hh"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <optional>
#include <sstream>
#include <stdexcept>

#include <signal.h>
#include <unistd.h>

namespace wirebird::faults {

namespace {

constexpr std::size_t at(phase which) {
  return static_cast<std::size_t>(which);
}
static_assert(at(phase::quiet) + 1 == phases);

double ms_of(const load::histogram& spans, double percent) {
  return static_cast<double>(spans.percentile_ns(percent)) / 1e6;
}

std::string text_of(const std::map<std::string, std::uint64_t>& figures) {
  std::string text;
  for (const auto& [name, number] : figures) text += " " + name + "=" + std::to_string(number);
  return text;
}

std::map<std::string, std::uint64_t> as_map(
    const std::vector<std::pair<std::string, std::uint64_t>>& pairs) {
  return {pairs.begin(), pairs.end()};
}

void wait_until_passed(milliseconds span) {
  static_cast<void>(support::eventually([] { return false; }, span));
}

/// The end of a log, without the lines about each connection.
void show_log(const std::string& log) {
  constexpr std::size_t shown_lines_max = 20;
  std::vector<std::string> lines;
  std::istringstream text(log);
  for (std::string line; std::getline(text, line);)
    if (!line.empty() && line.find("Client connection") == std::string::npos) lines.push_back(line);
  std::cout << "---- log of the broker, the end of it ----\n";
  const std::size_t first = lines.size() - std::min(lines.size(), shown_lines_max);
  for (std::size_t i = first; i < lines.size(); ++i) std::cout << lines[i] << '\n';
  std::cout << "----\n";
}

/// A file that lives as long as this object.
class temporary_file {
 public:
  explicit temporary_file(const std::string& text) {
    path_ = "/tmp/wirebird-faults-XXXXXX";
    const int fd = ::mkstemp(path_.data());
    if (fd < 0) throw std::runtime_error("no temporary file");
    ::close(fd);
    std::ofstream(path_) << text;
  }
  ~temporary_file() { std::remove(path_.c_str()); }
  temporary_file(const temporary_file&) = delete;
  temporary_file& operator=(const temporary_file&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace

stage::stage(const scenario& which, const setting& how) : scenario_(which), setting_(how) {}

void stage::expect_counters(const std::vector<std::string>& names, std::uint64_t least,
                            std::uint64_t most) {
  expected_.push_back({names, least, most});
}

void stage::expect_no_stall(double delay_ms, const std::string& what) {
  constexpr double stall_ms = 3000;
  if (is_full())
    verdict_.expect(delay_ms < stall_ms, what + " is below 3 s: " + milliseconds_text(delay_ms));
}

void stage::start_broker() {
  std::vector<std::string> more;
  std::optional<temporary_file> file;
  if (scenario_.configuration != nullptr) {
    file.emplace(scenario_.configuration(setting_.size));
    more = {"-c", file->path()};
  }
  std::optional<own_cpu> cpu;
  if (is_full() && scenario_.own_cpu) cpu.emplace();
  if (cpu) std::ranges::move(cpu->arguments(), std::back_inserter(more));
  support::process_limits limits{.open_files = scenario_.open_files};
  if (is_full() && scenario_.memory_bytes != 0) {
    group_.emplace(scenario_.memory_bytes);
    limits.cgroup = group_->path();
    if (limits.cgroup.empty())  // then it is told
      more.insert(more.end(), {"--memory_limit", std::to_string(scenario_.memory_bytes)});
  }
  broker_ = std::make_unique<broker_process>(setting_.where, 0, more, limits);
  if (cpu) verdict_.figure(cpu->keep_off());
}

void stage::play() {
  const milliseconds baseline = is_full() ? seconds(3) : seconds(1);
  std::optional<awake_cpus> awake;
  if (is_full() && !awake.emplace().is_granted())
    verdict_.figure("idle CPUs may halt, because /dev/cpu_dma_latency is not writable");
  start_broker();
  verdict_.expect(wait_for_usage(
                      0, [](const figures& held) { return held.at("sessions") == 0; }, seconds(10)),
                  "the broker logs the resources in use when it is quiet");
  const figures before = usage(0);
  probe_ = std::make_unique<probe>(broker_->host(), broker_->port(), scenario_.newcomers);
  wait_until_passed(baseline);
  probe_->enter(phase::fault);
  scenario_.run(*this);
  probe_->enter(phase::quiet);
  wait_until_passed(milliseconds(500));
  probe_->stop(10 * load::nanoseconds_per_second);
  judge_probe();
  probe_.reset();
  judge_usage(before);
  judge_end();
}

// As told since the log was `from` bytes long.
stage::figures stage::usage(std::size_t from) {
  return as_map(support::figures_of(log().substr(from), "In use:"));
}

template <typename Condition>
bool stage::wait_for_usage(std::size_t from, Condition is_good, milliseconds limit) {
  const support::deadline end(limit);
  while (true) {
    const figures now = usage(from);
    if (!now.empty() && is_good(now)) return true;
    if (end.passed()) return false;
    wait_until_passed(milliseconds(50));
  }
}

// What the broker holds when all clients are gone is at most what it held before they came. A
// stack of our own has two timers that no client owns: one for all of TIME_WAIT, which a page that
// the server closed first leaves for a minute, and one for neighbours.
void stage::judge_usage(const figures& before) {
  const std::size_t from = log().size();
  figures allowed = before;
  if (setting_.where != support::transport::kernel) allowed["timers"] += 2;
  const auto is_back = [&allowed](const figures& held) {
    return std::ranges::all_of(
        held, [&allowed](const auto& each) { return each.second <= allowed.at(each.first); });
  };
  // A handshake whose RST was lost keeps its timer for 31 s.
  const bool back = wait_for_usage(from, is_back, seconds(40));
  verdict_.expect(back, "in use after:" + text_of(usage(from)) + "; before:" + text_of(before));
}

void stage::show(const std::string& title, const phase_figures& of) {
  verdict_.figure(title + ": " + std::to_string(static_cast<std::uint64_t>(of.rate())) +
                  " msg/s, delivery p50 " + milliseconds_text(ms_of(of.delivery, 50)) + ", p99.9 " +
                  milliseconds_text(ms_of(of.delivery, 99.9)) + ", max " +
                  milliseconds_text(ms_of(of.delivery, 100)) + "; request p99 " +
                  milliseconds_text(ms_of(of.round, 99)) + "; login p99 " +
                  milliseconds_text(ms_of(of.login, 99)) + "; own lateness p99.9 " +
                  milliseconds_text(ms_of(of.lateness, 99.9)));
}

void stage::judge_probe() {
  const phase_figures& calm = probe_->figures(phase::baseline);
  const phase_figures& hurt = probe_->figures(phase::fault);
  show("baseline", calm);
  show("fault   ", hurt);
  const std::vector<std::string> complaints = probe_->complaints();
  for (const std::string& complaint : complaints) verdict_.expect(false, complaint);
  if (complaints.empty())
    verdict_.expect(true, "the probe: all delivered once, in order, whole; all answered");
  if (scenario_.interrupts_probe) return;
  expect_no_stall(std::max(ms_of(hurt.delivery, 100), ms_of(hurt.round, 100)),
                  "the probe's slowest message or request");
  expect_no_stall(ms_of(hurt.login, 99), "p99 of the probe's logins");
}

void stage::judge_end() {
  verdict_.expect(broker_->child().is_running(), "the broker lives");
  broker_->child().signal(SIGINT);
  const auto status = broker_->child().wait();
  verdict_.expect(status && *status == support::exit_status{.code = 0, .signal = 0},
                  "the broker ends with exit code 0");
  const std::string text = log();
  const figures left = as_map(support::figures_of(text, "Leftovers:"));
  const bool none =
      !left.empty() && std::ranges::all_of(left, [](const auto& each) { return each.second == 0; });
  verdict_.expect(none, "left over at the end:" + text_of(left));
  figures counts = as_map(support::figures_of(text, "Counters:"));
  verdict_.figure("counters:" + text_of(counts));
  for (const expected_sum& wanted : expected_) {
    std::uint64_t sum = 0;
    std::string names;
    for (const std::string& name : wanted.names) {
      sum += counts[name];
      names += name + " ";
    }
    verdict_.expect(wanted.least <= sum && sum <= wanted.most,
                    "counted " + names + std::to_string(sum) + ", wanted " +
                        std::to_string(wanted.least) + " to " + std::to_string(wanted.most));
  }
  if (verdict_.failed() > 0) show_log(text);
}

}  // namespace wirebird::faults
