// What a comparison has measured so far. All texts in it have passed safe_text().
#pragma once

#include "perf/load/comparison/plan.hh"
#include "perf/load/figures/histogram.hh"
#include "perf/load/figures/report.hh"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

struct round_result {
  /// The rate is always there. A percentile is missing if it has too few samples.
  std::map<row_figure, double> figures{};
  bool is_saturated = false;
  std::optional<flaw> defect{};
  std::size_t clients_on_leader = 0;  ///< of a JetStream load
};

/// The rounds of one server under one load.
struct load_series {
  std::vector<round_result> rounds;
  /// Rounds that have left this step of the ladder out, because a lower rate was too much.
  std::size_t rounds_left_out = 0;
  histogram latency;        ///< of all rounds
  std::string failure;      ///< a fault, or why the load could not run
  std::string skipped;      ///< why the clients of the fan-out were too many; that is no fault
  bool is_recorded = true;  ///< false if a saved run has not had this load

  /// Takes the faults, or else the figures, of a run.
  void add(const planned_load&, const report& run);
};

struct compared_node {
  std::string url;  ///< that leads to it
  std::string program;
  std::string name{};
  std::string cluster{};
  bool is_secure = false;    ///< the connection has negotiated TLS
  bool is_balanced = false;  ///< its URL leads to other nodes too
  server_conditions conditions{};
};

/// One contender: a single server, or the nodes of a cluster.
struct compared_server {
  char letter = 'A';
  std::string url{};  ///< without the login; commas separate several
  std::string program{};
  std::string name{};
  std::string outage{};               ///< why it gets no further load
  std::vector<load_series> series{};  ///< one for each load
  std::vector<compared_node> nodes{};
  std::string obstacle = "no answer";  ///< stands for `program` if that is unknown
  std::string saved_in{};              ///< in a report: the directory of its run

  /// Whether all nodes acknowledge only what is on the disk; nothing unless all have reported that.
  [[nodiscard]] std::optional<bool> is_durable() const;
  /// Whether it is a node of a cluster whose other nodes get no clients.
  [[nodiscard]] bool is_measured_alone() const {
    return nodes.size() == 1 && !nodes.front().cluster.empty();
  }
  /// returns: such as "A: nats-server 2.15.1 (east)" or "B: Wirebird 0.6.0 (3 nodes)".
  [[nodiscard]] std::string label() const;
};

struct comparison {
  run_mode mode = run_mode::compare;  ///< of the command
  std::string command;
  std::string date;
  std::string machine;  ///< of the generator
  std::size_t threads = 1;
  double jitter_max_us = 0;
  double jitter_percent = 0;  ///< of the time, other work had the generator's CPU
  std::size_t rounds = 0;
  run_times times;
  bool was_interrupted = false;
  std::vector<planned_load> loads;
  jetstream_options jetstream;
  std::vector<compared_server> servers;
  // A report has these two in place of the generator, the rounds and the times.
  std::vector<std::string> saved_runs;   ///< a sentence on each
  std::vector<std::string> differences;  ///< between their set-ups

  [[nodiscard]] bool has_built_in_jetstream() const;
  /// returns: what a verdict on writes to a disk must add, such as "only A is durable"; nothing if
  /// the servers are known to be alike in that.
  [[nodiscard]] std::string durability_caveat() const;
  [[nodiscard]] bool has_jetstream() const;
  /// Whether all rows were measured without a fault.
  [[nodiscard]] bool is_complete() const;
  /// returns: how the contenders' set-ups differ, such as "only B uses TLS".
  [[nodiscard]] std::vector<std::string> inequalities() const;
};

}  // namespace wirebird::load
