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

}  // namespace

responder_client::responder_client() : multi_(curl_.multi_init()) {
  if (multi_ == nullptr) throw std::runtime_error("libcurl cannot start");
  curl_.multi_setopt(multi_, CURLMOPT_MAX_HOST_CONNECTIONS, connections_per_responder_max);
  curl_.multi_setopt(multi_, CURLMOPT_MAX_TOTAL_CONNECTIONS, responder_connections_max);
  post_headers_ = curl_.slist_append(nullptr, "Content-Type: application/ocsp-request");
}

responder_client::~responder_client() {
  for (auto& [key, each] : queries_) release(each);
  curl_.multi_cleanup(multi_);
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
  one.deadline = worker::read_clock() + one.timeout;
  one.uses_get = false;
  while (!one.urls.empty() && !send(one)) one.urls.erase(one.urls.begin());
}

bool responder_client::send(query& one) {
  one.body.clear();
  one.handle = curl_.easy_init();
  if (one.handle == nullptr) return false;
  const auto set = [&](CURLoption option, auto value) {
    return curl_.easy_setopt(one.handle, option, value) == CURLE_OK;
  };
#if LIBCURL_VERSION_NUM >= 0x075700
  set(CURLOPT_QUICK_EXIT, 1L);  // ending a request must not wait for a name server
#endif
  const std::string request = one.asked.request();
  const std::string url = one.uses_get ? url_for_get(one.urls.front(), request) : one.urls.front();
  const bool is_sent =
      set(CURLOPT_URL, url.c_str()) && set(CURLOPT_PROXY, "") && set(CURLOPT_NOSIGNAL, 1L) &&
      set(CURLOPT_PROTOCOLS_STR, "http,https") && set(CURLOPT_FOLLOWLOCATION, 1L) &&
      set(CURLOPT_MAXREDIRS, responder_redirects_max) &&
      set(CURLOPT_POSTREDIR, long{CURL_REDIR_POST_ALL}) && set(CURLOPT_PRIVATE, &one) &&
      set(CURLOPT_WRITEFUNCTION, &append_body) && set(CURLOPT_WRITEDATA, &one.body) &&
      (one.uses_get || (set(CURLOPT_HTTPHEADER, post_headers_) &&
                        set(CURLOPT_POSTFIELDSIZE, static_cast<long>(request.size())) &&
                        set(CURLOPT_COPYPOSTFIELDS, request.data()))) &&
      curl_.multi_add_handle(multi_, one.handle) == CURLM_OK;
  if (!is_sent) release(one);
  return is_sent;
}

void responder_client::on_transfer_end(query& one, CURLcode code) {
  long http_status = 0;
  curl_.easy_getinfo(one.handle, CURLINFO_RESPONSE_CODE, &http_status);
  release(one);
  const bool is_too_large = one.body.size() > response_bytes_max;
  outcome got;
  got.was_reached = (code == CURLE_OK || is_too_large) && http_status == 200 && !one.body.empty();
  if (is_too_large)
    got.verified.error = "the response is larger than 32 KiB";
  else if (got.was_reached)
    got.verified = one.asked.verify(one.body);
  else if (code != CURLE_OK)
    got.verified.error = curl_.easy_strerror(code);
  else
    got.verified.error = "no response, HTTP status " + std::to_string(http_status);
  if (!got.verified)
    got.verified.error = config::without_credentials(one.urls.front()) + ": " + got.verified.error;
  if (got.was_reached || !one.best.was_reached) one.best = std::move(got);
  if (one.best.verified) return;
  // Some responders serve only one of the two methods.
  if (code == CURLE_OK && !std::exchange(one.uses_get, true) && send(one)) return;
  one.urls.erase(one.urls.begin());
  try_next_url(one);
}

void responder_client::release(query& one) {
  if (one.handle == nullptr) return;
  curl_.multi_remove_handle(multi_, one.handle);
  curl_.easy_cleanup(std::exchange(one.handle, nullptr));
}

void responder_client::run(instant until) {
  const instant now = worker::read_clock();
  for (const auto& [key, each] : queries_)
    until = std::min(until, each.handle == nullptr ? now : each.deadline);
  const duration left = std::clamp<instant>(until, now, now + std::chrono::minutes(1)) - now;
  const auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
  curl_.multi_poll(multi_, nullptr, 0, static_cast<int>(left_ms), nullptr);
  int count = 0;
  curl_.multi_perform(multi_, &count);
  while (const CURLMsg* const done = curl_.multi_info_read(multi_, &count)) {
    void* owner = nullptr;
    curl_.easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &owner);
    on_transfer_end(*static_cast<query*>(owner), done->data.result);
  }
  for (auto next = queries_.begin(); next != queries_.end();) {
    const auto place = next++;
    query& one = place->second;
    // libcurl's own timeout does not run while a request waits for a connection.
    if (one.handle != nullptr && now >= one.deadline)
      on_transfer_end(one, CURLE_OPERATION_TIMEDOUT);
    if (one.handle != nullptr) continue;
    const auto ended = queries_.extract(place);
    for (const receiver& each : ended.mapped().receivers) each(ended.mapped().best);
  }
}

}  // namespace wirebird::agent::ocsp
