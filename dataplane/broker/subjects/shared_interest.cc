#include "dataplane/broker/subjects/shared_interest.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/types/link_class.hh"
#include "protocol/subject.hh"

#include <algorithm>
#include <bit>
#include <tuple>

namespace wirebird::broker {
namespace {

/// Each change copies a bucket with the texts of all its entries.
constexpr std::size_t shared_subject_bytes_max = 512;
/// A lookup repeats while the keys that it reads are changing, but it must end. It then returns
/// the holders of all its passes, which no cache keeps.
constexpr unsigned shared_lookups_max = 8;

/// The key of a pattern is its prefix, and its context holds the wildcard above the account. The
/// key of a pattern with an inner wildcard is all of it, and has this mark in place of the
/// wildcard.
constexpr unsigned wildcard_shift = 40;
constexpr char whole_pattern_mark = '.';

/// The bit of a shape cell that stands for all shapes with an inner wildcard.
constexpr std::uint64_t inner_shapes_bit = 1;
/// All shape cells get this bit with the first pattern that begins with `*`. Until then, no lookup
/// has to read the shape cell of that token.
constexpr std::uint64_t leading_star_bit = 2;
// The offsets of the inner cells that have the bits of shapes. A shape is open if it ends with `>`.
// The closed shapes of the greatest length continue in a second cell.
constexpr std::size_t closed_shapes_offset = 1;
constexpr std::size_t open_shapes_offset = 3;
constexpr unsigned shapes_per_cell = 64;

static_assert(1U << shared_prefix_tokens_max == shapes_per_cell);
static_assert(crossing::interest_directory::all_cells <= UINT16_MAX + 1);
static_assert(std::tuple_size_v<decltype(pattern_stamp::cells)> >= shared_prefix_tokens_max + 4);

std::uint64_t context_of_pattern(char wildcard, account_id account) noexcept {
  return static_cast<std::uint64_t>(wildcard) << wildcard_shift | account;
}

/// Longer prefixes have higher bits.
std::uint64_t shape_bit(std::size_t prefix_tokens, char wildcard) noexcept {
  return std::uint64_t{wildcard == '*' ? 1U : 2U} << 2 * prefix_tokens;
}

bool ends_with_wildcard(std::string_view subject) noexcept {
  return subject.ends_with(".*") || subject.ends_with(".>");
}

/// Whether a wildcard precedes the last token. requires: a valid subscription.
bool has_inner_wildcard(std::string_view subject) noexcept {
  return subject.starts_with("*.") || subject.contains(".*.");
}

/// returns: a 1 for the first token, followed by a bit for each further one, which is set for `*`.
/// A final `>` has no bit.
unsigned stars_of(std::string_view pattern) noexcept {
  unsigned stars = 0;
  for (const std::string_view token : protocol::tokens(pattern))
    if (token != ">") stars = 2 * stars + (stars == 0 || token == "*" ? 1 : 0);
  return stars;
}

/// returns: the bits of an inner cell whose stars_of() describe at most so many tokens.
std::uint64_t shapes_up_to(std::size_t tokens) noexcept {
  return tokens >= shared_prefix_tokens_max ? UINT64_MAX : (std::uint64_t{1} << (1U << tokens)) - 1;
}

std::size_t first_inner_cell_of(std::size_t shape_cell) noexcept {
  using directory = crossing::interest_directory;
  return directory::key_cells + directory::shape_cells +
         (shape_cell - directory::key_cells) * directory::inner_cells_per_shape_cell;
}

/// The load keeps the cache line shared when the bit is set already.
void add_shape_bit(std::atomic<std::uint64_t>& cell, std::uint64_t bit) noexcept {
  if ((cell & bit) == 0) cell |= bit;
}

/// The last cell gets the bit last, so each writer that finds it there knows that all have it.
void add_leading_star_bits(crossing::interest_directory& directory) noexcept {
  const auto shape_cells = std::span(directory.cells)
                               .subspan(crossing::interest_directory::key_cells,
                                        crossing::interest_directory::shape_cells);
  if ((shape_cells.back() & leading_star_bit) != 0) return;
  for (std::atomic<std::uint64_t>& each : shape_cells) add_shape_bit(each, leading_star_bit);
}

}  // namespace

bool shared_interest::covers(std::string_view subject) noexcept {
  subject = plain_subject(subject);
  if (subject.size() > shared_subject_bytes_max) return false;
  // Workers look these subjects up in their own tables, without a match.
  if (subject.starts_with("_GR_.") || subject.starts_with(loop_detection_prefix) ||
      subject.starts_with("$JS."))
    return false;
  if (!protocol::has_wildcard(subject)) return true;
  // An account has few patterns that consist only of wildcards, and they match most subjects.
  return !subject.starts_with('$') && subject.find_first_not_of("*>.") != subject.npos &&
         protocol::count_tokens(subject) <= shared_prefix_tokens_max + 1;
}

std::string shared_interest::subject_of(const crossing::interest_key& key) {
  std::string buffer;
  std::string subject(table_subject(key.text, static_cast<account_id>(key.context), buffer));
  const auto wildcard = static_cast<char>(key.context >> wildcard_shift);
  if (wildcard != 0 && wildcard != whole_pattern_mark) subject.append({'.', wildcard});
  return subject;
}

std::size_t shared_interest::shape_cell_of(std::string_view subject,
                                           account_id account) const noexcept {
  const std::string_view first = subject.substr(0, protocol::first_token_size(subject));
  return crossing::interest_directory::key_cells +
         hash_(first, account) % crossing::interest_directory::shape_cells;
}

void shared_interest::set(std::string_view subject, const crossing::interest_holder& holder,
                          bool is_wanted) {
  WIREBIRD_ASSERT(covers(subject));
  const account_id account = account_of(subject);
  crossing::interest_key key{0, account, plain_subject(subject)};
  auto& cells = directory_->cells;
  std::atomic<std::uint64_t>* inner_summary = nullptr;
  if (has_inner_wildcard(key.text)) {
    key.context = context_of_pattern(whole_pattern_mark, account);
    const std::size_t shape_cell = shape_cell_of(key.text, account);
    const std::size_t first_cell = first_inner_cell_of(shape_cell);
    const std::size_t offset = key.text.ends_with(".>") ? open_shapes_offset : closed_shapes_offset;
    const unsigned stars = stars_of(key.text);
    add_shape_bit(cells[first_cell + offset + stars / shapes_per_cell],
                  std::uint64_t{1} << stars % shapes_per_cell);
    if (key.text.starts_with("*."))
      add_leading_star_bits(*directory_);
    else
      add_shape_bit(cells[shape_cell], inner_shapes_bit);
    inner_summary = &cells[first_cell];
  } else if (ends_with_wildcard(key.text)) {
    key.context = context_of_pattern(subject.back(), account);
    key.text.remove_suffix(2);
    add_shape_bit(cells[shape_cell_of(key.text, account)],
                  shape_bit(protocol::count_tokens(key.text), subject.back()));
  }
  key.hash = hash_(key.text, key.context);
  const int added = directory_->table.set(key, holder, is_wanted);
  const auto change = static_cast<std::uint64_t>((std::int64_t{1} << 32U) + added);
  cells[key.hash % crossing::interest_directory::key_cells] += change;
  if (inner_summary != nullptr) *inner_summary += change;
  ++directory_->changes;
}

inline void shared_interest::depend_on(std::size_t cell, std::uint64_t value) noexcept {
  pattern_stamp& stamp = found_.patterns;
  WIREBIRD_ASSERT(stamp.count < stamp.cells.size());
  stamp.cells[stamp.count++] = static_cast<std::uint16_t>(cell);
  stamp.sum += value;
}

inline std::uint64_t shared_interest::depend_on(std::size_t cell) noexcept {
  const std::uint64_t value = directory_->cells[cell];
  depend_on(cell, value);
  return value;
}

bool shared_interest::add_holders(const crossing::interest_key& key) {
  const auto holders = directory_->table.find(worker_, key);
  std::uint8_t width_log = 0;
  for (const crossing::interest_holder& one : holders) {
    if (one.worker == worker_) continue;
    found_.holders.push_back(one);
    width_log = std::max(width_log, one.width_log);
  }
  if (width_log != 0) found_.width += std::size_t{1} << width_log;
  return !holders.empty();
}

inline void shared_interest::match_patterns(std::string_view subject, account_id account) {
  found_.patterns = {};
  found_.uncompared = subject.size();
  std::uint64_t shapes = depend_on(shape_cell_of(subject, account));
  if (shapes == 0) return;
  if (subject.starts_with('$')) shapes &= leading_star_bit;
  if (shapes == 0 || !protocol::is_well_formed(subject)) return;
  const std::string_view first = subject.substr(0, protocol::first_token_size(subject));
  std::size_t dot = first.size();
  for (std::size_t tokens = 1; dot < subject.size() && shapes >= shape_bit(tokens, '*'); ++tokens) {
    const std::string_view prefix = subject.substr(0, dot);
    const std::string_view rest = subject.substr(dot + 1);
    const auto look_up = [&](char wildcard) {
      if ((shapes & shape_bit(tokens, wildcard)) == 0) return;
      found_.uncompared = rest.size();
      const std::uint64_t context = context_of_pattern(wildcard, account);
      const std::uint64_t hash = hash_(prefix, context);
      if (has_holders(depend_on(hash % crossing::interest_directory::key_cells)))
        add_holders({hash, context, prefix});
    };
    look_up('>');
    dot += 1 + protocol::first_token_size(rest);
    if (dot == subject.size()) look_up('*');
  }
  if ((shapes & inner_shapes_bit) != 0) match_inner_patterns(subject, account, first, 1);
  if ((shapes & leading_star_bit) != 0) match_inner_patterns(subject, account, "*", 0);
}

[[gnu::noinline]] void shared_interest::match_inner_patterns(std::string_view subject,
                                                             account_id account,
                                                             std::string_view first,
                                                             int spared_cells) {
  const std::size_t first_cell = first_inner_cell_of(shape_cell_of(first, account));
  const auto& cells = directory_->cells;
  // This is read first, because it may have to stand for all cells that are read below.
  const std::uint64_t summary = cells[first_cell];
  if (!has_holders(summary)) return depend_on(first_cell, summary);
  const std::size_t tokens = protocol::count_tokens(subject);
  const unsigned closed_base = tokens > shared_prefix_tokens_max ? shapes_per_cell : 0;
  const std::size_t closed_cell = first_cell + closed_shapes_offset + closed_base / shapes_per_cell;
  const std::size_t open_cell = first_cell + open_shapes_offset;
  const std::uint64_t all_closed = cells[closed_cell];
  const std::uint64_t all_open = cells[open_cell];
  // An open shape needs fewer tokens than the subject has, and a closed one exactly as many.
  const std::uint64_t open = all_open & shapes_up_to(tokens - 1);
  std::uint64_t closed = tokens <= shared_prefix_tokens_max + 1 ? all_closed : 0;
  if (closed_base == 0) closed &= shapes_up_to(tokens) & ~shapes_up_to(tokens - 1);

  const int needed_cells = spared_cells + 2 + std::popcount(open) + std::popcount(closed);
  const bool names_cells =
      found_.patterns.count + needed_cells <= std::ssize(found_.patterns.cells);
  if (names_cells) {
    depend_on(closed_cell, all_closed);
    depend_on(open_cell, all_open);
  } else {
    depend_on(first_cell, summary);
  }
  const std::uint64_t context = context_of_pattern(whole_pattern_mark, account);
  const auto look_up = [&](std::uint64_t shapes, unsigned base, bool is_open) {
    for (; shapes != 0; shapes &= shapes - 1) {
      const unsigned stars = base + static_cast<unsigned>(std::countr_zero(shapes));
      if (!spell_pattern(subject, first, stars, is_open)) continue;
      const std::uint64_t hash = hash_(pattern_, context);
      const std::size_t cell = hash % crossing::interest_directory::key_cells;
      if (has_holders(names_cells ? depend_on(cell) : cells[cell].load()))
        add_holders({hash, context, pattern_});
    }
  };
  look_up(open, 0, true);
  look_up(closed, closed_base, false);
}

bool shared_interest::spell_pattern(std::string_view subject, std::string_view first,
                                    unsigned stars, bool is_open) {
  pattern_.clear();
  for (unsigned bit = std::bit_floor(stars); bit != 0; bit /= 2) {
    WIREBIRD_ASSERT(!subject.empty());
    const std::string_view token = subject.substr(0, protocol::first_token_size(subject));
    subject.remove_prefix(std::min(token.size() + 1, subject.size()));
    if (pattern_.empty() ? first == "*" : (stars & bit) != 0) {
      pattern_.append("*.");
      continue;
    }
    found_.uncompared = std::min(found_.uncompared, subject.size());
    if (pattern_.size() + token.size() > shared_subject_bytes_max) return false;
    pattern_.append(token).push_back('.');
  }
  if (is_open)
    pattern_.push_back('>');
  else
    pattern_.pop_back();
  return true;
}

const shared_interest::matches& shared_interest::match(std::string_view subject, std::uint64_t hash,
                                                       account_id account) {
  found_.holders.clear();
  found_.has_literal = false;
  // One pass could miss a holder that moves from a key that is read later to one read earlier.
  for (unsigned pass = 0; pass < shared_lookups_max; ++pass) {
    const auto outdated = std::ssize(found_.holders);
    found_.width = 0;
    found_.literal_cell = literal_cell(hash);
    if (has_holders(found_.literal_cell) && add_holders({hash, account, subject}))
      found_.has_literal = true;
    match_patterns(subject, account);
    if (found_.literal_cell != literal_cell(hash) || !is_current(found_.patterns)) continue;
    found_.holders.erase(found_.holders.begin(), found_.holders.begin() + outdated);
    return found_;
  }
  found_.patterns = pattern_stamp::never_current();
  return found_;
}

}  // namespace wirebird::broker
