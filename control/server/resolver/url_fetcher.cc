#include "control/server/resolver/url_fetcher.hh"

#include "control/config/file/file_reader.hh"
#include "control/config/url.hh"
#include "control/jwt/claims.hh"
#include "control/os/curl_library.hh"
#include "protocol/pem_labels.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <stdexcept>
#include <tuple>
#include <utility>

namespace wirebird::agent {

namespace {

/// Further requests wait in libcurl, within their timeout.
constexpr long account_server_connections_max = 32;
constexpr long account_server_redirects_max = 5;

}  // namespace

/// The requests under way. One thread at a time, except for wake().
class url_fetcher::transfers {
 public:
  /// throws: std::runtime_error if libcurl cannot be loaded.
  transfers(const config::resolver_options& options, const config::resolver_tls& tls)
      : options_(options), tls_(tls) {}
  ~transfers() {
    while (!open_.empty()) end(open_.begin()->first);
    if (multi_ != nullptr) curl_.multi_cleanup(multi_);
  }
  transfers(const transfers&) = delete;
  transfers& operator=(const transfers&) = delete;

  [[nodiscard]] bool open() {
    multi_ = curl_.multi_init();
    return multi_ != nullptr && curl_.multi_setopt(multi_, CURLMOPT_MAX_TOTAL_CONNECTIONS,
                                                   account_server_connections_max) == CURLM_OK;
  }

  void begin(const std::string& key) {
    CURL* const handle = curl_.easy_init();
    if (handle != nullptr) {
      transfer& made = open_[handle];
      made.key = key;
      made.url = url_of(key);
      if (configure(handle, made) && curl_.multi_add_handle(multi_, handle) == CURLM_OK) return;
      end(handle);
    }
    results_.push_back(failure(key, url_of(key), "libcurl refuses the request"));
  }

  /// Waits for progress or for wake(). returns: the requests that have ended.
  [[nodiscard]] std::vector<response> run() {
    constexpr int wait_max_ms = 60'000;
    if (results_.empty()) curl_.multi_poll(multi_, nullptr, 0, wait_max_ms, nullptr);
    int count = 0;
    curl_.multi_perform(multi_, &count);
    while (const CURLMsg* const done = curl_.multi_info_read(multi_, &count))
      if (done->msg == CURLMSG_DONE) finish(done->easy_handle, done->data.result);
    return std::exchange(results_, {});
  }

  void wake() const { curl_.multi_wakeup(multi_); }

 private:
  struct transfer {
    std::string key;
    std::string url;
    std::string body;
    bool is_too_large = false;
    std::array<char, CURL_ERROR_SIZE> error{};
  };

  [[nodiscard]] bool configure(CURL* handle, transfer& own) const {
    const auto set = [&](CURLoption option, auto value) {
      return curl_.easy_setopt(handle, option, value) == CURLE_OK;
    };
    const auto set_file = [&](CURLoption option, const std::string& path) {
      return path.empty() || set(option, path.c_str());
    };
    const auto set_key = [&](const std::string& path) {
      if (path.empty()) return true;
      std::string text =
          protocol::with_correct_key_labels(config::system_sources(false).open(path).text);
      curl_blob key{text.data(), text.size(), CURL_BLOB_COPY};
      // libcurl reports a file that cannot be read.
      return text.empty() ? set_file(CURLOPT_SSLKEY, path) : set(CURLOPT_SSLKEY_BLOB, &key);
    };
    const long timeout_ms = std::chrono::ceil<std::chrono::milliseconds>(options_.timeout).count();
    return set(CURLOPT_URL, own.url.c_str()) && set(CURLOPT_PROXY, "") &&
           set(CURLOPT_NOSIGNAL, 1L) && set(CURLOPT_TIMEOUT_MS, timeout_ms) &&
           set(CURLOPT_PROTOCOLS_STR, "http,https") && set(CURLOPT_FOLLOWLOCATION, 1L) &&
           set(CURLOPT_MAXREDIRS, account_server_redirects_max) &&
           set(CURLOPT_WRITEFUNCTION, &on_body) && set(CURLOPT_WRITEDATA, &own) &&
           set(CURLOPT_ERRORBUFFER, own.error.data()) &&
           set(CURLOPT_SSLVERSION, static_cast<long>(CURL_SSLVERSION_TLSv1_2)) &&
           set(CURLOPT_SSL_VERIFYPEER, tls_.is_insecure ? 0L : 1L) &&
           set(CURLOPT_SSL_VERIFYHOST, tls_.is_insecure ? 0L : 2L) &&
           set_file(CURLOPT_CAINFO, tls_.ca_file) &&
           (tls_.ca_file.empty() || set(CURLOPT_CAPATH, static_cast<const char*>(nullptr))) &&
           set_file(CURLOPT_SSLCERT, tls_.cert_file) && set_key(tls_.key_file);
  }

