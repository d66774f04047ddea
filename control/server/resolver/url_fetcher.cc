#include "control/server/resolver/url_fetcher.hh"

#include "control/config/file/file_reader.hh"
#include "control/config/url.hh"
#include "control/jwt/claims.hh"
#include "protocol/pem_labels.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <utility>

#include <curl/curl.h>
#include <dlfcn.h>

namespace wirebird::agent {

namespace {

constexpr const char* curl_library_name = "libcurl.so.4";
/// Further requests wait in libcurl, within their timeout.
constexpr long account_server_connections_max = 32;
constexpr long account_server_redirects_max = 5;

}  // namespace

/// The functions of libcurl that are used. The library is never unloaded.
struct curl_functions {
  decltype(&curl_easy_init) easy_init = nullptr;
  decltype(&curl_easy_cleanup) easy_cleanup = nullptr;
  decltype(&curl_easy_setopt) easy_setopt = nullptr;
  decltype(&curl_easy_getinfo) easy_getinfo = nullptr;
  decltype(&curl_easy_strerror) easy_strerror = nullptr;
  decltype(&curl_multi_init) multi_init = nullptr;
  decltype(&curl_multi_cleanup) multi_cleanup = nullptr;
  decltype(&curl_multi_setopt) multi_setopt = nullptr;
  decltype(&curl_multi_add_handle) multi_add_handle = nullptr;
  decltype(&curl_multi_remove_handle) multi_remove_handle = nullptr;
  decltype(&curl_multi_perform) multi_perform = nullptr;
  decltype(&curl_multi_info_read) multi_info_read = nullptr;
  decltype(&curl_multi_poll) multi_poll = nullptr;
  decltype(&curl_multi_wakeup) multi_wakeup = nullptr;

  [[nodiscard]] bool load() {
    void* const library = dlopen(curl_library_name, RTLD_NOW | RTLD_LOCAL);
    const auto find = [library]<typename Function>(Function& into, const char* name) {
      into = reinterpret_cast<Function>(dlsym(library, name));
      return into != nullptr;
    };
    decltype(&curl_global_init) global_init = nullptr;
    return library != nullptr && find(global_init, "curl_global_init") &&
           find(easy_init, "curl_easy_init") && find(easy_cleanup, "curl_easy_cleanup") &&
           find(easy_setopt, "curl_easy_setopt") && find(easy_getinfo, "curl_easy_getinfo") &&
           find(easy_strerror, "curl_easy_strerror") && find(multi_init, "curl_multi_init") &&
           find(multi_cleanup, "curl_multi_cleanup") && find(multi_setopt, "curl_multi_setopt") &&
           find(multi_add_handle, "curl_multi_add_handle") &&
           find(multi_remove_handle, "curl_multi_remove_handle") &&
           find(multi_perform, "curl_multi_perform") &&
           find(multi_info_read, "curl_multi_info_read") && find(multi_poll, "curl_multi_poll") &&
           find(multi_wakeup, "curl_multi_wakeup") && global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  }
};

/// The requests under way. One thread at a time, except for wake().
class url_fetcher::transfers {
 public:
  transfers(const config::resolver_options& options, const config::resolver_tls& tls)
      : options_(options),
        tls_(tls),
        base_(options.url + (options.url.ends_with('/') ? "" : "/")) {}
  ~transfers() {
    while (!open_.empty()) end(open_.begin()->first);
    if (multi_ != nullptr) curl_.multi_cleanup(multi_);
  }
  transfers(const transfers&) = delete;
  transfers& operator=(const transfers&) = delete;

  [[nodiscard]] bool load() {
    if (curl_.load()) multi_ = curl_.multi_init();
    return multi_ != nullptr && curl_.multi_setopt(multi_, CURLMOPT_MAX_TOTAL_CONNECTIONS,
                                                   account_server_connections_max) == CURLM_OK;
  }

  void begin(const std::string& key) {
    CURL* const handle = curl_.easy_init();
    if (handle != nullptr) {
      transfer& made = open_[handle];
      made.key = key;
      if (configure(handle, made) && curl_.multi_add_handle(multi_, handle) == CURLM_OK) return;
      end(handle);
    }
    results_.push_back(failure(key, "libcurl refuses the request"));
  }

  /// Waits for progress or for wake(). returns: the requests that have ended.
  [[nodiscard]] std::vector<result> run() {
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
    return set(CURLOPT_URL, (base_ + own.key).c_str()) && set(CURLOPT_PROXY, "") &&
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
      results_.push_back(failure(own.key, "the response is larger than 1 MiB"));
    else if (code != CURLE_OK)
      results_.push_back(failure(
          own.key, own.error.front() != '\0' ? own.error.data() : curl_.easy_strerror(code)));
    else if (status != 200)
      results_.push_back(failure(own.key, "status " + std::to_string(status)));
    else
      results_.push_back({own.key, std::move(own.body), ""});
    end(handle);
  }

  void end(CURL* handle) {
    curl_.multi_remove_handle(multi_, handle);
    curl_.easy_cleanup(handle);
    open_.erase(handle);
  }

  [[nodiscard]] result failure(const std::string& key, const std::string& why) const {
    return {key, "", "could not fetch <" + config::without_credentials(base_) + key + ">: " + why};
  }

  const config::resolver_options& options_;
  const config::resolver_tls& tls_;
  std::string base_;
  curl_functions curl_;
  CURLM* multi_ = nullptr;
  std::map<CURL*, transfer> open_;
  std::vector<result> results_;
};

url_fetcher::url_fetcher(const config::resolver_options& options, config::resolver_tls tls)
    : options_(options),
      tls_(std::move(tls)),
      transfers_(std::make_unique<transfers>(options_, tls_)) {}

url_fetcher::~url_fetcher() {
  if (!thread_.joinable()) return;
  is_stopping_ = true;
  transfers_->wake();
  thread_.join();
}

std::string url_fetcher::open() {
  if (transfers_->load()) return "";
  return std::string("a URL resolver needs ") + curl_library_name + " (apt install libcurl4)";
}

std::string url_fetcher::probe() {
  transfers_->begin("");
  for (;;)
    if (const std::vector<result> ended = transfers_->run(); !ended.empty())
      return ended.front().error;
}

void url_fetcher::start(std::function<void(result)> on_result) {
  thread_ = std::thread([this, tell = std::move(on_result)] {
    while (!is_stopping_) {
      std::unique_lock guard(mutex_);
      const std::vector<std::string> keys = std::exchange(queued_, {});
      guard.unlock();
      for (const std::string& each : keys) transfers_->begin(each);
      for (result& each : transfers_->run()) tell(std::move(each));
    }
  });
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
