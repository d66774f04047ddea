#include "control/server/ocsp/responder_client.hh"

#include "protocol/base64.hh"
#include "protocol/url.hh"

#include <chrono>
#include <utility>

namespace wirebird::agent::ocsp {

namespace {

/// Further requests wait in libcurl, within their timeout.
constexpr long connections_per_responder_max = 32;
constexpr long responder_connections_max = 128;
/// A response without nextUpdate that is older than this may come from a stale HTTP cache.
constexpr duration assumed_lifetime = std::chrono::hours(1);

/// RFC 6960 A.1.
std::string url_for_get(std::string url, const std::string& request) {
  if (!url.ends_with('/')) url += '/';
  for (const char each : protocol::to_base64(request))
    url += each == '+' ? "%2B" : each == '/' ? "%2F" : each == '=' ? "%3D" : std::string(1, each);
  return url;
}

responder_client::outcome outcome_of(const question& asked, const http_pool::response& got) {
  const bool has_body = got.status == 200 && !got.body.empty();
  if (got.failed != http_pool::failure::none)
    return {std::unexpected(got.error), has_body && got.failed == http_pool::failure::too_large};
  if (has_body) return {asked.verify(got.body), true};
  return {std::unexpected("no response, HTTP status " + std::to_string(got.status)), false};
}

/// A verified response replaces only an older one, and a network error replaces no response.
bool replaces(const responder_client::outcome& got, const responder_client::outcome& best) {
  if (!best.verified) return got.was_reached || !best.was_reached;
  return got.verified && got.verified->this_update >= best.verified->this_update;
}

}  // namespace

responder_client::responder_client(event_loop& loop)
    : loop_(loop),
      posts_(loop, responder_connections_max, connections_per_responder_max),
      gets_(loop, responder_connections_max, connections_per_responder_max) {}

void responder_client::ask(const question& asked, std::vector<std::string> urls, duration timeout,
                           receiver on_outcome) {
  std::string key = asked.subject.fingerprint() + std::to_string(timeout.count());
  for (const std::string& each : urls) key.append(" ").append(each);
  const auto [place, is_new] = queries_.try_emplace(key, query{asked, std::move(urls), timeout});
  query& one = place->second;
  one.receivers.push_back(std::move(on_outcome));
  if (!is_new) return;
  loop_.post(std::bind_front(&responder_client::try_next_url, this, place));
}

void responder_client::try_next_url(query_entry entry) {
  query& one = entry->second;
  if (one.urls.empty()) {
    const auto ended = queries_.extract(entry);
    for (const receiver& each : ended.mapped().receivers) each(ended.mapped().best);
    return;
  }
  one.deadline = event_loop::now() + one.timeout;
  one.timer = loop_.at(event_loop::now() + one.timeout / 4, [this, entry] { send(entry, true); });
  send(entry, false);
}

void responder_client::send(query_entry entry, bool is_get) {
  query& one = entry->second;
  http_pool::request sent{one.urls.front(), one.deadline - event_loop::now(), response_bytes_max};
  const auto done = std::bind_front(&responder_client::on_response, this, entry, is_get);
  if (is_get) {
    sent.url = url_for_get(sent.url, one.asked.request());
    sent.headers = {"Cache-Control: no-cache"};  // an HTTP cache could hide a revocation
    one.get = gets_.send(std::move(sent), done);
    one.timer.reset();
  } else {
    sent.method = "POST";
    sent.body = one.asked.request();
    sent.headers = {"Content-Type: application/ocsp-request"};
    one.post = posts_.send(std::move(sent), done);
  }
}

void responder_client::on_response(query_entry entry, bool is_get,
                                   const http_pool::response& received) {
  query& one = entry->second;
  (is_get ? one.get : one.post).reset();
  outcome got = outcome_of(one.asked, received);
  if (!got.verified)
    got.verified.error() =
        protocol::without_credentials(one.urls.front()) + ": " + got.verified.error();
  if (replaces(got, one.best)) one.best = std::move(got);
  const result<response>& known = one.best.verified;
  if (!known || known->seconds_left(assumed_lifetime) <= 0) {
    if (one.timer) send(entry, true);
    if (one.get || one.post) return;
  }
  one.urls.erase(one.urls.begin(), known ? one.urls.end() : one.urls.begin() + 1);
  try_next_url(entry);
}

}  // namespace wirebird::agent::ocsp
