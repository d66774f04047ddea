// A request to a plain HTTP service. The response passes piece by piece, at the client's pace.
#include "control/daemon/gateway/backend.hh"
#include "control/daemon/gateway/call.hh"
#include "control/daemon/gateway/client.hh"
#include "control/daemon/gateway/outer_paths.hh"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace wirebird::control::gateway {

namespace {

/// RFC 9110, section 9.2.2.
bool is_idempotent(std::string_view method) {
  return method == "GET" || method == "HEAD" || method == "PUT" || method == "DELETE" ||
         method == "OPTIONS";
}

/// A simple server reads a body that its handler has left as the next request, another client's.
bool may_have_left_body(const message& asked, unsigned status) {
  const bool expects_body =
      asked.method == "POST" || asked.method == "PUT" || asked.method == "PATCH";
  return !asked.body.empty() && (!expects_body || status >= 300);
}

std::string request_head(client& from, const service_path& path) {
  const message& asked = from.request();
  constexpr std::size_t usual_additions = 256;
  std::string head;
  head.reserve(asked.target.size() + asked.fields.size() + usual_additions);
  head.append(asked.method).append(" ").append(path.rest.empty() ? "/" : path.rest);
  head.append(path.query).append(" HTTP/1.1\r\n");
  if (!asked.has_host) append_field(head, "Host", path.name);
  from.append_passed_fields(head);
  append_field(head, "X-Forwarded-Prefix", path.prefix);
  if (!from.settings().no_via)
    append_field(head, "Via", asked.is_http_1_1 ? "1.1 wirebird" : "1.0 wirebird");
  if (asked.content_length || !asked.body.empty())
    append_field(head, "Content-Length", std::to_string(asked.body.size()));
  head += "\r\n";
  return head;
}

class http_call final : public call, private backend_connection::user {
 public:
  /// `candidates`: at least one.
  http_call(client& from, backend_pool& pool, std::vector<std::shared_ptr<backend>> candidates,
            const service_path& path)
      : client_(from),
        pool_(pool),
        candidates_(std::move(candidates)),
        path_(path),
        head_(request_head(from, path)) {
    attempt();
  }
  ~http_call() override { drop_connection(); }

  void on_sent() override { connection_->read(); }

  void on_sweep(clock::time_point now) override {
    if (connection_ && !connection_->has_connected() && now - attempted_at_ > connect_time_max &&
        candidates_.size() > 1 && attempts_ < attempts_max)
      on_end(false);
  }

  [[nodiscard]] std::size_t held_bytes() const override {
    return head_.capacity() + candidates_.capacity() * sizeof(backend_) +
           (connection_ ? connection_->reader().held_bytes() : 0);
  }

 private:
  using progress = response_reader::progress;

  /// Chooses the instance with the fewest open requests; equal ones take turns.
  void attempt() {
    ++attempts_;
    attempted_at_ = clock::now();
    backend_ = *std::ranges::min_element(candidates_, {}, [this](const auto& one) {
      return std::tuple(one->avoided_until > attempted_at_, one->requests, one->chosen_at);
    });
    backend_->chosen_at = attempted_at_;
    ++backend_->requests;
    ++backend_->attempts;
    connection_ = backend_->take_spare();
    is_reused_ = connection_ != nullptr;
    if (!is_reused_) connection_ = pool_.new_connection();
    expect_response();
    connection_->send(*this, backend_->address, head_, client_.request().body);
  }

  void expect_response() {
    connection_->reader().begin(UINT64_MAX, client_.request().method == "HEAD");
  }

  void on_bytes(std::string_view bytes) override {
    response_reader& reader = connection_->reader();
    progress made = reader.read(bytes);
    while (made == progress::done && reader.get().status / 100 == 1) {  // an interim response
      expect_response();
      made = reader.read({});
    }
    if (made == progress::in_head) return connection_->read();
    message& response = reader.get();
    if ((made != progress::in_body && made != progress::done) || response.status < 200)
      return fail();
    if (!std::exchange(has_responded_, true)) pass_head(response);
    client_.send(response.body, made == progress::done);
    recycle(response.body);
    if (made == progress::done) keep_connection();
  }

