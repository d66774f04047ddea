#include "perf/load/comparison/output.hh"

#include "perf/load/comparison/data_files.hh"
#include "perf/load/comparison/page.hh"
#include "perf/load/comparison/saved_run.hh"
#include "perf/load/comparison/table.hh"
#include "perf/load/figures/csv.hh"

#include <iostream>
#include <string>

#include <unistd.h>

namespace wirebird::load {

void present(const comparison& all, const output_directory& directory, const options& settings) {
  const bool prints_json = settings.json;
  const std::vector<table_row> rows = rows_of(all);
  const table_texts texts = texts_of(all, rows);
  const std::string json = json_of(all, rows);
  const std::string page = directory.path_of(page_file);
  // A full pipe blocks this program, so the terminal comes last, but also after an error.
  const auto print = [&] {
    const bool is_for_scripts = isatty(STDOUT_FILENO) == 0;
    std::cout << (prints_json ? json : terminal_text_of(texts_of(all, rows, is_for_scripts)))
              << std::flush;
  };
  try {
    directory.remove_earlier_run();
    // This file comes first, because it tells a later run which of the others are results.
    write_output_file(directory.path_of(results_file), json);
    write_output_file(page, page_of(all, rows, texts));
    write_output_file(directory.path_of(table_file), csv_of(all, rows));
    if (all.mode != run_mode::report)
      write_output_file(directory.path_of(saved_run_file), saved_text_of(all));
    for (const compared_server& server : all.servers) {
      for (std::size_t load = 0; load < all.loads.size(); ++load) {
        const load_series& series = server.series[load];
        if (series.latency.count() == 0 || !series.failure.empty()) continue;
        write_output_file(directory.path_of(percentile_file_name(server.letter, all.loads[load])),
                          percentile_file_of(series.latency));
      }
    }
    if (!settings.csv.empty()) write_output_file(settings.csv, csv_of(all, rows));
  } catch (const start_error&) {
    print();
    throw;
  }
  print();
  (prints_json ? std::cerr : std::cout) << "\nThe page with the charts is " << page << "\n\n"
                                        << joined_text(texts.summary, "\n") << '\n'
                                        << std::flush;
}

}  // namespace wirebird::load
