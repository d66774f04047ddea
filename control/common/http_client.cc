#include "control/common/http_client.hh"

#include "control/os/curl_library.hh"
#include "protocol/credentials/secret_file.hh"

#include <algorithm>
#include <array>
#include <cctype>
#include <exception>
#include <optional>
#include <stdexcept>
#include <system_error>
#include <utility>

namespace wirebird::control {

namespace {

/// Headers and body of a response. A registry of a thousand servers has less than one MiB.
constexpr std::size_t response_mebibytes_max = 8;
/// Connecting to a name includes its lookup, which takes 5 s if the first DNS server is down.
constexpr http_client::milliseconds named_connect_limit{8000};

bool is_control_character(char letter) {
  return std::iscntrl(static_cast<unsigned char>(letter)) != 0;
}

/// One request and its response.
class http_transfer {
 public:
  http_transfer(CURLM* connections, const http_endpoint& server, const http_client::request& asked)
      : connections_(connections),
        asked_(asked),
        place_(server.text()),
        host_(server.host.empty() ? "localhost" : server.host) {
    if (!handle_) fail("libcurl cannot start a request");
    if (server.host.find_first_of("/\\?#@ ") != std::string::npos) fail("not a host name");
    const std::string url = (server.is_secure ? "https://" : "http://") +
                            std::string(server.host.empty() ? "localhost" : "") + place_;
    set(CURLOPT_URL, (url + asked.target).c_str());
    set(CURLOPT_PATH_AS_IS, 1L);
    set(CURLOPT_PROXY, "");
    set(CURLOPT_NOSIGNAL, 1L);
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    const auto limit = server.is_address() ? http_client::usual_limit : named_connect_limit;
    set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(limit.count()));
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_PREREQFUNCTION, &on_connected);
    set(CURLOPT_PREREQDATA, this);
    set(CURLOPT_HEADERFUNCTION, &on_header);
    set(CURLOPT_HEADERDATA, this);
    set(CURLOPT_WRITEFUNCTION, &on_body);
    set(CURLOPT_WRITEDATA, this);
    if (asked.method == http_client::verb::get) return;
    set(CURLOPT_CUSTOMREQUEST, std::string(to_string(asked.method)).c_str());
    set(CURLOPT_POSTFIELDS, asked.body.c_str());
    add_header("Content-Type: application/json");
    add_header("Expect:");  // libcurl would ask for permission to send a large body
  }
  ~http_transfer() {
    curl_.multi_remove_handle(connections_, handle_.get());
    curl_.slist_free_all(headers_);
  }
  http_transfer(const http_transfer&) = delete;
  http_transfer& operator=(const http_transfer&) = delete;

  void add_header(const std::string& line) {
    curl_slist* const longer = curl_.slist_append(headers_, line.c_str());
    if (longer == nullptr) fail("out of memory");
    headers_ = longer;
    set(CURLOPT_HTTPHEADER, headers_);
  }

