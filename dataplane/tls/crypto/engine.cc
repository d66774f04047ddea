#include "dataplane/tls/crypto/engine.hh"

#include "dataplane/base/address.hh"
#include "dataplane/base/check.hh"
#include "dataplane/tls/admission.hh"
#include "dataplane/tls/crypto/certificates.hh"
#include "dataplane/tls/crypto/chain_rules.hh"
#include "dataplane/tls/crypto/context.hh"
#include "dataplane/tls/crypto/records/record_layer.hh"
#include "dataplane/tls/limits.hh"
#include "dataplane/tls/names.hh"

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <string_view>

#include <openssl/err.h>
#include <openssl/ssl.h>

namespace wirebird::tls {

struct engine::callbacks {
  static int read(BIO* bio, char* to, std::size_t size, std::size_t* taken) {
    const engine& self = *static_cast<engine*>(BIO_get_data(bio));
    const mutable_bytes room(reinterpret_cast<std::uint8_t*>(to), size);
    *taken = self.abuse_ == outcome::done ? self.wire_->take(room) : 0;
    BIO_clear_retry_flags(bio);
    if (*taken == 0) BIO_set_retry_read(bio);
    return *taken > 0;
  }

  static int write(BIO* bio, const char* from, std::size_t size, std::size_t* written) {
    const engine& self = *static_cast<engine*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    const mutable_bytes room =
        self.wire_->append(std::min<std::size_t>(size, record_body_bytes_max));
    std::copy_n(reinterpret_cast<const std::uint8_t*>(from), room.size(), room.data());
    *written = room.size();
    return *written > 0;
  }

  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH; }

  static const BIO_METHOD* method() {
    static const BIO_METHOD* const only = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "wire");
      check(made != nullptr, "no BIO method from OpenSSL");
      BIO_meth_set_read_ex(made, read);
      BIO_meth_set_write_ex(made, write);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    return only;
  }

  static engine& engine_of(X509_STORE_CTX* chain) {
    const auto* const ssl =
        static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
    return *static_cast<engine*>(BIO_get_data(SSL_get_rbio(ssl)));
  }

  /// Keeps the subject of a refused certificate for the log, because OpenSSL discards it.
  static int verify_client(int is_good, X509_STORE_CTX* chain) {
    if (review_chain(is_good, chain) != 0) return 1;
    engine_of(chain).refused_subject_ =
        std::make_unique<std::string>(describe(*X509_STORE_CTX_get0_cert(chain)).subject);
    return 0;
  }

  /// Adds the check of the server's name to OpenSSL's check of its chain.
  static int verify_server(int is_good, X509_STORE_CTX* chain) {
    return review_server_chain(is_good, chain, engine_of(chain).server_names_);
  }

  /// OpenSSL tells each secret when it begins to use it: `LABEL CLIENT_RANDOM SECRET` (RFC 9850).
  static void on_secret(const SSL* ssl, const char* text) {
    engine& self = *static_cast<engine*>(BIO_get_data(SSL_get_rbio(ssl)));
    const std::string_view line = text;
    const bool is_servers = line.starts_with("SERVER_TRAFFIC_SECRET_0 ");
    if (!is_servers && !line.starts_with("CLIENT_TRAFFIC_SECRET_0 ")) return;
    const bool is_server = SSL_is_server(ssl) == 1;
    if (!self.layer_) self.layer_ = std::make_unique<record_layer>(is_server);
    traffic_key& key = is_servers == is_server ? self.layer_->outgoing() : self.layer_->incoming();
    key.set_secret(text + line.rfind(' ') + 1);
  }

  /// A ticket leaves under the traffic secret, and its nonce must not be used again.
  static void on_handshake_message(int is_ours, int, int type, const void*, std::size_t, SSL*,
                                   void* of) {
    const engine& self = *static_cast<engine*>(of);
    if (is_ours != 0 && type == SSL3_RT_HEADER && self.layer_)
      self.layer_->outgoing().count_record();
  }

  /// Sees every header and every message but data. OpenSSL would serve any number of them.
  static void on_message(int is_ours, int, int type, const void* bytes, std::size_t size, SSL*,
                         void* of) {
    engine& self = *static_cast<engine*>(of);
    if (is_ours != 0) {
      if (type == SSL3_RT_ALERT && size == 2 &&
          static_cast<const std::uint8_t*>(bytes)[1] == SSL_AD_NO_RENEGOTIATION)
        self.abuse_ = outcome::renegotiation;
    } else if (type == SSL3_RT_HEADER) {
      ++self.records_;
    } else if (type != SSL3_RT_INNER_CONTENT_TYPE &&
               ++self.control_records_ > control_records_max) {
      self.abuse_ = outcome::flood;
    }
  }
};

