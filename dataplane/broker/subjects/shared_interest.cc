#include "dataplane/broker/subjects/shared_interest.hh"

#include "dataplane/base/check.hh"
#include "dataplane/broker/types/link_class.hh"
#include "protocol/subject.hh"

#include <algorithm>

namespace wirebird::broker {
namespace {

/// Each change copies a bucket with the texts of all its entries.
constexpr std::size_t shared_subject_bytes_max = 512;
/// A lookup repeats while the keys that it reads are changing, but it must end. It then returns
/// the holders of all its passes, which no cache keeps.
constexpr unsigned shared_lookups_max = 8;

/// The key of a pattern is its prefix, and its context holds the wildcard above the account.
constexpr unsigned wildcard_shift = 40;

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

}  // namespace

bool shared_interest::covers(std::string_view subject) noexcept {
  subject = plain_subject(subject);
  if (subject.size() > shared_subject_bytes_max) return false;
  // Workers look these subjects up in their own tables, without a match.
  if (subject.starts_with("_GR_.") || subject.starts_with(loop_detection_prefix) ||
      subject.starts_with("$JS."))
    return false;
  if (ends_with_wildcard(subject)) {
    subject.remove_suffix(2);
    if (subject.starts_with('$') || protocol::count_tokens(subject) > shared_prefix_tokens_max)
      return false;
  }
  return !protocol::has_wildcard(subject);
}

std::string shared_interest::subject_of(const crossing::interest_key& key) {
  std::string buffer;
  std::string subject(table_subject(key.text, static_cast<account_id>(key.context), buffer));
  if (const auto wildcard = static_cast<char>(key.context >> wildcard_shift))
    subject.append({'.', wildcard});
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
  if (ends_with_wildcard(key.text)) {
    key.context = context_of_pattern(subject.back(), account);
    key.text.remove_suffix(2);
    const std::uint64_t shape = shape_bit(protocol::count_tokens(key.text), subject.back());
    std::atomic<std::uint64_t>& shapes = directory_->cells[shape_cell_of(key.text, account)];
    if ((shapes & shape) == 0) shapes |= shape;
  }
  key.hash = hash_(key.text, key.context);
  const int added = directory_->table.set(key, holder, is_wanted);
  directory_->cells[key.hash % crossing::interest_directory::key_cells] +=
      static_cast<std::uint64_t>((std::int64_t{1} << 32U) + added);
  ++directory_->changes;
}

inline std::uint64_t shared_interest::depend_on(std::size_t cell) noexcept {
  const std::uint64_t value = directory_->cells[cell];
  pattern_stamp& stamp = found_.patterns;
  stamp.cells[stamp.count++] = static_cast<std::uint16_t>(cell);
  stamp.sum += value;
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
  const std::uint64_t shapes = depend_on(shape_cell_of(subject, account));
  if (shapes == 0 || subject.starts_with('$') || !protocol::is_well_formed(subject)) return;
  std::size_t dot = protocol::first_token_size(subject);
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
