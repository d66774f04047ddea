#include "protocol/plane/subscription_list.hh"

#include "protocol/subject.hh"
#include "protocol/subject_sets.hh"

#include <algorithm>
#include <cstring>
#include <utility>

namespace wirebird::protocol::plane {

namespace {

std::string in_ascii_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& each : lower)
    if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
  return lower;
}

template <typename Element>
std::string_view bytes_of_array(const std::vector<Element>& all) noexcept {
  return {reinterpret_cast<const char*>(all.data()), all.size() * sizeof(Element)};
}

}  // namespace

bool subscription_filter::is_valid() const noexcept {
  if (subject.size() > subject_bytes_max || search.size() > search_bytes_max ||
      connections.size() > connections_max || !std::ranges::is_sorted(connections))
    return false;
  switch (rule) {
    case subject_rule::any:
    case subject_rule::serves: return true;
    case subject_rule::receives: return is_literal(subject);
    case subject_rule::within:
    case subject_rule::overlaps: return is_valid_subscription(subject);
  }
  return false;
}

bool subscription_filter::accepts(std::uint64_t connection, std::uint32_t account,
                                  std::string_view its_subject, std::string_view queue) const {
  if (account_id.value_or(account) != account ||
      !(connections.empty() || std::ranges::binary_search(connections, connection)))
    return false;
  if (!search.empty()) {
    const std::string part = in_ascii_lower_case(search);
    if (!in_ascii_lower_case(its_subject).contains(part) &&
        !in_ascii_lower_case(queue).contains(part))
      return false;
  }
  switch (rule) {
    case subject_rule::any: break;
    case subject_rule::receives: return matches(its_subject, subject);
    case subject_rule::within: return includes(subject, its_subject);
    case subject_rule::overlaps: return overlap(its_subject, subject);
    case subject_rule::serves: return !queue.empty() || its_subject.starts_with(subject);
  }
  return true;
}

list_subscriptions list_subscriptions::first(std::uint64_t own_number,
                                             const subscription_filter& wanted,
                                             const std::vector<list_window>& of_workers) noexcept {
  return {.number = own_number,
          .windows = bytes_of_array(of_workers),
          .owners = (wanted.of_clients ? 1U : 0U) | (wanted.of_links ? 2U : 0U),
          .account_id_plus_one = wanted.account_id ? *wanted.account_id + 1 : 0,
          .connections = bytes_of_array(wanted.connections),
          .rule = std::to_underlying(wanted.rule),
          .subject = wanted.subject,
          .search = wanted.search};
}

subscription_filter list_subscriptions::filter() const {
  subscription_filter made{.of_clients = (owners & 1U) != 0,
                           .of_links = (owners & 2U) != 0,
                           .rule = subject_rule{rule},
                           .subject = std::string(subject),
                           .search = std::string(search)};
  if (account_id_plus_one != 0) made.account_id = account_id_plus_one - 1;
  made.connections.resize(connections.size() / sizeof(std::uint64_t));
  if (!made.connections.empty())
    std::memcpy(made.connections.data(), connections.data(),
                bytes_of_array(made.connections).size());
  return made;
}

std::optional<list_window> list_subscriptions::window_of(std::size_t worker) const noexcept {
  if (worker >= windows.size() / sizeof(list_window)) return std::nullopt;
  list_window found;
  std::memcpy(static_cast<void*>(&found), windows.data() + worker * sizeof found, sizeof found);
  return found;
}

}  // namespace wirebird::protocol::plane