  void pass_head(message& response) {
    if (response.status >= 500) ++backend_->errors;
    std::string fields;
    for_each_field(response.fields, [&](std::string_view name, std::string_view value) {
      if (is_same_name(name, "Set-Cookie") && !client_.settings().keep_cookie_paths)
        append_field(fields, name, outer_cookie(value, path_.prefix));
      else
        append_field(fields, name, value);
    });
    if (!response.location.empty()) {
      const std::string instance_host = backend_->address.address().to_string();
      const proxied_request asked{
          .prefix = path_.prefix,
          .path = path_.rest,
          .host = find_field(client_.request().fields, "Host").value_or(path_.name),
          .instance_host = instance_host,
          .instance_port = backend_->address.port(),
          .keeps_urls = client_.settings().keep_redirect_urls};
      append_field(fields, "Location", outer_location(response.location, asked));
    }
    client_.begin_response(response.status, fields, response.content_length);
  }

  void on_end(bool is_orderly) override {
    if (has_responded_) {
      if (!is_orderly || !connection_->reader().ends_with_connection()) return fail();
      drop_connection();
      return client_.send({}, true);
    }
    const bool may_repeat =
        !connection_->has_connected() || is_idempotent(client_.request().method);
    drop_connection();
    // A healthy service may close an unused connection at any time.
    if (is_reused_) {
      backend_->close_spares(clock::time_point::max());
    } else {
      backend_->avoided_until = clock::now() + avoid_time;
      std::erase(candidates_, backend_);
    }
    if (may_repeat && !candidates_.empty() && attempts_ < attempts_max)
      attempt();
    else
      fail();
  }

  void fail() {
    drop_connection();
    if (has_responded_)
      client_.cut(cut_reason::broken_response);
    else
      client_.respond(result::bad_service);
  }

  void keep_connection() {
    if (may_have_left_body(client_.request(), connection_->reader().get().status))
      return drop_connection();
    --backend_->requests;
    connection_->release();
    if (connection_->is_open()) backend_->spares.push_back({connection_, clock::now()});
    connection_.reset();
  }

  void drop_connection() {
    if (!connection_) return;
    if (!has_responded_) ++backend_->errors;
    --backend_->requests;
    std::exchange(connection_, nullptr)->close();
  }

  client& client_;
  backend_pool& pool_;
  std::vector<std::shared_ptr<backend>> candidates_;  ///< that have not failed this request
  service_path path_;                                 ///< in the client's request
  std::string head_;
  std::shared_ptr<backend> backend_;
  std::shared_ptr<backend_connection> connection_;  ///< null: the call is over
  clock::time_point attempted_at_;
  unsigned attempts_ = 0;
  bool is_reused_ = false;
  bool has_responded_ = false;  ///< the client has got a head
};

}  // namespace

std::unique_ptr<call> call_http(client& from, const service_path& path, backend_pool& pool,
                                const http_addresses& addresses) {
  std::vector<std::shared_ptr<backend>> candidates;
  candidates.reserve(addresses.size());
  for (const std::string_view each : addresses)
    if (auto found = pool.find(each)) candidates.push_back(std::move(found));
  const std::string& method = from.request().method;
  if (method == "CONNECT" || method == "TRACE")
    from.respond(result::bad_method);
  else if (std::ranges::count(from.request().forwarded_for, ',') >= proxies_max)
    from.respond(result::loop);
  else if (candidates.empty())
    from.respond(result::forbidden);
  else
    return std::make_unique<http_call>(from, pool, std::move(candidates), path);
  return nullptr;
}

}  // namespace wirebird::control::gateway
