#include "client/channel/tls_channel.hh"

#include "dataplane/tls/crypto/certificates.hh"
#include "dataplane/tls/crypto/chain_rules.hh"
#include "protocol/credentials/pem.hh"

#include <algorithm>
#include <cerrno>
#include <stdexcept>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace wirebird::client {

namespace {

void use_authorities(SSL_CTX* context, const std::string& path) {
  const auto all = tls::read_certificates(read_pem(path, "CERTIFICATE"));
  if (sk_X509_num(all.get()) <= 0) throw std::runtime_error(path + " holds a damaged certificate");
  for (int i = 0; i < sk_X509_num(all.get()); ++i)
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), sk_X509_value(all.get(), i));
}

void use_client_certificate(SSL_CTX* context, const tls_files& files) {
  const std::string chain = read_pem(files.cert_file, "CERTIFICATE");
  const std::string& key_file = files.key_file.empty() ? files.cert_file : files.key_file;
  tls::identity own;
  std::string error = tls::read_identity(chain, read_pem(key_file, "PRIVATE KEY"), own);
  if (error.empty() && SSL_CTX_use_cert_and_key(context, own.certificate.get(), own.key.get(),
                                                own.issuers.get(), 1) != 1)
    error = tls::take_library_error();
  if (!error.empty())
    throw std::runtime_error("cannot use the key in " + key_file + " with the certificate in " +
                             files.cert_file + ": " + error);
}

const std::string& expected_name(X509_STORE_CTX* chain) {
  const auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  return *static_cast<const std::string*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
}

int verify_server(int is_good, X509_STORE_CTX* chain) {
  const std::string& name = expected_name(chain);
  const int result = tls::review_server_chain(is_good, chain, {&name, 1});
  if (X509_STORE_CTX_get_error(chain) == X509_V_ERR_HOSTNAME_MISMATCH && is_ip_address(name))
    X509_STORE_CTX_set_error(chain, X509_V_ERR_IP_ADDRESS_MISMATCH);
  return result;
}

int verify_https_server(X509_STORE_CTX* chain, void*) {
  X509* const leaf = X509_STORE_CTX_get0_cert(chain);
  const std::string& name = expected_name(chain);
  if (X509_get_ext_by_NID(leaf, NID_subject_alt_name, -1) < 0 &&
      X509_check_host(leaf, name.data(), name.size(), X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS,
                      nullptr) == 1) {
    // The common name stands for the host, so the authority's constraints on names apply to it.
    X509_VERIFY_PARAM_set_hostflags(X509_STORE_CTX_get0_param(chain), 0);
    X509_STORE_CTX_set_verify_cb(chain, tls::review_chain);
  }
  return X509_verify_cert(chain) == 1 ? 1 : 0;
}

void prepare_context(SSL_CTX* context, const tls_files& files, std::string& name) {
  name = name.substr(0, name.find('%'));  // without the zone of an IPv6 address
  if (SSL_CTX_set_app_data(context, &name) != 1) throw std::bad_alloc();
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, verify_server);
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_security_level(context,
                             std::max(SSL_CTX_get_security_level(context), tls::security_level));
  tls::use_chain_rules(context);
  if (files.ca_file.empty())
    SSL_CTX_set_default_verify_paths(context);
  else
    use_authorities(context, files.ca_file);
  if (!files.cert_file.empty()) use_client_certificate(context, files);
}

/// `name` must outlive the result.
tls::owned<SSL> new_tls_client(const tls_files& files, std::string& name) {
  const tls::owned<SSL_CTX> context(SSL_CTX_new(TLS_client_method()));
  if (!context) throw std::runtime_error("OpenSSL cannot start: " + tls::take_library_error());
  prepare_context(context.get(), files, name);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);  // NATS frames its messages
  SSL_CTX_set_mode(context.get(),
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  tls::owned<SSL> ssl(SSL_new(context.get()));
  if (!ssl) throw std::runtime_error("OpenSSL cannot start: " + tls::take_library_error());
  std::string host = name.substr(0, name.find_last_not_of('.') + 1);
  if (!is_ip_address(host) && SSL_set_tlsext_host_name(ssl.get(), host.data()) != 1)
    throw failure(cause::tls, "TLS cannot verify the name \"" + name + '"');
  ERR_clear_error();
  return ssl;
}

channel& channel_of(BIO* bio) {
  BIO_clear_retry_flags(bio);
  return *static_cast<channel*>(BIO_get_data(bio));
}

/// Lets OpenSSL use a channel. Its own socket I/O would raise SIGPIPE in the application.
BIO_METHOD* new_channel_method() {
  BIO_METHOD* const method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "wirebird");
  if (method == nullptr) throw std::bad_alloc();
  BIO_meth_set_write(method, [](BIO* bio, const char* bytes, int size) {
    const ssize_t count = channel_of(bio).write({bytes, static_cast<std::size_t>(size)});
    if (count < 0 && errno == EAGAIN) BIO_set_retry_write(bio);
    return static_cast<int>(count);
  });
  BIO_meth_set_read(method, [](BIO* bio, char* into, int size) {
    const ssize_t count = channel_of(bio).read({into, static_cast<std::size_t>(size)});
    if (count < 0 && errno == EAGAIN) BIO_set_retry_read(bio);
    if (count == 0) BIO_set_flags(bio, BIO_FLAGS_IN_EOF);
    return static_cast<int>(count);
  });
  BIO_meth_set_ctrl(method, [](BIO* bio, int command, long, void*) -> long {
    return command == BIO_CTRL_FLUSH ||
           (command == BIO_CTRL_EOF && BIO_test_flags(bio, BIO_FLAGS_IN_EOF) != 0);
  });
  return method;
}

