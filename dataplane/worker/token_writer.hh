#pragma once

#include "dataplane/broker/types/summaries.hh"
#include "protocol/plane/user_tokens.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::worker {

/// returns: the JSON object of protocol/plane/user_tokens.hh; empty if the row says everything.
[[nodiscard]] std::string details_of(const broker::session_summary&,
                                     const protocol::plane::connection_row&);

/// Writes the user tokens and long names of one worker's clients into the shared memory. The
/// worker's thread.
class token_writer {
 public:
  using record = protocol::plane::line_record;
  using closed_records = std::array<record, protocol::plane::closed_token_records>;

  token_writer() = default;
  token_writer(const record& open, const closed_records& closed) noexcept
      : open_(open), closed_(closed) {}

  void clear_open() noexcept { open_.clear(); }
  /// `details`: of details_of(). returns: false if they do not fit.
  bool add_open(std::uint64_t client, const std::string& details) noexcept;
  /// `row`: the number of the connection's row in the closed_ring, which holds `kept` rows.
  void add_closed(std::uint64_t client, const std::string& details, std::uint64_t row,
                  std::size_t kept) noexcept;

 private:
  record open_;
  closed_records closed_;
  std::size_t turn_ = 0;         ///< the record of `closed_` that is being filled
  std::uint64_t first_row_ = 0;  ///< of the first line in that record
};

}  // namespace wirebird::worker
