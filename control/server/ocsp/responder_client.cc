#include "control/server/ocsp/responder_client.hh"

#include "control/config/url.hh"
#include "dataplane/worker/clock.hh"
#include "protocol/base64.hh"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <utility>

namespace wirebird::agent::ocsp {

namespace {

/// Further requests wait in libcurl, within their timeout.
constexpr long connections_per_responder_max = 32;
constexpr long responder_connections_max = 128;
constexpr long responder_redirects_max = 5;
/// libcurl waits for one pool at a time, so the pool of GET requests is polled while it has any.
constexpr duration get_poll_interval = std::chrono::milliseconds(2);
/// A response without nextUpdate that is older than this may come from a stale HTTP cache.
constexpr duration assumed_lifetime = std::chrono::hours(1);

/// RFC 6960 A.1.
std::string url_for_get(std::string url, const std::string& request) {
  if (!url.ends_with('/')) url += '/';
  for (const char each : protocol::to_base64(request))
    url += each == '+' ? "%2B" : each == '/' ? "%2F" : each == '=' ? "%3D" : std::string(1, each);
  return url;
}

std::size_t append_body(char* data, std::size_t, std::size_t size, void* to) {
  std::string& body = *static_cast<std::string*>(to);
  body.append(data, size);
  return body.size() > response_bytes_max ? 0 : size;
}

/// A verified response replaces only an older one, and a network error replaces no response.
bool replaces(const responder_client::outcome& got, const responder_client::outcome& best) {
  if (!best.verified) return got.was_reached || !best.was_reached;
  return got.verified && got.verified->this_update >= best.verified->this_update;
}

}  // namespace

responder_client::responder_client() : posts_(curl_.multi_init()), gets_(curl_.multi_init()) {
  for (CURLM* const pool : {posts_, gets_}) {
    if (pool == nullptr) throw std::runtime_error("libcurl cannot start");
    curl_.multi_setopt(pool, CURLMOPT_MAX_HOST_CONNECTIONS, connections_per_responder_max);
    curl_.multi_setopt(pool, CURLMOPT_MAX_TOTAL_CONNECTIONS, responder_connections_max);
  }
  // An HTTP cache could hide a revocation.
  get_headers_ = curl_.slist_append(nullptr, "Cache-Control: no-cache");
  post_headers_ = curl_.slist_append(nullptr, "Content-Type: application/ocsp-request");
}

responder_client::~responder_client() {
  for (auto& [key, each] : queries_) {
    release(each.get);
    release(each.post);
  }
  curl_.multi_cleanup(posts_);
  curl_.multi_cleanup(gets_);
  curl_.slist_free_all(get_headers_);
  curl_.slist_free_all(post_headers_);
}

void responder_client::ask(const question& asked, std::vector<std::string> urls, duration timeout,
                           receiver on_outcome) {
  std::string key = asked.subject.fingerprint() + std::to_string(timeout.count());
  for (const std::string& each : urls) key.append(" ").append(each);
  const auto [place, is_new] = queries_.try_emplace(key, query{asked, std::move(urls), timeout});
  query& one = place->second;
  one.receivers.push_back(std::move(on_outcome));
  if (!is_new) return;
  one.best.verified.error = "no available ocsp servers";
  try_next_url(one);
}

void responder_client::try_next_url(query& one) {
  if (one.urls.empty()) return;
  const instant now = worker::read_clock();
  one.deadline = now + one.timeout;
  one.get_at = now + one.timeout / 4;
  send(one, one.post);
}

void responder_client::advance(query& one, instant now) {
  if (one.urls.empty()) return;
  const result<response>& known = one.best.verified;
  if (known && known->seconds_left(assumed_lifetime) > 0) {
    release(one.get);
    release(one.post);
  } else if (now >= one.deadline) {
    // libcurl's own timeout does not run while a request waits for a connection.
    for (transfer* const each : {&one.get, &one.post})
      if (each->handle != nullptr) on_transfer_end(one, *each, CURLE_OPERATION_TIMEDOUT);
  } else if (one.get_at != never && (one.post.handle == nullptr || now >= one.get_at)) {
    one.get_at = never;
    send(one, one.get);
  }
  if (one.get.handle != nullptr || one.post.handle != nullptr) return;
  one.urls.erase(one.urls.begin(), known ? one.urls.end() : one.urls.begin() + 1);
  try_next_url(one);
}

void responder_client::send(query& one, transfer& started) {
  const bool is_get = &started == &one.get;
  started = {curl_.easy_init(), is_get ? gets_ : posts_};
  if (started.handle == nullptr) return;
  const auto set = [&](CURLoption option, auto value) {
    return curl_.easy_setopt(started.handle, option, value) == CURLE_OK;
  };
#if LIBCURL_VERSION_NUM >= 0x075700
  set(CURLOPT_QUICK_EXIT, 1L);  // ending a request must not wait for a name server
#endif
  const std::string request = one.asked.request();
  const std::string url = is_get ? url_for_get(one.urls.front(), request) : one.urls.front();
  const bool is_sent =
      set(CURLOPT_URL, url.c_str()) && set(CURLOPT_PROXY, "") && set(CURLOPT_NOSIGNAL, 1L) &&
      set(CURLOPT_PROTOCOLS_STR, "http,https") && set(CURLOPT_FOLLOWLOCATION, 1L) &&
      set(CURLOPT_MAXREDIRS, responder_redirects_max) &&
      set(CURLOPT_POSTREDIR, long{CURL_REDIR_POST_ALL}) && set(CURLOPT_PRIVATE, &one) &&
      set(CURLOPT_WRITEFUNCTION, &append_body) && set(CURLOPT_WRITEDATA, &started.body) &&
      set(CURLOPT_HTTPHEADER, is_get ? get_headers_ : post_headers_) &&
      (is_get || (set(CURLOPT_POSTFIELDSIZE, static_cast<long>(request.size())) &&
                  set(CURLOPT_COPYPOSTFIELDS, request.data()))) &&
      curl_.multi_add_handle(started.pool, started.handle) == CURLM_OK;
  if (!is_sent) release(started);
}

void responder_client::on_transfer_end(query& one, transfer& ended, CURLcode code) {
  long http_status = 0;
  curl_.easy_getinfo(ended.handle, CURLINFO_RESPONSE_CODE, &http_status);
  release(ended);
  const bool is_too_large = ended.body.size() > response_bytes_max;
  outcome got;
  got.was_reached = (code == CURLE_OK || is_too_large) && http_status == 200 && !ended.body.empty();
  if (is_too_large)
    got.verified.error = "the response is larger than 32 KiB";
  else if (got.was_reached)
    got.verified = one.asked.verify(ended.body);
  else if (code != CURLE_OK)
    got.verified.error = curl_.easy_strerror(code);
  else
    got.verified.error = "no response, HTTP status " + std::to_string(http_status);
  if (!got.verified)
    got.verified.error = config::without_credentials(one.urls.front()) + ": " + got.verified.error;
  if (replaces(got, one.best)) one.best = std::move(got);
}

void responder_client::release(transfer& one) {
  if (one.handle == nullptr) return;
  curl_.multi_remove_handle(one.pool, one.handle);
  curl_.easy_cleanup(std::exchange(one.handle, nullptr));
}

void responder_client::perform(CURLM* pool) {
  int count = 0;
  curl_.multi_perform(pool, &count);
  while (const CURLMsg* const done = curl_.multi_info_read(pool, &count)) {
    void* owner = nullptr;
    curl_.easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &owner);
    query& one = *static_cast<query*>(owner);
    on_transfer_end(one, done->easy_handle == one.get.handle ? one.get : one.post,
                    done->data.result);
  }
}

void responder_client::run(instant until) {
  const instant now = worker::read_clock();
  for (const auto& [key, each] : queries_) {
    until = std::min(until, each.urls.empty() ? now : std::min(each.get_at, each.deadline));
    if (each.get.handle != nullptr) until = std::min(until, now + get_poll_interval);
  }
  const duration left = std::clamp<instant>(until, now, now + std::chrono::minutes(1)) - now;
  const auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
  curl_.multi_poll(posts_, nullptr, 0, static_cast<int>(left_ms), nullptr);
  perform(posts_);
  perform(gets_);
  for (auto next = queries_.begin(); next != queries_.end();) {
    const auto place = next++;
    advance(place->second, now);
    if (!place->second.urls.empty()) continue;
    const auto ended = queries_.extract(place);
    for (const receiver& each : ended.mapped().receivers) each(ended.mapped().best);
  }
}

}  // namespace wirebird::agent::ocsp