  void use(const tls_files& files) {
    set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2));
    if (files.prepare_https != nullptr) return delegate_tls(files);
    if (!files.ca_file.empty()) {
      set_pem(CURLOPT_CAINFO_BLOB, files.ca_file, "CERTIFICATE");
      set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
    }
    if (files.cert_file.empty()) return;
    set_pem(CURLOPT_SSLCERT_BLOB, files.cert_file, "CERTIFICATE");
    set_pem(CURLOPT_SSLKEY_BLOB, files.key_file.empty() ? files.cert_file : files.key_file,
            "PRIVATE KEY");
  }

  [[nodiscard]] http_client::answer run() {
    const std::optional<CURLcode> result = wait();
    if (tls_error_) std::rethrow_exception(tls_error_);
    long status = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_RESPONSE_CODE, &status);
    answer_.status = static_cast<unsigned>(status);
    if (is_too_large())
      fail("the response is larger than " + std::to_string(response_mebibytes_max) + " MiB");
    const bool is_open_stream = !asked_.stop_at.empty() && status != 0;
    if (!result && !is_open_stream)
      fail("no response within " + std::to_string(asked_.limit.count()) + " ms");
    if (result && *result != CURLE_OK && !has_stopped_) fail(reason_for(*result));
    return std::move(answer_);
  }

  [[nodiscard]] std::string own_address() const { return own_address_.data(); }

 private:
  using clock = std::chrono::steady_clock;

  [[noreturn]] void fail(const std::string& why) const {
    throw std::runtime_error(place_ + ": " + why);
  }

  template <typename Value>
  void set(CURLoption option, Value value) {
    const CURLcode result = curl_.easy_setopt(handle_.get(), option, value);
    if (result != CURLE_OK) fail(curl_.easy_strerror(result));
  }

  void set_pem(CURLoption option, const std::string& path, std::string_view label) {
    std::string text = read_pem(path, label);
    curl_blob blob{text.data(), text.size(), CURL_BLOB_COPY};
    set(option, &blob);
  }

  void delegate_tls(const tls_files& files) {
    tls_ = &files;
    set(CURLOPT_SSL_CTX_FUNCTION, &on_tls_context);
    set(CURLOPT_SSL_CTX_DATA, this);
    set(CURLOPT_SSL_VERIFYHOST, 0L);
    if (files.ca_file.empty()) return;
    set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }

  static CURLcode on_tls_context(CURL*, void* context, void* self) {
    auto& transfer = *static_cast<http_transfer*>(self);
    try {
      transfer.tls_->prepare_https(static_cast<ssl_ctx_st*>(context), *transfer.tls_,
                                   transfer.host_);
      return CURLE_OK;
    } catch (const std::exception&) {
      transfer.tls_error_ = std::current_exception();
      return CURLE_SSL_CERTPROBLEM;
    }
  }

  /// returns: nothing if the time limit came first.
  [[nodiscard]] std::optional<CURLcode> wait() {
    CURLMcode state = curl_.multi_add_handle(connections_, handle_.get());
    for (int count = 0; state == CURLM_OK;) {
      if (state = curl_.multi_perform(connections_, &count); state != CURLM_OK) break;
      if (const CURLMsg* const done = curl_.multi_info_read(connections_, &count))
        return done->data.result;
      const auto now = clock::now();
      if (now >= deadline_) return std::nullopt;
      const auto left = std::min<clock::duration>(deadline_ - now, std::chrono::seconds(1));
      const auto left_ms = std::chrono::ceil<http_client::milliseconds>(left).count();
      state = curl_.multi_poll(connections_, nullptr, 0, static_cast<int>(left_ms), nullptr);
    }
    fail(curl_.multi_strerror(state));
  }

  /// libcurl's text on a failed connection has no errno, and a duration that differs each time.
  [[nodiscard]] std::string reason_for(CURLcode result) const {
    long number = 0;
    curl_.easy_getinfo(handle_.get(), CURLINFO_OS_ERRNO, &number);
    if (result == CURLE_COULDNT_CONNECT && number != 0)
      return std::generic_category().message(static_cast<int>(number));
    if (result == CURLE_UNSUPPORTED_PROTOCOL || result == CURLE_WEIRD_SERVER_REPLY)
      return "the response is not HTTP; this may be the wrong port";
    if (result == CURLE_OPERATION_TIMEDOUT) return "timeout while connecting";
    return error_.front() != '\0' ? error_.data() : curl_.easy_strerror(result);
  }

  [[nodiscard]] bool is_too_large() const { return received_ > response_mebibytes_max << 20; }

  static int on_connected(void* self, char*, char* local_address, int, int) {
    auto& transfer = *static_cast<http_transfer*>(self);
    transfer.deadline_ = std::min(transfer.deadline_, clock::now() + transfer.asked_.limit);
    transfer.own_address_ = {};
    std::string_view(local_address)
        .copy(transfer.own_address_.data(), transfer.own_address_.size() - 1);
    return CURL_PREREQFUNC_OK;
  }

  static std::size_t on_header(char* data, std::size_t, std::size_t size, void* self) {
    constexpr std::size_t headers_max = 256;
    auto& transfer = *static_cast<http_transfer*>(self);
    transfer.received_ += size;
    if (transfer.is_too_large()) return 0;
    const std::string_view line(data, size);
    const std::size_t colon = line.find(':');
    if (colon == line.npos || transfer.answer_.headers.size() == headers_max) return size;
    std::string name(line.substr(0, colon));
    for (char& each : name)
      each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
    std::string_view value = line.substr(colon + 1);
    value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    transfer.answer_.headers[name] = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
    return size;
  }

  static std::size_t on_body(char* data, std::size_t, std::size_t size, void* self) {
    auto& transfer = *static_cast<http_transfer*>(self);
    transfer.received_ += size;
    if (transfer.is_too_large()) return 0;
    std::string& body = transfer.answer_.body;
    body.append(data, size);
    for (const std::string& each : transfer.asked_.stop_at) {
      const std::size_t from = body.size() - std::min(body.size(), size + each.size());
      if (body.find(each, from) != body.npos) transfer.has_stopped_ = true;
    }
    return transfer.has_stopped_ ? 0 : size;
  }

  const curl_library& curl_ = curl_library::get();
  CURLM* connections_;
  const http_client::request& asked_;
  std::string place_, host_;
  const tls_files* tls_ = nullptr;
  std::exception_ptr tls_error_;
  std::array<char, CURL_ERROR_SIZE> error_{};
  std::array<char, 64> own_address_{};
  curl_slist* headers_ = nullptr;
  clock::time_point deadline_ = clock::time_point::max();  ///< set once connected
  http_client::answer answer_;
  std::size_t received_ = 0;
  bool has_stopped_ = false;
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> handle_{curl_.easy_init(),
                                                              curl_.easy_cleanup};
};