engine::engine() = default;
engine::~engine() = default;

void engine::prepare(SSL_CTX* shared) noexcept {
  SSL_CTX_set_keylog_callback(shared, callbacks::on_secret);
  SSL_CTX_set_msg_callback(shared, callbacks::on_handshake_message);
}

bool engine::open(const context& by) {
  handle_.reset(SSL_new(by.handle()));
  keeps_chain_ = by.rules().keeps_peer_chain;
  SSL* const ssl = handle_.get();
  BIO* const bio = ssl == nullptr ? nullptr : BIO_new(callbacks::method());
  if (bio == nullptr) return false;
  BIO_set_data(bio, this);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl, bio, bio);
  SSL_set_msg_callback_arg(ssl, this);
  if (server_names_.empty()) {
    SSL_set_accept_state(ssl);
    if (by.rules().verifies_clients)
      SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     callbacks::verify_client);
    return true;
  }
  SSL_set_connect_state(ssl);
  if (by.rules().verifies_servers) {
    by.complete_authorities();
    SSL_set_verify(ssl, SSL_VERIFY_PEER, callbacks::verify_server);
  }
  std::string name = server_names_.front();  // an address is not sent (RFC 6066 3)
  if (name.ends_with('.')) name.pop_back();
  return parse_ip(name) || SSL_set_tlsext_host_name(ssl, name.data()) == 1;
}

outcome engine::outcome_of(int result) const {
  if (abuse_ != outcome::done) return abuse_;
  if (result == 1) return outcome::done;
  switch (SSL_get_error(handle_.get(), result)) {
    case SSL_ERROR_WANT_X509_LOOKUP:
    case SSL_ERROR_WANT_READ: return outcome::needs_input;
    case SSL_ERROR_ZERO_RETURN: return outcome::closed;
    default: return outcome::failed;
  }
}

outcome engine::shake_hands(const context& by, std::span<const std::string> server_names,
                            wire& over) {
  wire_ = &over;
  server_names_ = server_names;
  if (!handle_ && !open(by)) return outcome::failed;
  return outcome_of(SSL_do_handshake(handle_.get()));
}

bool engine::needs_staple() const noexcept {
  return handle_ && SSL_want(handle_.get()) == SSL_X509_LOOKUP;
}

peer_evidence engine::evidence() const {
  SSL* const ssl = handle_.get();
  peer_evidence made;
  made.is_server = SSL_is_server(ssl) != 1;
  // An unverified certificate could name any URL as its responder.
  if (SSL_get_verify_mode(ssl) == SSL_VERIFY_NONE) return made;
  const stack_st_X509* const chain = SSL_get0_verified_chain(ssl);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    made.chain.push_back(share(*sk_X509_value(chain, i)));
  if (made.chain.size() == 1) {  // OpenSSL omits an authority that has the subject of the peer
    owned<X509> issuer = find_issuer(*SSL_get_SSL_CTX(ssl), *made.chain.front(), nullptr);
    if (issuer && X509_cmp(issuer.get(), made.chain.front().get()) != 0)
      made.chain.push_back(std::move(issuer));
  }
  char* staple = nullptr;
  const long size = made.is_server ? SSL_get_tlsext_status_ocsp_resp(ssl, &staple) : 0;
  if (size > 0) made.staple.assign(staple, static_cast<std::size_t>(size));
  return made;
}

stream::tls_facts engine::finish_handshake() {
  SSL* const ssl = handle_.get();
  stream::tls_facts made = facts();
  is_resumed_ = SSL_session_reused(ssl) == 1;
  // A peer that asks for short records (RFC 6066 4) stays with OpenSSL.
  const unsigned fragments = SSL_SESSION_get_max_fragment_length(SSL_get_session(ssl));
  const bool has_short_records =
      fragments >= TLSEXT_max_fragment_length_512 && fragments <= TLSEXT_max_fragment_length_4096;
  const SSL_CIPHER& used = *SSL_get_current_cipher(ssl);
  if (layer_ && !has_short_records && SSL_has_pending(ssl) == 0 && layer_->incoming().start(used) &&
      layer_->outgoing().start(used)) {
    handle_.reset();
    note_ciphers();
  } else {
    layer_.reset();
    ERR_clear_error();
    SSL_set_msg_callback(ssl, callbacks::on_message);
  }
  return made;
}

