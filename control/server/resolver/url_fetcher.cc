#include "control/server/resolver/url_fetcher.hh"

#include "control/config/file/file_reader.hh"
#include "control/jwt/claims.hh"
#include "dataplane/base/bytes.hh"
#include "dataplane/base/check.hh"
#include "protocol/base64.hh"
#include "protocol/credentials/pem.hh"
#include "protocol/url.hh"

#include <array>
#include <stdexcept>

#include <openssl/crypto.h>
#include <openssl/sha.h>

namespace wirebird::agent {

namespace {

/// libcurl caches authorities, connections and TLS sessions under the path of a file, but compares
/// a text by its content. So a renewed file takes effect only if it is passed as a text.
http_pool::pem_file current_content(const std::string& path) {
  return {path, path.empty() ? "" : config::system_sources(false).open(path).value_or("")};
}

/// requires: the digits of a SHA-256 digest, which the configuration has checked.
std::string base64_of_pin(const std::string& digits) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  check(OPENSSL_hexstr2buf_ex(digest.data(), digest.size(), nullptr, digits.c_str(), '\0') == 1);
  return protocol::to_base64(as_text(digest));
}

}  // namespace

void url_fetcher::fetch(const config::resolver_options& server, const config::resolver_tls& tls,
                        const std::string& key, std::function<void(result<std::string>)> done) {
  const std::string url = server.url + (server.url.ends_with('/') ? "" : "/") + key;
  http_pool::request asked{.url = url,
                           .timeout = server.timeout,
                           .bytes_max = jwt::token_bytes_max,
                           .ca = current_content(tls.ca_file),
                           .certificate = current_content(tls.cert_file),
                           .key = current_content(tls.key_file),
                           .verifies_server = !tls.is_insecure};
  for (const std::string& each : tls.pins) asked.pinned_keys.push_back(base64_of_pin(each));
  if (has_only_encrypted_key(asked.key.text))
    asked.prepare_tls = [path = tls.key_file](ssl_ctx_st*) {
      throw std::runtime_error(path + " holds an encrypted key, which is not supported");
    };
  asked.key.text = strict_pem(asked.key.text);
  const auto entry = open_.emplace(open_.end());
  *entry = pool_.send(std::move(asked), [this, entry, url, done](http_pool::response got) {
    open_.erase(entry);
    const bool is_complete = got.failed == http_pool::failure::none;
    if (is_complete && got.status == 200) return done(std::string(jwt::token_in(got.body)));
    done(std::unexpected("could not fetch <" + protocol::without_credentials(url) + ">: " +
                         (is_complete ? "status " + std::to_string(got.status) : got.error)));
  });
}

}  // namespace wirebird::agent
