#include "protocol/mapping/subject_transform.hh"

#include "protocol/subject.hh"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <utility>

namespace wirebird::protocol {

namespace {

constexpr std::string_view invalid_subject = "invalid subject";

std::string destination_error(std::string_view reason, std::string_view place) {
  return "invalid mapping destination: " + std::string(reason) + " in " + std::string(place);
}

bool has_white_space(std::string_view text) noexcept {
  return text.find_first_of(" \t\n\f\r") != std::string_view::npos;
}

bool ends_with_rest(std::string_view pattern) noexcept {
  return pattern == ">" || pattern.ends_with(".>");
}

void append_token(std::string& subject, std::string_view token) {
  if (!subject.empty()) subject += '.';
  subject += token;
}

std::vector<std::int32_t> wildcard_positions(std::string_view pattern) {
  std::vector<std::int32_t> positions;
  std::int32_t position = 0;
  for (const std::string_view token : tokens(pattern)) {
    if (token == "*") positions.push_back(position);
    ++position;
  }
  return positions;
}

/// The subject from the token at `position` on; empty if it has no such token.
std::string_view tokens_from(std::string_view subject, std::int32_t position) noexcept {
  const char* at = subject.data();
  const char* const end = at + subject.size();
  for (; position > 0 && at != end; ++at) position -= *at == '.' ? 1 : 0;
  return {at, end};
}

std::string_view token_at(std::string_view subject, std::int32_t position) noexcept {
  subject = tokens_from(subject, position);
  return subject.substr(0, subject.find('.'));
}

/// Appends to a buffer. It keeps counting when the buffer is full.
class subject_writer {
 public:
  explicit subject_writer(std::span<char> buffer) noexcept : buffer_(buffer) {}

  void put(std::string_view part) noexcept {
    if (!part.empty() && size_ + part.size() <= buffer_.size())
      std::memcpy(buffer_.data() + size_, part.data(), part.size());
    size_ += part.size();
  }
  void put_dot() noexcept {
    if (size_ < buffer_.size()) buffer_[size_] = '.';
    ++size_;
  }
  /// Writes `number` modulo `count`; 0 if the count is 0.
  void put_remainder(std::uint32_t number, std::int32_t count) noexcept {
    std::array<char, 10> digits{};
    const std::uint32_t remainder = count == 0 ? 0 : number % static_cast<std::uint32_t>(count);
    put({digits.data(), std::to_chars(digits.begin(), digits.end(), remainder).ptr});
  }
  /// Writes the token in pieces: `first` bytes, and then `each` bytes at a time.
  void put_pieces(std::string_view token, std::size_t first, std::size_t each) noexcept {
    put(token.substr(0, first));
    for (std::size_t at = first; at < token.size(); at += each) {
      put_dot();
      put(token.substr(at, each));
    }
  }
  [[nodiscard]] std::size_t size() const noexcept { return size_; }

