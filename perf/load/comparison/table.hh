// The texts of a comparison that the terminal and the page share.
#pragma once

#include "perf/load/comparison/rows.hh"

#include <string>
#include <utility>
#include <vector>

namespace wirebird::load {

struct table_texts {
  std::vector<std::pair<std::string, std::string>> facts;  ///< the command, the servers and so on
  std::vector<std::string> header;
  /// For each row: its title, a figure for each server, a ratio for each but the first if there are
  /// ratios, and the verdict if there are several servers.
  std::vector<std::vector<std::string>> lines;
  std::vector<std::string> notes;  ///< what the marks such as [1] stand for
  std::vector<std::string> summary;
};

/// These three describe the set-up of a run, which must not be a report.
[[nodiscard]] std::string generator_text(const comparison&);
[[nodiscard]] std::string rounds_text(const comparison&);
[[nodiscard]] std::string jetstream_text(const comparison&);

/// `with_ratios`: the columns "B relative to A" and so on, which scripts may read.
[[nodiscard]] table_texts texts_of(const comparison&, const std::vector<table_row>&,
                                   bool with_ratios = false);
/// returns: all but the summary.
[[nodiscard]] std::string terminal_text_of(const table_texts&);

}  // namespace wirebird::load
