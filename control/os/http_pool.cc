#include "control/os/http_pool.hh"

#include "control/os/curl_library.hh"

#include <array>
#include <cctype>
#include <string_view>
#include <system_error>

namespace wirebird::agent {

constexpr auto& curl = control::curl_library::get;

/// One request and its response.
class http_pool::transfer {
 public:
  transfer(http_pool& pool, request asked, receiver done)
      : pool_(pool), asked_(std::move(asked)), done_(std::move(done)) {
    configure();
    configure_tls();
    if (setup_error_ == CURLE_OK && curl().multi_add_handle(pool_.multi_, handle_) != CURLM_OK)
      setup_error_ = CURLE_FAILED_INIT;
    if (setup_error_ != CURLE_OK)
      timer_ = pool_.loop_.at({}, [this] { finish(setup_error_); });
    else if (asked_.connect_timeout == duration::zero())
      start_timeout();
  }
  ~transfer() {
    curl().multi_remove_handle(pool_.multi_, handle_);
    curl().easy_cleanup(handle_);
    curl().slist_free_all(headers_);
  }

  /// The receiver may destroy this object.
  void finish(CURLcode code) {
    long status = 0;
    curl().easy_getinfo(handle_, CURLINFO_RESPONSE_CODE, &status);
    got_.status = static_cast<unsigned>(status);
    if (code != CURLE_OK && !has_stopped_) fail(failure::other, reason_for(code));
    curl().multi_remove_handle(pool_.multi_, handle_);
    timer_.reset();
    std::exchange(done_, {})(std::move(got_));
  }

 private:
  template <typename Value>
  void set(CURLoption option, Value value) {
    if (setup_error_ == CURLE_OK) setup_error_ = curl().easy_setopt(handle_, option, value);
  }

  void configure() {
    constexpr long redirects_max = 5;
    set(CURLOPT_QUICK_EXIT, 1L);  // ending a request must not wait for a name server
    set(CURLOPT_URL, asked_.url.c_str());
    set(CURLOPT_PROXY, "");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_PROTOCOLS_STR, asked_.pinned_keys.empty() ? "http,https" : "https");
    set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
    set(asked_.follows_redirects ? CURLOPT_FOLLOWLOCATION : CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_MAXREDIRS, redirects_max);
    set(CURLOPT_POSTREDIR, long{CURL_REDIR_POST_ALL});
    set(CURLOPT_CONNECTTIMEOUT_MS, long{asked_.connect_timeout / std::chrono::milliseconds(1)});
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_PREREQFUNCTION, &on_connected);
    set(CURLOPT_HEADERFUNCTION, &on_header);
    set(CURLOPT_WRITEFUNCTION, &on_body);
    for (const auto each :
         {CURLOPT_PRIVATE, CURLOPT_PREREQDATA, CURLOPT_HEADERDATA, CURLOPT_WRITEDATA})
      set(each, this);
    for (const std::string& each : asked_.headers)
      if (curl().slist_append(headers_, each.c_str()) == nullptr)
        setup_error_ = CURLE_OUT_OF_MEMORY;
    set(CURLOPT_HTTPHEADER, headers_);
    if (asked_.method == "GET") return;
    set(CURLOPT_CUSTOMREQUEST, asked_.method.c_str());
    set(CURLOPT_POSTFIELDSIZE, static_cast<long>(asked_.body.size()));
    set(CURLOPT_POSTFIELDS, asked_.body.data());
  }

  void configure_tls() {
    set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
    set(CURLOPT_SSL_VERIFYPEER, asked_.verifies_server ? 1L : 0L);
    set(CURLOPT_SSL_VERIFYHOST, asked_.verifies_server && !asked_.prepare_tls ? 2L : 0L);
    std::string pins;
    for (const std::string& each : asked_.pinned_keys)
      pins.append(pins.empty() ? "sha256//" : ";sha256//").append(each);
    if (!pins.empty()) set(CURLOPT_PINNEDPUBLICKEY, pins.c_str());
    for (const auto system_authorities : {CURLOPT_CAINFO, CURLOPT_CAPATH})
      if (!asked_.ca.path.empty()) set(system_authorities, static_cast<const char*>(nullptr));
    if (asked_.prepare_tls) {
      set(CURLOPT_SSL_CTX_FUNCTION, &on_tls_context);
      return set(CURLOPT_SSL_CTX_DATA, this);
    }
    set_pem(CURLOPT_CAINFO, CURLOPT_CAINFO_BLOB, asked_.ca);
    set_pem(CURLOPT_SSLCERT, CURLOPT_SSLCERT_BLOB, asked_.certificate);
    set_pem(CURLOPT_SSLKEY, CURLOPT_SSLKEY_BLOB, asked_.key);
  }

  void set_pem(CURLoption by_path, CURLoption by_text, pem_file& file) {
    curl_blob text{file.text.data(), file.text.size(), CURL_BLOB_COPY};
    if (!file.text.empty()) return set(by_text, &text);
    if (!file.path.empty()) set(by_path, file.path.c_str());
  }

  /// libcurl's own timeout does not run while a request waits for a connection.
  void start_timeout() {
    timer_ = pool_.loop_.at(event_loop::now() + asked_.timeout, [this] {
      fail(failure::timeout, curl().easy_strerror(CURLE_OPERATION_TIMEDOUT));
      finish(CURLE_OK);
    });
  }

  /// The first failure counts.
  void fail(failure kind, std::string error) {
    if (got_.failed != failure::none) return;
    got_.failed = kind;
    got_.error = std::move(error);
  }

  [[nodiscard]] bool fits(std::size_t bytes) {
    if (bytes <= asked_.bytes_max) return true;
    const std::size_t kib = asked_.bytes_max / 1024;
    fail(failure::too_large,
         "the response is larger than " +
             (kib < 1024 ? std::to_string(kib) + " KiB" : std::to_string(kib / 1024) + " MiB"));
    return false;
  }

  /// libcurl's text on a failed connection has no errno, and a duration that differs each time.
  [[nodiscard]] std::string reason_for(CURLcode code) const {
    long number = 0;
    curl().easy_getinfo(handle_, CURLINFO_OS_ERRNO, &number);
    if (code == CURLE_COULDNT_CONNECT && number != 0)
      return std::generic_category().message(static_cast<int>(number));
    if (code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
      return "the response is not HTTP; this may be the wrong port";
    // OpenSSL takes the first bytes of clear text for the version and the length of a record.
    const std::string_view details = error_.data();
    for (const char* symptom : {"wrong version number", "packet length too long"})
      if (code == CURLE_SSL_CONNECT_ERROR && details.find(symptom) != details.npos)
        return "the port does not speak TLS; if it serves plain HTTP, write http:// instead";
    if (code == CURLE_GOT_NOTHING && asked_.url.starts_with("http://"))
      return "the server has closed the connection without a response; it may need https://";
    if (code == CURLE_OPERATION_TIMEDOUT) return "timeout while connecting";
    return error_.front() != '\0' ? error_.data() : curl().easy_strerror(code);
  }

  static CURLcode on_tls_context(CURL*, void* context, transfer* self) {
    try {
      self->asked_.prepare_tls(static_cast<ssl_ctx_st*>(context));
      return CURLE_OK;
    } catch (const std::exception& error) {
      self->fail(failure::other, error.what());
      return CURLE_SSL_CERTPROBLEM;
    }
  }

  static int on_connected(transfer* self, char*, char* local_address, int, int) {
    if (!self->timer_) self->start_timeout();
    self->got_.local_address = local_address;
    return CURL_PREREQFUNC_OK;
  }

  static std::size_t on_header(char* data, std::size_t, std::size_t size, transfer* self) {
    constexpr std::size_t headers_max = 256;
    self->header_bytes_ += size;
    if (!self->fits(self->header_bytes_)) return 0;
    const std::string_view line(data, size);
    const std::size_t colon = line.find(':');
    if (colon == line.npos || self->got_.headers.size() == headers_max) return size;
    std::string name(line.substr(0, colon));
    for (char& each : name)
      each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
    std::string_view value = line.substr(colon + 1);
    value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    self->got_.headers[name] = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
    return size;
  }

  static std::size_t on_body(char* data, std::size_t, std::size_t size, transfer* self) {
    std::string& body = self->got_.body;
    if (!self->fits(body.append(data, size).size())) return 0;
    for (const std::string& each : self->asked_.stop_at) {
      const std::size_t from = body.size() - std::min(body.size(), size + each.size());
      if (body.find(each, from) != body.npos) self->has_stopped_ = true;
    }
    return self->has_stopped_ ? 0 : size;
  }

  http_pool& pool_;
  request asked_;
  receiver done_;
  response got_;
  CURL* handle_ = curl().easy_init();
  /// Without this line, libcurl would ask for permission to send a large body.
  curl_slist* headers_ = curl().slist_append(nullptr, "Expect:");
  CURLcode setup_error_ = headers_ != nullptr ? CURLE_OK : CURLE_OUT_OF_MEMORY;
  std::array<char, CURL_ERROR_SIZE> error_{};
  std::size_t header_bytes_ = 0;
  bool has_stopped_ = false;
  event_loop::handle timer_;
};

