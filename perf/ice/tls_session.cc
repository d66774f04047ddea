#include "perf/ice/tls_session.hh"

#include "perf/ice/scenario.hh"

#include <algorithm>
#include <array>

#include <openssl/ssl.h>

namespace wirebird::ice {

namespace {

SSL* create_client() {
  static SSL_CTX* const context = SSL_CTX_new(TLS_client_method());
  SSL* const client = SSL_new(context);
  if (client == nullptr || SSL_set_min_proto_version(client, TLS1_3_VERSION) != 1 ||
      SSL_set_ciphersuites(client, "TLS_AES_128_GCM_SHA256") != 1 ||
      SSL_set1_groups_list(client, "X25519") != 1)
    fail("OpenSSL lacks TLS 1.3");
  SSL_set_bio(client, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(client);
  return client;
}

}  // namespace

tls_session::tls_session() : state_(create_client(), SSL_free) {}

std::string tls_session::decrypt(std::string_view received) {
  BIO_write(SSL_get_rbio(state_.get()), received.data(), static_cast<int>(received.size()));
  std::string text;
  std::array<char, 1024> piece;
  for (std::size_t size = 0; SSL_read_ex(state_.get(), piece.data(), piece.size(), &size) == 1;)
    text.append(piece.data(), size);
  if (SSL_get_error(state_.get(), 0) != SSL_ERROR_WANT_READ) fail("a TLS session has ended");
  return text;
}

bool tls_session::is_established() const {
  return SSL_is_init_finished(state_.get()) == 1;
}

void tls_session::encrypt(std::string_view text) {
  if (SSL_write(state_.get(), text.data(), static_cast<int>(text.size())) <= 0)
    fail("a TLS session takes no text");
}

std::string tls_session::take_output() {
  BIO* const output = SSL_get_wbio(state_.get());
  std::string bytes(BIO_ctrl_pending(output), '\0');
  BIO_read(output, bytes.data(), static_cast<int>(bytes.size()));
  return bytes;
}

std::size_t record_counter::count(std::string_view received) noexcept {
  constexpr unsigned header_bytes = 5;  // it ends with the length
  constexpr unsigned type_and_tag_bytes = 17;
  std::size_t plain = 0;
  while (!received.empty()) {
    unsigned step = 1;
    if (offset_ < header_bytes)
      length_ = (length_ << 8 | static_cast<unsigned char>(received[0])) & 0xffff;
    else
      step = std::min(header_bytes + length_ - offset_, static_cast<unsigned>(received.size()));
    received.remove_prefix(step);
    offset_ += step;
    if (offset_ < header_bytes + length_) continue;
    plain += length_ - type_and_tag_bytes;
    offset_ = 0;
  }
  return plain;
}

}  // namespace wirebird::ice