 private:
  std::span<char> buffer_;
  std::size_t size_ = 0;
};

/// FNV-1a with 32 bits over the chosen tokens without separators, or over the whole subject. It
/// must equal nats-server's, because all servers of a cluster have to choose the same partition.
std::uint32_t partition_hash(std::string_view subject,
                             std::span<const std::int32_t> positions) noexcept {
  std::uint32_t hash = 2166136261U;
  const auto add = [&hash](std::string_view bytes) {
    for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 16777619U;
  };
  if (positions.empty()) add(subject);
  for (const std::int32_t position : positions) add(token_at(subject, position));
  return hash;
}

/// An empty separator splits between UTF-8 characters.
void put_characters(subject_writer& out, std::string_view token) noexcept {
  for (std::size_t at = 0; at < token.size(); ++at) {
    if (at > 0 && (static_cast<unsigned char>(token[at]) & 0xc0U) != 0x80U) out.put_dot();
    out.put(token.substr(at, 1));
  }
}

/// Empty pieces vanish. As in nats-server, only one leading separator is ignored: a second one
/// leaves an empty token, so no subscription matches.
void put_split(subject_writer& out, std::string_view token, std::string_view separator) noexcept {
  if (token.starts_with(separator)) token.remove_prefix(separator.size());
  for (bool is_first = true;; is_first = false) {
    const std::size_t end = token.find(separator);
    const std::string_view piece = token.substr(0, end);
    if (!is_first && !piece.empty()) out.put_dot();
    out.put(piece);
    if (end == std::string_view::npos) return;
    token.remove_prefix(end + separator.size());
  }
}

/// The functions that take a position or a size. One outside the token leaves the token whole.
void put_cut(subject_writer& out, const destination_token& step, std::string_view token) noexcept {
  const std::size_t size = token.size();
  const auto count = static_cast<std::size_t>(step.number);
  if (step.number <= 0 || count >= size) return out.put(token);
  switch (step.function) {
    case token_function::split_from_left: return out.put_pieces(token, count, size);
    case token_function::split_from_right: return out.put_pieces(token, size - count, size);
    case token_function::slice_from_left: return out.put_pieces(token, count, count);
    case token_function::slice_from_right:
      return out.put_pieces(token, (size - 1) % count + 1, count);
    case token_function::left: return out.put(token.substr(0, count));
    default: return out.put(token.substr(size - count));
  }
}

/// Replaces the wildcard numbers of a step by positions in the source. returns: an error, if any.
std::string locate_wildcards(destination_token& step, std::string_view token,
                             std::string_view source, std::span<const std::int32_t> positions) {
  constexpr std::string_view out_of_range = "wildcard index out of range";
  if (!step.wildcards.empty() && !has_wildcard(source)) {
    // nats-server ignores the indexes of a partition when the source is literal.
    if (step.function != token_function::partition) return destination_error(out_of_range, token);
    step.wildcards.clear();
  }
  for (std::int32_t& index : step.wildcards) {
    if (index < 1 || std::cmp_greater(index, positions.size()))
      return destination_error(out_of_range,
                               std::string(token) + ": [" + std::to_string(index) + "]");
    index = positions[static_cast<std::size_t>(index - 1)];
  }
  if (step.function == token_function::rest)
    step.wildcards.push_back(static_cast<std::int32_t>(count_tokens(source) - 1));
  return {};
}

bool is_reversible_step(const destination_token& step) noexcept {
  return step.function == token_function::literal || step.function == token_function::rest ||
         step.function == token_function::wildcard;
}

bool reads_position(const destination_token& step, std::int32_t position) noexcept {
  return step.function == token_function::wildcard && step.wildcards.front() == position;
}

bool changes_nothing(std::span<const destination_token> steps, std::string_view source) noexcept {
  if (steps.size() != count_tokens(source)) return false;
  std::int32_t position = 0;
  for (const std::string_view token : tokens(source)) {
    const destination_token& step = steps[static_cast<std::size_t>(position)];
    const bool is_same = token == "*" ? reads_position(step, position)
                         : token == ">"
                             ? step.function == token_function::rest
                             : step.function == token_function::literal && step.text == token;
    if (!is_same) return false;
    ++position;
  }
  return true;
}

}  // namespace

std::optional<subject_transform> subject_transform::compile(std::string_view source,
                                                            std::string_view destination,
                                                            std::string& error) {
  subject_transform transform;
  transform.source_ = source;
  transform.destination_ = destination;
  error = transform.parse(false);
  return error.empty() ? std::optional(std::move(transform)) : std::nullopt;
}

std::optional<subject_transform> subject_transform::reversible(std::string_view source,
                                                               std::string_view destination,
                                                               std::string& error) {
  subject_transform transform;
  transform.source_ = source;
  transform.destination_ = destination;
  error = transform.parse(true);
  return error.empty() ? std::optional(std::move(transform)) : std::nullopt;
}

subject_transform subject_transform::in_order(std::string_view source,
                                              std::string_view destination) {
  subject_transform transform;
  transform.source_ = source;
  transform.destination_ = destination;
  if (source == destination) return transform;
  const std::vector<std::int32_t> positions = wildcard_positions(source);
  const auto last = static_cast<std::int32_t>(count_tokens(source) - 1);
  std::size_t stars = 0;
  transform.steps_.reserve(count_tokens(destination));
  for (const std::string_view token : tokens(destination)) {
    if (token == "*")
      transform.steps_.push_back({token_function::wildcard, 0, {positions[stars++]}, {}});
    else if (token == ">")
      transform.steps_.push_back({token_function::rest, 0, {last}, {}});
    else
      transform.steps_.push_back({token_function::literal, 0, {}, std::string(token)});
  }
  return transform;
}

std::string subject_transform::parse(bool must_be_reversible) {
  if (!is_valid_pattern(source_) || !is_valid_subscription(destination_) ||
      ends_with_rest(source_) != ends_with_rest(destination_))
    return std::string(invalid_subject);
  const std::vector<std::int32_t> positions = wildcard_positions(source_);
  steps_.reserve(count_tokens(destination_));
  int stars = 0;
  for (const std::string_view written : tokens(destination_)) {
    if (written == "*" && !must_be_reversible) return std::string(invalid_subject);
    const std::string token = written == "*" ? "$" + std::to_string(++stars) : std::string(written);
    destination_token& step = steps_.emplace_back();
    if (const std::string_view reason = parse_destination_token(token, step); !reason.empty())
      return destination_error(reason, token);
    if (step.function == token_function::literal && has_white_space(token))
      return "invalid mapping destination: invalid transform";
    if (must_be_reversible && !is_reversible_step(step))
      return destination_error(
          "the only mapping function allowed for import transforms is {{Wildcard()}}", token);
    if (std::string error = locate_wildcards(step, token, source_, positions); !error.empty())
      return error;
    is_random_ = is_random_ || step.function == token_function::random;
  }
  const auto is_read = [this](std::int32_t position) {
    return std::ranges::any_of(steps_,
                               [=](const auto& by) { return reads_position(by, position); });
  };
  if (must_be_reversible && !std::ranges::all_of(positions, is_read))
    return destination_error("not using all of the token wildcard(s)", destination_);
  if (changes_nothing(steps_, source_)) steps_ = std::vector<destination_token>();
  return {};
}

subject_transform subject_transform::reversed() const {
  subject_transform back;
  back.source_ = destination_pattern();
  back.destination_ = source_;
  if (is_identity()) return back;
  back.destination_.clear();
  back.steps_.reserve(count_tokens(source_));
  std::int32_t position = 0;
  for (const std::string_view token : tokens(source_)) {
    destination_token& step = back.steps_.emplace_back();
    if (token == "*") {
      const auto reader = std::ranges::find_if(
          steps_, [position](const auto& each) { return reads_position(each, position); });
      const auto earlier = std::ranges::count(steps_.begin(), reader, token_function::wildcard,
                                              &destination_token::function);
      step.function = token_function::wildcard;
      step.wildcards.push_back(static_cast<std::int32_t>(reader - steps_.begin()));
      append_token(back.destination_, "$" + std::to_string(earlier + 1));
    } else if (token == ">") {
      step.function = token_function::rest;
      step.wildcards.push_back(static_cast<std::int32_t>(steps_.size() - 1));
      append_token(back.destination_, token);
    } else {
      step.text = token;
      append_token(back.destination_, token);
    }
    ++position;
  }
  return back;
}

std::string subject_transform::sources_of(std::string_view wanted) const {
  if (is_identity()) return std::string(wanted);
  std::vector<std::string_view> narrowed;
  for (const std::string_view token : tokens(source_)) narrowed.push_back(token);
  std::int32_t position = 0;
  for (const std::string_view token : tokens(wanted)) {
    const destination_token& step = steps_[static_cast<std::size_t>(position)];
    if (step.function == token_function::rest) {
      narrowed.back() = tokens_from(wanted, position);
      break;
    }
    if (step.function == token_function::wildcard && token != "*") {
      std::string_view& known = narrowed[static_cast<std::size_t>(step.wildcards.front())];
      if (known != "*" && known != token) return {};
      known = token;
    }
    ++position;
  }
  std::string pattern;
  for (const std::string_view token : narrowed) append_token(pattern, token);
  return pattern;
}

std::string subject_transform::destination_pattern() const {
  if (is_identity()) return source_;
  std::string pattern;
  for (const destination_token& step : steps_) {
    if (step.function == token_function::literal)
      append_token(pattern, step.text);
    else
      append_token(pattern, step.function == token_function::rest ? ">" : "*");
  }
  return pattern;
}

std::size_t subject_transform::write(std::string_view subject, std::span<char> buffer,
                                     std::uint64_t random_number) const noexcept {
  subject_writer out(buffer);
  for (const destination_token& step : steps_) {
    if (&step != steps_.data()) out.put_dot();
    const auto token = [&] { return token_at(subject, step.wildcards.front()); };
    switch (step.function) {
      case token_function::literal: out.put(step.text); break;
      case token_function::rest: out.put(tokens_from(subject, step.wildcards.front())); break;
      case token_function::wildcard: out.put(token()); break;
      case token_function::partition:
        out.put_remainder(partition_hash(subject, step.wildcards), step.number);
        break;
      case token_function::random:
        // One step of Knuth's MMIX generator gives each `random` token a number of its own.
        random_number = random_number * 6364136223846793005U + 1442695040888963407U;
        out.put_remainder(static_cast<std::uint32_t>(random_number >> 32U), step.number);
        break;
      case token_function::split:
        if (step.text.empty())
          put_characters(out, token());
        else
          put_split(out, token(), step.text);
        break;
      default: put_cut(out, step, token()); break;
    }
  }
  return out.size();
}

std::string_view subject_transform::apply(std::string_view subject, std::span<char> buffer,
                                          std::uint64_t random_number) const noexcept {
  if (is_identity()) return subject;
  const std::size_t size = write(subject, buffer, random_number);
  return {buffer.data(), size <= buffer.size() ? size : 0};
}

std::string subject_transform::apply(std::string_view subject) const {
  if (is_identity()) return std::string(subject);
  std::string result(write(subject, {}, 0), '\0');
  result.resize(write(subject, result, 0));
  return result;
}

bool is_valid_pattern(std::string_view pattern) noexcept {
  return is_valid_subscription(pattern) && !has_white_space(pattern);
}

std::string intersection(std::string_view one, std::string_view other) {
  std::string both;
  for (;;) {
    const std::string_view left = one.substr(0, one.find('.'));
    const std::string_view right = other.substr(0, other.find('.'));
    if (left == ">" || right == ">") {
      append_token(both, left == ">" ? other : one);
      return both;
    }
    if (left != right && left != "*" && right != "*") return {};
    append_token(both, left == "*" ? right : left);
    if (left.size() == one.size() || right.size() == other.size())
      return left.size() == one.size() && right.size() == other.size() ? both : std::string();
    one.remove_prefix(left.size() + 1);
    other.remove_prefix(right.size() + 1);
  }
}

}  // namespace wirebird::protocol