class openssl_channel final : public channel {
 public:
  openssl_channel(std::unique_ptr<channel> below, const server_url& to,
                  const connect_settings& settings)
      : below_(std::move(below)),
        name_(to.tls_name()),
        tls_(new_tls_client(settings.tls, name_)),
        error_start_("the TLS handshake with " + to.text() + " failed: "),
        option_prefix_(settings.option_prefix) {
    BIO* const bio = BIO_new(method_.get());
    if (bio == nullptr) throw std::bad_alloc();
    BIO_set_data(bio, below_.get());
    SSL_set_bio(tls_.get(), bio, bio);
  }
  ~openssl_channel() override {
    if (!is_inherited()) SSL_shutdown(tls_.get());
    ERR_clear_error();
  }

  void accept_any_certificate() { SSL_set_verify(tls_.get(), SSL_VERIFY_NONE, nullptr); }

  bool open() override {
    ERR_clear_error();
    const ssize_t result = outcome(SSL_connect(tls_.get()), 1);
    if (result > 0 || (result < 0 && errno == EAGAIN)) {
      below_->flush();
      return result > 0;
    }
    const long verify_result = SSL_get_verify_result(tls_.get());
    std::string why = verify_result == X509_V_OK ? explain_end(result == 0 ? 0 : errno)
                                                 : tls::verify_error_text(verify_result);
    if (verify_result == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
        verify_result == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
        verify_result == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT)
      why.append("; ").append(option_prefix_).append("tlsca names the authority to trust");
    if (BIO_number_read(SSL_get_rbio(tls_.get())) == 0)
      throw ignored_handshake(cause::tls, error_start_ + why);
    throw failure(cause::tls, error_start_ + why);
  }
  void on_open_timeout() override {
    throw failure(cause::timeout, error_start_ + "the server does not answer");
  }

  ssize_t write(std::string_view bytes) override {
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_write_ex(tls_.get(), bytes.data(), bytes.size(), &count);
    return outcome(result, count);
  }
  ssize_t read(std::span<char> into) override {
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_read_ex(tls_.get(), into.data(), into.size(), &count);
    return outcome(result, count);
  }
  std::string explain_end(int error) const override {
    return reason_.empty() ? below_->explain_end(error) : "the connection has ended: " + reason_;
  }

  void flush() override { below_->flush(); }
  bool advance(clock::time_point now) override { return below_->advance(now); }
  bool has_input() override { return SSL_pending(tls_.get()) > 0 || below_->has_input(); }
  std::optional<pollfd> prepare_wait(bool has_output) override {
    if (has_input()) return std::nullopt;
    return below_->prepare_wait(has_output || SSL_want_write(tls_.get()));
  }

 private:
  /// Translates a result of OpenSSL to that of a system call.
  ssize_t outcome(int result, std::size_t count) {
    if (result == 1) return static_cast<ssize_t>(count);
    int error = errno == EAGAIN ? EPIPE : errno;
    switch (SSL_get_error(tls_.get(), result)) {
      case SSL_ERROR_ZERO_RETURN: return 0;
      case SSL_ERROR_WANT_READ:
      case SSL_ERROR_WANT_WRITE: error = EAGAIN; break;
      case SSL_ERROR_SYSCALL: break;
      default: reason_ = tls::take_library_error(); error = EPROTO;
    }
    return fail_with(error);
  }

  std::unique_ptr<channel> below_;
  std::unique_ptr<BIO_METHOD, void (*)(BIO_METHOD*)> method_{new_channel_method(), BIO_meth_free};
  std::string name_;
  tls::owned<SSL> tls_;
  std::string error_start_;
  std::string_view option_prefix_;
  std::string reason_;
};

}  // namespace

void prepare_https(SSL_CTX* context, const tls_files& files, std::string& host) {
  // libcurl may have added the authorities of the machine.
  if (!files.ca_file.empty()) {
    X509_STORE* const empty = X509_STORE_new();
    if (empty == nullptr) throw std::bad_alloc();
    SSL_CTX_set_cert_store(context, empty);
  }
  // libcurl keeps the connection for longer than `host` lives.
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
  prepare_context(context, files, host);
  SSL_CTX_set_cert_verify_callback(context, verify_https_server, nullptr);
}

std::unique_ptr<channel> start_tls(std::unique_ptr<channel> below, const server_url& to,
                                   const connect_settings& settings) {
  if (settings.start_tls) return settings.start_tls(std::move(below), to);
  return std::make_unique<openssl_channel>(std::move(below), to, settings);
}

std::unique_ptr<channel> start_unverified_tls(std::unique_ptr<channel> below,
                                              const server_url& to) {
  const connect_settings defaults;
  auto tls_channel = std::make_unique<openssl_channel>(std::move(below), to, defaults);
  tls_channel->accept_any_certificate();
  return tls_channel;
}

}  // namespace wirebird::client
