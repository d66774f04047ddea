#include "control/server/resolver/url_fetcher.hh"

#include "control/config/file/file_reader.hh"
#include "control/config/url.hh"
#include "control/jwt/claims.hh"
#include "protocol/pem_labels.hh"

namespace wirebird::agent {

void url_fetcher::fetch(const config::resolver_options& server, const config::resolver_tls& tls,
                        const std::string& key, std::function<void(result<std::string>)> done) {
  const std::string url = server.url + (server.url.ends_with('/') ? "" : "/") + key;
  http_pool::request asked{.url = url,
                           .timeout = server.timeout,
                           .bytes_max = jwt::token_bytes_max,
                           .ca = {tls.ca_file},
                           .certificate = {tls.cert_file},
                           .key = {tls.key_file},
                           .verifies_server = !tls.is_insecure};
  if (!tls.key_file.empty())
    asked.key.text =
        protocol::with_correct_key_labels(config::system_sources(false).open(tls.key_file).text);
  const auto entry = open_.emplace(open_.end());
  *entry = pool_.send(std::move(asked), [this, entry, url, done](http_pool::response got) {
    open_.erase(entry);
    const bool is_complete = got.failed == http_pool::failure::none;
    if (is_complete && got.status == 200) return done({std::string(jwt::token_in(got.body))});
    done(error_result("could not fetch <" + config::without_credentials(url) +
                      ">: " + (is_complete ? "status " + std::to_string(got.status) : got.error)));
  });
}

}  // namespace wirebird::agent
