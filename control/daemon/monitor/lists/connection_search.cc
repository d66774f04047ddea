#include "control/daemon/monitor/lists/connection_search.hh"

#include "control/daemon/monitor/lists/list_shapes.hh"
#include "control/daemon/monitor/text/connection_text.hh"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace wirebird::control::lists {

namespace {

/// The texts come first.
constexpr std::array<std::string_view, 16> own_field_names{
    "cid",      "name",          "user",          "account", "address",  "type",
    "reason",   "pending_bytes", "subscriptions", "in_msgs", "out_msgs", "in_rate",
    "out_rate", "rtt",           "uptime",        "stop"};
constexpr std::size_t own_text_fields = 7;

std::array<std::string, own_text_fields> texts_of_connection(
    const snapshot& from, const protocol::plane::connection_row& one, bool with_auth) {
  connection_names names = from.names_of(one);
  return {std::to_string(one.cid),
          std::move(names.name),
          with_auth ? std::move(names.user) : std::string(),
          std::string(with_auth ? from.account_of(one) : ""),
          address_text(one.address) + ':' + std::to_string(one.port),
          client_type(one),
          std::string(one.stop_ns != 0 ? one.reason.view() : "")};
}

/// Only the busiest clients have a rate. It is 0 for the others, which keep the order of `sort`.
using rates_by_cid = std::map<std::uint64_t, protocol::plane::traffic_record>;

rates_by_cid rates_of_clients(const snapshot& from) {
  rates_by_cid rates;
  for (const protocol::plane::busy_client_row& each : from.busy_clients) {
    protocol::plane::traffic_record& known = rates[each.cid];
    known.in_msgs = std::max(known.in_msgs, each.rates.in_msgs);
    known.out_msgs = std::max(known.out_msgs, each.rates.out_msgs);
  }
  return rates;
}

std::array<double, own_field_names.size() - own_text_fields> numbers_of_connection(
    const snapshot& from, const protocol::plane::connection_row& one, const rates_by_cid& rates) {
  const auto found = rates.find(one.cid);
  const auto rate = found != rates.end() ? found->second : protocol::plane::traffic_record{};
  const std::int64_t until_ns = one.stop_ns != 0 ? one.stop_ns : from.monotonic_now_ns;
  const auto doubles = [](auto... each) { return std::array{static_cast<double>(each)...}; };
  return doubles(one.pending_bytes, one.subscriptions, one.in_msgs, one.out_msgs, rate.in_msgs,
                 rate.out_msgs, one.rtt_ns, until_ns - one.start_ns, one.stop_ns);
}

}  // namespace

connection_search::connection_search(const query& asked)
    : query_(asked),
      field_(query_.field_among(own_field_names)),
      with_auth_(asked.boolean("auth")) {
  static_cast<void>(shape_of("connz", query_.list()));  // refuses another list
}

bool connection_search::needs_traffic() const noexcept {
  return query_.field().ends_with("_rate");
}

void connection_search::apply(const snapshot& from,
                              std::vector<const protocol::plane::connection_row*>& rows) const {
  const rates_by_cid rates = rates_of_clients(from);
  const auto text_of_row = [&](std::size_t i) {
    std::string text;
    for (const std::string& each : texts_of_connection(from, *rows[i], with_auth_))
      text.append(each).append(" ");
    return text;
  };
  const auto key_of_row = [&](std::size_t i) -> order_key {
    if (field_ < own_text_fields)
      return key_of_text(texts_of_connection(from, *rows[i], with_auth_)[field_]);
    return numbers_of_connection(from, *rows[i], rates)[field_ - own_text_fields];
  };
  std::vector<const protocol::plane::connection_row*> kept;
  for (const std::size_t each : query_.select(rows.size(), text_of_row, key_of_row))
    kept.push_back(rows[each]);
  rows = std::move(kept);
}

}  // namespace wirebird::control::lists