http_pool::http_pool(event_loop& loop, long connections_max, long per_host_max)
    : loop_(loop), multi_(curl().multi_init()) {
  if (multi_ == nullptr) throw std::runtime_error("libcurl cannot start");
  curl().multi_setopt(multi_, CURLMOPT_MAX_TOTAL_CONNECTIONS, connections_max);
  curl().multi_setopt(multi_, CURLMOPT_MAX_HOST_CONNECTIONS, per_host_max);
  curl().multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &on_socket);
  curl().multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl().multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &on_timer);
  curl().multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
}

http_pool::~http_pool() {
  curl().multi_cleanup(multi_);
}

event_loop::handle http_pool::send(request asked, receiver done) {
  return std::make_shared<transfer>(*this, std::move(asked), std::move(done));
}

int http_pool::on_socket(void*, int socket, int events, void* self, void*) {
  static_assert(CURL_POLL_IN == descriptor_watch::readable &&
                CURL_POLL_OUT == descriptor_watch::writable);
  auto& pool = *static_cast<http_pool*>(self);
  pool.sockets_.erase(socket);
  if (events != CURL_POLL_REMOVE)
    pool.sockets_.try_emplace(socket, pool.loop_, -1, [&pool, socket] { pool.perform(socket); })
        .first->second.set(socket, static_cast<unsigned>(events));
  return 0;
}

int http_pool::on_timer(void*, long timeout_ms, void* self) {
  auto& pool = *static_cast<http_pool*>(self);
  pool.timer_.reset();
  if (timeout_ms >= 0)
    pool.timer_ = pool.loop_.at(event_loop::now() + std::chrono::milliseconds(timeout_ms),
                                [&pool] { pool.perform(CURL_SOCKET_TIMEOUT); });
  return 0;
}

void http_pool::perform(int socket) {
  int count = 0;
  curl().multi_socket_action(multi_, socket, 0, &count);
  while (const CURLMsg* const done = curl().multi_info_read(multi_, &count)) {
    void* owner = nullptr;
    curl().easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &owner);
    static_cast<transfer*>(owner)->finish(done->data.result);
  }
}

}  // namespace wirebird::agent