  static std::size_t on_body(char* data, std::size_t, std::size_t size, void* to) {
    transfer& own = *static_cast<transfer*>(to);
    own.is_too_large = own.body.size() + size > jwt::token_bytes_max;
    if (own.is_too_large) return 0;
    own.body.append(data, size);
    return size;
  }

  void finish(CURL* handle, CURLcode code) {
    transfer& own = open_.at(handle);
    long status = 0;
    curl_.easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    if (own.is_too_large)
      results_.push_back(failure(own.key, own.url, "the response is larger than 1 MiB"));
    else if (code != CURLE_OK)
      results_.push_back(
          failure(own.key, own.url,
                  own.error.front() != '\0' ? own.error.data() : curl_.easy_strerror(code)));
    else if (status != 200)
      results_.push_back(failure(own.key, own.url, "status " + std::to_string(status)));
    else
      results_.push_back({own.key, std::move(own.body), ""});
    end(handle);
  }

  void end(CURL* handle) {
    curl_.multi_remove_handle(multi_, handle);
    curl_.easy_cleanup(handle);
    open_.erase(handle);
  }

  [[nodiscard]] std::string url_of(const std::string& key) const {
    return options_.url + (options_.url.ends_with('/') ? "" : "/") + key;
  }

  [[nodiscard]] static response failure(const std::string& key, const std::string& url,
                                        const std::string& why) {
    return {key, "", "could not fetch <" + config::without_credentials(url) + ">: " + why};
  }

  const config::resolver_options& options_;
  const config::resolver_tls& tls_;
  const control::curl_library& curl_ = control::curl_library::get();
  CURLM* multi_ = nullptr;
  std::map<CURL*, transfer> open_;
  std::vector<response> results_;
};

url_fetcher::url_fetcher(const config::resolver_options& options, config::resolver_tls tls)
    : options_(options), tls_(std::move(tls)) {}

url_fetcher::~url_fetcher() {
  if (!thread_.joinable()) return;
  is_stopping_ = true;
  transfers_->wake();
  thread_.join();
}

result<> url_fetcher::open() {
  try {
    transfers_ = std::make_unique<transfers>(options_, tls_);
  } catch (const std::runtime_error&) {
    return error_result("a URL resolver needs libcurl.so.4 (apt install libcurl4)");
  }
  if (!transfers_->open()) return error_result("libcurl cannot start");
  return {};
}

std::string url_fetcher::probe() {
  transfers_->begin("");
  for (;;)
    if (const std::vector<response> ended = transfers_->run(); !ended.empty())
      return ended.front().error;
}

void url_fetcher::start(std::function<void(response)> on_result) {
  thread_ = std::thread([this, tell = std::move(on_result)] {
    while (!is_stopping_) {
      std::unique_lock guard(mutex_);
      const std::vector<std::string> keys = std::exchange(queued_, {});
      if (next_) std::tie(options_, tls_) = *std::exchange(next_, std::nullopt);
      guard.unlock();
      for (const std::string& each : keys) transfers_->begin(each);
      for (response& each : transfers_->run()) tell(std::move(each));
    }
  });
}

void url_fetcher::use(const config::resolver_options& options, const config::resolver_tls& tls) {
  const std::lock_guard guard(mutex_);
  next_.emplace(options, tls);
}

void url_fetcher::fetch(std::string key) {
  // The queue grows only while the thread waits for a name server. Such a lookup times out.
  constexpr std::size_t queued_max = 4096;
  {
    const std::lock_guard guard(mutex_);
    if (queued_.size() < queued_max) queued_.push_back(std::move(key));
  }
  transfers_->wake();
}

}  // namespace wirebird::agent
