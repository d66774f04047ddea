#include "control/daemon/orders/operator_orders.hh"

#include "control/common/json_text.hh"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

namespace wirebird::control {

namespace {

namespace plane = protocol::plane;

page client_page(unsigned status, std::uint64_t client, const char* state) {
  json_text out;
  out.begin_object();
  out.add("cid", client);
  out.add("state", state);
  out.end_object();
  return {.status = status, .body = std::move(out).take()};
}

page object_page(unsigned status, std::string_view key, std::string_view text) {
  json_text out;
  out.begin_object();
  out.add(key, text);
  out.end_object();
  return {.status = status, .body = std::move(out).take()};
}

page error_page(unsigned status, std::string text) {
  return {.status = status,
          .content_type = "text/plain; charset=utf-8",
          .body = std::move(text) + "\n"};
}

/// What the answer to an accepted order looks like.
struct accepted_page {
  unsigned status;
  const char* key;
  const char* value;  ///< nullptr: the text of wirebird's answer
};

page answer_page(order_result result, std::string_view text, const accepted_page& accepted) {
  switch (result) {
    case order_result::accepted:
      return object_page(accepted.status, accepted.key,
                         accepted.value == nullptr ? text : accepted.value);
    case order_result::refused: return object_page(409, "error", text);
    case order_result::unsupported:
      return error_page(501, "this wirebird is too old for the order");
    case order_result::no_answer: break;
  }
  return error_page(504, "wirebird does not answer");
}

order_sender::callback respond_with(accepted_page accepted, http_server::respond respond) {
  return [accepted, respond = std::move(respond)](order_result result, std::string_view text) {
    respond(answer_page(result, text, accepted));
  };
}

}  // namespace

void operator_orders::on_request(const request& from, http_server::respond respond) {
  operator_order wanted = read_order(from);
  if (const auto* const closing = std::get_if<close_order>(&wanted))
    close_client(closing->client, std::move(respond));
  else if (const auto* const capturing = std::get_if<capture_order>(&wanted))
    start_capture(*capturing, std::move(respond));
  else if (std::holds_alternative<lame_duck_order>(wanted))
    sender_.send(plane::lame_duck{}, respond_with({202, "state", "leaving"}, std::move(respond)));
  else if (std::holds_alternative<reload_order>(wanted))
    sender_.send(plane::reload{}, respond_with({200, "state", "reloaded"}, std::move(respond)));
  else
    respond(std::get<page>(std::move(wanted)));
}

void operator_orders::start_capture(const capture_order& wanted, http_server::respond respond) {
  const plane::capture frames{.address = wanted.address,
                              .port = wanted.port,
                              .frames = wanted.frames,
                              .seconds = wanted.seconds};
  sender_.send(frames, respond_with({202, "file", nullptr}, std::move(respond)));
}

bool operator_orders::has_client(std::uint64_t client) const {
  for (std::size_t i = 0; i < memory_.workers(); ++i)
    if (std::ranges::any_of(memory_.found(i),
                            [client](const auto& row) { return row.cid == client; }))
      return true;
  return false;
}

void operator_orders::close_client(std::uint64_t client, http_server::respond respond) {
  const rows_wanted wanted{.open = true, .lookup = client};
  refresher_.refresh(wanted, [this, client, wanted, respond = std::move(respond)](batch&) {
    if (!refresher_.has_looked_up()) return respond(error_page(504, late_lookup_error));
    if (!has_client(client)) {
      respond(client_page(404, client, "unknown"));
      return;
    }
    // The answer comes from the list of connections: it says whether the connection has gone.
    sender_.send(plane::close_connection{client}, [](order_result, std::string_view) {});
    refresher_.refresh(wanted, [this, client, respond](batch&) {
      respond(!refresher_.has_looked_up() || has_client(client)
                  ? client_page(202, client, "closing")
                  : client_page(200, client, "closed"));
    });
  });
}

}  // namespace wirebird::control
