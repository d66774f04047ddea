#include "perf/load/figures/csv.hh"

#include "perf/load/quantity.hh"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <string_view>

namespace wirebird::load {

namespace {

void write_with_mode(const std::string& path, const std::string& content, std::ios::openmode mode) {
  std::ofstream file(path, std::ios::binary | mode);
  if (!(file << content << std::flush))
    throw start_error("cannot write " + path + ": " + std::strerror(errno));
}

}  // namespace

std::string csv_line(std::span<const std::string> fields) {
  std::string line;
  for (const std::string& field : fields) {
    if (&field != fields.data()) line += ',';
    const bool needs_quotes = field.find_first_of(",\"\r\n") != field.npos;
    if (needs_quotes) line += '"';
    if (!field.empty() && std::string_view("=+-@\t\r").contains(field.front())) line += '\'';
    for (const char each : field) line.append(each == '"' ? 2 : 1, each);
    if (needs_quotes) line += '"';
  }
  return line + "\r\n";
}

void check_output_file(const std::string& path) {
  write_with_mode(path, "", std::ios::app);
}

void write_output_file(const std::string& path, const std::string& content) {
  write_with_mode(path, content, std::ios::trunc);
}

}  // namespace wirebird::load
