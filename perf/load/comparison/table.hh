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
  /// For each row: its title, a figure for each server, and a ratio for each but the first.
  std::vector<std::vector<std::string>> lines;
  std::vector<std::string> notes;  ///< what the marks such as [1] stand for
};

[[nodiscard]] table_texts texts_of(const comparison&, const std::vector<table_row>&);
[[nodiscard]] std::string terminal_text_of(const table_texts&);

}  // namespace wirebird::load
