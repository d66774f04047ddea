#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

/// Finds `STREAM.CONSUMER` in the subjects of JetStream. Each result is a part of the argument, or
/// empty if that names no consumer.
namespace wirebird::protocol {

/// returns: the two tokens that follow the first `skipped` ones.
[[nodiscard]] constexpr std::string_view token_pair_after(std::string_view subject,
                                                          std::size_t skipped) noexcept {
  for (; skipped > 0; --skipped) {
    const std::size_t dot = subject.find('.');
    if (dot == std::string_view::npos) return {};
    subject.remove_prefix(dot + 1);
  }
  const std::size_t dot = subject.find('.');
  if (dot == std::string_view::npos) return {};
  return subject.substr(0, subject.find('.', dot + 1));
}

/// requires: the subject begins with `$JS.ACK.`. Its longer form has a domain and a hash of the
/// account in front of the names.
[[nodiscard]] constexpr std::string_view consumer_of_ack(std::string_view subject) noexcept {
  constexpr std::ptrdiff_t dots_of_short_form = 8;
  return token_pair_after(subject, std::ranges::count(subject, '.') > dots_of_short_form ? 4 : 2);
}

/// `call`: the subject of a request without `$JS.API.`. requires: it begins with `CONSUMER.`.
[[nodiscard]] constexpr std::string_view consumer_of_call(std::string_view call) noexcept {
  return token_pair_after(call, call.starts_with("CONSUMER.DURABLE.") ? 3 : 2);
}

}  // namespace wirebird::protocol
