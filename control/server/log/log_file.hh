#pragma once

#include "control/server/log/log_stream.hh"
#include "control/server/log/log_target.hh"
#include "dataplane/base/owned_descriptor.hh"
#include "dataplane/base/result.hh"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

namespace wirebird::agent {

/// The file, its size limit and the number of files. 0: no limit.
struct log_file_settings {
  std::string path;
  std::uint64_t size_limit = 0;  ///< bytes; a file that reaches it is renamed, and a new one begins
  std::uint64_t files_max = 0;   ///< including the current one; the oldest are deleted
};

/// Appends to a file, and creates it again after it was deleted.
class file_target final : public log_target {
 public:
  /// `file`: an open descriptor that now belongs to this object.
  file_target(log_file_settings, int file);
  [[nodiscard]] int write(const log_record&) override;

 private:
  /// returns: 0 or an errno.
  [[nodiscard]] int begin_anew();
  [[nodiscard]] int append(const log_record&);
  /// If the file cannot be renamed, it keeps growing and the next line tries again.
  void rotate(const log_record& last);
  void remove_oldest(log_record& notice);

  log_file_settings settings_;
  owned_descriptor file_;
  bool has_name_ = false;  ///< a regular file that can be deleted and moved
  std::uint64_t size_ = 0;
  line_stream lines_;
};

/// Opens or creates the file. It never waits: a FIFO without a reader is an error.
[[nodiscard]] result<std::unique_ptr<log_target>> open_log_file(const log_file_settings&);

/// Whether `name` is one that rotation gives to `file`: `file.YYYY.MM.DD.hh.mm.ss.nnnnnnnnn`.
[[nodiscard]] bool is_backup_of(std::string_view file, std::string_view name) noexcept;

}  // namespace wirebird::agent