void engine::note_ciphers() noexcept {
  static_assert(sizeof(record_layer) <= layer_bytes_max);
  read_cipher_ = layer_->incoming().cipher_address();
  write_cipher_ = layer_->outgoing().cipher_address();
}

std::string engine::take_error() const {
  if (layer_ && !handle_) return layer_->error();
  const bool is_unverified =
      ERR_GET_REASON(ERR_peek_last_error()) == SSL_R_CERTIFICATE_VERIFY_FAILED;
  std::string text = take_library_error();
  if (handle_ && is_unverified)
    text.append(": ").append(verify_error_text(SSL_get_verify_result(handle_.get())));
  if (is_unverified && refused_subject_) text += about_subject(*refused_subject_);
  return text;
}

stream::tls_facts engine::facts() const {
  stream::tls_facts made;
  made.version = SSL_version(handle_.get()) == TLS1_3_VERSION ? "1.3" : "1.2";
  const std::span<const suite> all = all_suites();
  const std::string_view name = SSL_get_cipher_name(handle_.get());
  if (const auto used = std::ranges::find(all, name, &suite::openssl_name); used != all.end())
    made.suite = used->name;
  if (const X509* const shown = SSL_get0_peer_certificate(handle_.get())) {
    stream::peer_certificate peer = describe(*shown);
    if (keeps_chain_) peer.chain = chain_in_pem(*shown, SSL_get0_verified_chain(handle_.get()));
    made.peer = std::make_unique<const stream::peer_certificate>(std::move(peer));
  }
  return made;
}

engine::reading engine::read(wire& over, mutable_bytes room, instant now) {
  if (now >= second_ends_) {
    second_ends_ = now + std::chrono::seconds(1);
    control_records_ = 0;
  }
  if (layer_) return read_by_layer(over, room);
  wire_ = &over;
  records_ = 0;
  std::size_t bytes = 0;
  const outcome ended = outcome_of(SSL_read_ex(handle_.get(), room.data(), room.size(), &bytes));
  // An error that stays with the thread would count for the next connection.
  if (abuse_ != outcome::done) ERR_clear_error();
  return {ended, ended == outcome::done ? bytes : 0, records_};
}

engine::reading engine::read_by_layer(wire& over, mutable_bytes room) {
  for (std::size_t records = layer_->has_text() ? 0 : 1;; ++records) {
    const record_layer::reading got = layer_->read(over, room);
    if (got.is_control) note_ciphers();
    if (got.ended == outcome::needs_input) return {got.ended, 0, records - 1};
    if (got.ended != outcome::done || got.bytes > 0) return {got.ended, got.bytes, records};
    if (got.is_control && ++control_records_ > control_records_max)
      return {outcome::flood, 0, records};
  }
}

bool engine::has_text() const noexcept {
  return layer_ ? layer_->has_text() : SSL_pending(handle_.get()) > 0;
}

bool engine::is_within_record() const noexcept {
  if (layer_) return layer_->is_within_record();
  return SSL_has_pending(handle_.get()) == 1 ||
         std::string_view(SSL_rstate_string(handle_.get())) == "RB";  // "read body"
}

bool engine::write(wire& over, std::span<const byte_view> runs) {
  if (layer_) {
    const bool is_written = layer_->write(over, runs);
    note_ciphers();
    return is_written;
  }
  std::array<std::uint8_t, record_text_bytes_max> joined;
  byte_view text = runs.front();
  if (runs.size() > 1) {
    std::uint8_t* end = joined.data();
    for (const byte_view run : runs) end = std::ranges::copy(run, end).out;
    text = {joined.data(), end};
  }
  wire_ = &over;
  std::size_t written = 0;
  if (SSL_write_ex(handle_.get(), text.data(), text.size(), &written) == 1) return true;
  ERR_clear_error();
  return false;
}

void engine::close(wire& over) {
  if (layer_) return layer_->close(over);
  wire_ = &over;
  SSL_shutdown(handle_.get());
  ERR_clear_error();
}

}  // namespace wirebird::tls