std::vector<http_endpoint> without_tls(const std::vector<host_port>& servers) {
  std::vector<http_endpoint> made;
  for (const host_port& each : servers) made.push_back({each, false});
  return made;
}

CURLM* new_connection_cache() {
  CURLM* const made = curl_library::get().multi_init();
  if (made == nullptr) throw std::runtime_error("libcurl cannot start");
  return made;
}

}  // namespace

struct http_client::connection_cache {
  std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> handle{new_connection_cache(),
                                                               curl_library::get().multi_cleanup};
};

http_endpoint http_endpoint::parse(std::string_view text) {
  constexpr std::string_view secure = "https:";
  const auto lower = [](char letter) { return std::tolower(static_cast<unsigned char>(letter)); };
  return {host_port::parse(text),
          std::ranges::equal(text.substr(0, secure.size()), secure, {}, lower)};
}

std::string http_client::answer::summary() const {
  // Consul quotes a refused value first and gives the reason last.
  constexpr std::size_t half = 100;
  std::string shown = body.size() <= 2 * half
                          ? body
                          : body.substr(0, half) + " ... " + body.substr(body.size() - half);
  std::ranges::replace_if(
      shown, [](char each) { return each < ' ' || each > '~'; }, ' ');
  shown.erase(shown.find_last_not_of(' ') + 1);
  return "status " + std::to_string(status) + (shown.empty() ? "" : ": " + shown);
}

http_client::http_client(const std::vector<host_port>& servers)
    : http_client(without_tls(servers), {}) {}

http_client::http_client(std::vector<http_endpoint> servers, tls_files files)
    : servers_(std::move(servers)), tls_(std::move(files)) {}

http_client::~http_client() = default;

void http_client::set_header(const std::string& name, const std::string& value) {
  if (std::ranges::any_of(value, is_control_character))
    throw std::runtime_error("the value for " + name + " contains a control character");
  header_ = value.empty() ? "" : name + ": " + value;
}

http_client::answer http_client::ask_server(std::size_t index, const request& asked) {
  if (!connections_) connections_ = std::make_unique<connection_cache>();
  const http_endpoint& server = servers_.at(index);
  http_transfer transfer(connections_->handle.get(), server, asked);
  if (!header_.empty()) transfer.add_header(header_);
  if (server.is_secure) transfer.use(tls_);
  answer made = transfer.run();
  own_address_ = transfer.own_address();
  return made;
}

http_client::answer http_client::ask(const request& asked) {
  for (std::size_t tried = 1;; ++tried) {
    const bool is_last = tried >= servers_.size();
    const std::size_t index = std::exchange(current_, (current_ + 1) % servers_.size());
    try {
      answer made = ask_server(index, asked);
      const bool is_usable = made.status < 500;
      if (is_usable) current_ = index;
      if (is_usable || is_last) return made;
    } catch (const std::runtime_error&) {
      if (is_last) throw;
    }
  }
}

}  // namespace wirebird::control
