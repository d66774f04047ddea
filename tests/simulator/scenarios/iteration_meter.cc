// Measures the real cost of simulated iterations, for perf/run simulated_iterations.
//
// WIREBIRD_ITERATIONS names the output file. Its first line has the model's terms as
// NAME=PICOSECONDS. Each iteration adds 32-bit numbers: its real nanoseconds and the growth of each
// term. Callgrind counts the iterations whose indices WIREBIRD_COUNTED lists in ascending order.
#include "tests/simulator/nodes/cost_model.hh"

#include <cstdlib>
#include <fstream>
#include <sstream>

#include <sys/resource.h>
#include <valgrind/callgrind.h>

namespace wirebird::simulator {

namespace {

const char* environment(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

class iteration_meter final : public iteration_observer {
 public:
  iteration_meter() {
    installed = this;
    counted_ >> next_counted_;
  }

 private:
  void count_page_faults() {
    rusage usage{};
    getrusage(RUSAGE_THREAD, &usage);
    page_faults_.add(static_cast<std::uint64_t>(usage.ru_minflt) - page_faults_.value());
  }

  void before_iteration(const cost_model& costs) override {
    count_page_faults();
    terms_ = costs.terms();
    terms_.push_back({"page_fault", 0, &page_faults_});
    if (row_.empty()) {
      row_.resize(terms_.size() + 1);
      for (const cost_model::term& each : terms_)
        output_ << each.name << '=' << each.picoseconds << ' ';
      output_ << '\n';
    }
    for (std::size_t i = 0; i < terms_.size(); ++i)
      row_[i + 1] = static_cast<std::uint32_t>(terms_[i].count->value());
    if (index_ == next_counted_) CALLGRIND_START_INSTRUMENTATION;
    began_ = std::chrono::steady_clock::now();
  }

  void after_iteration(const cost_model&) override {
    row_[0] =
        static_cast<std::uint32_t>(duration(std::chrono::steady_clock::now() - began_).count());
    if (index_++ == next_counted_) {
      CALLGRIND_DUMP_STATS;
      CALLGRIND_STOP_INSTRUMENTATION;
      if (!(counted_ >> next_counted_)) std::_Exit(0);
    }
    count_page_faults();
    for (std::size_t i = 0; i < terms_.size(); ++i)
      row_[i + 1] = static_cast<std::uint32_t>(terms_[i].count->value()) - row_[i + 1];
    output_.write(reinterpret_cast<const char*>(row_.data()), std::ssize(row_) * 4);
  }

  std::ofstream output_{environment("WIREBIRD_ITERATIONS"), std::ios::binary};
  std::istringstream counted_{environment("WIREBIRD_COUNTED")};
  std::uint64_t next_counted_ = UINT64_MAX;
  std::uint64_t index_ = 0;
  counter page_faults_;
  std::vector<cost_model::term> terms_;  ///< of the running worker
  std::vector<std::uint32_t> row_;
  std::chrono::steady_clock::time_point began_;
};

iteration_meter meter;

}  // namespace

}  // namespace wirebird::simulator
