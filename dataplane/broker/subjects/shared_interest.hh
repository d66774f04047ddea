#pragma once

#include "dataplane/broker/subjects/account.hh"
#include "dataplane/broker/subjects/subject_hash.hh"
#include "dataplane/crossing/interest_directory.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::broker {

/// A shared pattern has at most so many tokens in front of its last one.
inline constexpr std::size_t shared_prefix_tokens_max = 6;

/// The cells of the directory that cover the patterns which a subject could match.
struct pattern_stamp {
  [[nodiscard]] static pattern_stamp never_current() noexcept { return {.sum = 1}; }

  std::uint64_t sum = 0;  ///< of the cells, when the patterns were looked up
  std::uint8_t count = 0;
  /// Patterns with only a final wildcard need at most shared_prefix_tokens_max + 2 of these. If the
  /// rest is too few for the other patterns, one coarser cell stands for all with one first token.
  std::array<std::uint16_t, 11> cells{};
};

/// One worker's access to the plain interest that the server stores once for all workers
/// (crossing/INTEREST.md). It covers literal subjects, and short patterns that have a literal
/// token. The *shape* of a pattern is its length and the positions of its wildcards. A subject
/// matches at most one pattern of each shape, so one hash lookup for each shape that is in use with
/// its first token, or with `*` in that place, finds all matches.
class shared_interest {
 public:
  struct matches {
    std::vector<crossing::interest_holder> holders;  ///< of other workers; may have duplicates
    std::uint64_t literal_cell = 0;
    std::size_t width = 0;  ///< see match_result::remote_width()
    bool has_literal = false;
    pattern_stamp patterns;
    std::size_t uncompared = 0;  ///< see wildcard_trie::match()
  };

  /// `directory` is null for a single worker, and then only the static functions may be called.
  shared_interest(crossing::interest_directory* directory, const siphash_key& key,
                  unsigned worker) noexcept
      : directory_(directory), hash_(key), worker_(worker) {}

  /// Whether plain interest in this subject is shared. `subject`: as the subject table has it.
  [[nodiscard]] static bool covers(std::string_view subject) noexcept;
  /// returns: the subject of an entry, as the subject table has it.
  [[nodiscard]] static std::string subject_of(const crossing::interest_key&);

  [[nodiscard]] crossing::interest_directory& directory() const noexcept { return *directory_; }
  [[nodiscard]] unsigned worker() const noexcept { return worker_; }

  /// requires: covers(subject), and a holder of this worker.
  void set(std::string_view subject, const crossing::interest_holder&, bool is_wanted);

  // These take a subject as peers know it, and its hash in the account.
  /// The cell changes with the literal interest in the subject.
  [[nodiscard]] std::uint64_t literal_cell(std::uint64_t hash) const noexcept {
    return directory_->cells[hash % crossing::interest_directory::key_cells];
  }
  [[nodiscard]] static std::uint32_t version_in(std::uint64_t cell) noexcept {
    return static_cast<std::uint32_t>(cell >> 32U);
  }
  [[nodiscard]] static bool has_holders(std::uint64_t cell) noexcept {
    return static_cast<std::uint32_t>(cell) != 0;
  }
  [[nodiscard]] bool has_literal(std::string_view subject, std::uint64_t hash,
                                 account_id account) noexcept {
    found_.literal_cell = literal_cell(hash);
    return has_holders(found_.literal_cell) &&
           !directory_->table.find(worker_, {hash, account, subject}).empty();
  }
  /// returns: the version of the literal cell that the last has_literal() or match() has read.
  [[nodiscard]] std::uint32_t last_version() const noexcept {
    return version_in(found_.literal_cell);
  }
  /// lifetime: until the next match.
  [[nodiscard]] const matches& match(std::string_view subject, std::uint64_t hash, account_id);
  [[nodiscard]] bool is_current(const pattern_stamp& stamp) const noexcept {
    std::uint64_t sum = 0;
    for (const std::uint16_t cell : std::span(stamp.cells).first(stamp.count))
      sum += directory_->cells[cell];
    return sum == stamp.sum;
  }

 private:
  [[nodiscard]] std::size_t shape_cell_of(std::string_view subject, account_id) const noexcept;
  /// returns: the value of the cell, which becomes part of the stamp.
  std::uint64_t depend_on(std::size_t cell) noexcept;
  /// The same for a value that was read earlier.
  void depend_on(std::size_t cell, std::uint64_t value) noexcept;
  /// returns: whether the key has any holder.
  bool add_holders(const crossing::interest_key&);
  void match_patterns(std::string_view subject, account_id);
  /// Finds the patterns with an inner wildcard whose first token is `first`. That is the subject's
  /// first token or `*`. This leaves `spared_cells` of the stamp unused.
  void match_inner_patterns(std::string_view subject, account_id, std::string_view first,
                            int spared_cells);
  /// Spells in `pattern_` the one pattern of this shape that matches the subject.
  /// returns: false if it is too long to be shared. requires: the subject has enough tokens.
  [[nodiscard]] bool spell_pattern(std::string_view subject, std::string_view first, unsigned stars,
                                   bool is_open);

  crossing::interest_directory* directory_;
  subject_hash hash_;
  unsigned worker_;
  matches found_;
  std::string pattern_;  ///< for reuse
};

}  // namespace wirebird::broker
