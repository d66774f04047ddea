#include "client/channel/tls_channel.hh"

#include "client/failure.hh"
#include "control/common/secret_file.hh"

#include <cerrno>
#include <stdexcept>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace wirebird::client {

namespace {

template <typename Object, auto Free>
using openssl_pointer = std::unique_ptr<Object, std::integral_constant<decltype(Free), Free>>;
using certificate_pointer = openssl_pointer<X509, X509_free>;

std::string openssl_reason() {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

openssl_pointer<BIO, BIO_free> pem_source(const std::string& path, std::string_view label) {
  const std::string text = control::read_pem(path, label);
  openssl_pointer<BIO, BIO_free> source(BIO_new(BIO_s_mem()));
  BIO_write(source.get(), text.data(), static_cast<int>(text.size()));
  return source;
}

std::vector<certificate_pointer> certificates_in(const std::string& path) {
  const auto source = pem_source(path, "CERTIFICATE");
  std::vector<certificate_pointer> all;
  while (X509* const next = PEM_read_bio_X509(source.get(), nullptr, nullptr, nullptr))
    all.emplace_back(next);
  if (all.empty() || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    throw std::runtime_error(path + " holds a damaged certificate: " + openssl_reason());
  ERR_clear_error();
  return all;
}

void use_client_certificate(SSL_CTX* context, const control::tls_files& files) {
  const std::vector<certificate_pointer> chain = certificates_in(files.cert_file);
  const std::string& key_file = files.key_file.empty() ? files.cert_file : files.key_file;
  const openssl_pointer<EVP_PKEY, EVP_PKEY_free> key(PEM_read_bio_PrivateKey(
      pem_source(key_file, "PRIVATE KEY").get(), nullptr, nullptr, nullptr));
  if (!key || SSL_CTX_use_cert_and_key(context, chain[0].get(), key.get(), nullptr, 1) != 1)
    throw std::runtime_error("cannot use the key in " + key_file + " with the certificate in " +
                             files.cert_file + ": " + openssl_reason());
  for (std::size_t i = 1; i < chain.size(); ++i) SSL_CTX_add1_chain_cert(context, chain[i].get());
}

SSL* new_tls_client(const control::tls_files& files, const std::string& name) {
  const openssl_pointer<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_client_method()));
  if (!context) throw std::runtime_error("OpenSSL cannot start: " + openssl_reason());
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_options(context.get(), SSL_OP_IGNORE_UNEXPECTED_EOF);  // NATS frames its messages
  SSL_CTX_set_mode(context.get(),
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  if (files.ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else {
    for (const certificate_pointer& each : certificates_in(files.ca_file))
      X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()), each.get());
  }
  if (!files.cert_file.empty()) use_client_certificate(context.get(), files);
  openssl_pointer<SSL, SSL_free> made(SSL_new(context.get()));
  if (!made) throw std::runtime_error("OpenSSL cannot start: " + openssl_reason());
  X509_VERIFY_PARAM* const rules = SSL_get0_param(made.get());
  // As in Go's clients: an intermediate may be the trusted authority, and only SANs name a host.
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_set_hostflags(rules, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  std::string host = name.substr(0, name.find_last_not_of('.') + 1);
  if (X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) != 1 &&
      (host.empty() || X509_VERIFY_PARAM_set1_host(rules, host.data(), host.size()) != 1 ||
       SSL_set_tlsext_host_name(made.get(), host.data()) != 1))
    throw failure(cause::tls, "TLS cannot verify the name \"" + name + '"');
  ERR_clear_error();
  return made.release();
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
        tls_(new_tls_client(settings.tls, to.certified_name.empty() ? to.host : to.certified_name)),
        error_start_("the TLS handshake with " + to.text() + " failed: "),
        option_prefix_(settings.option_prefix) {
    BIO* const bio = BIO_new(method_.get());
    if (bio == nullptr) throw std::bad_alloc();
    BIO_set_data(bio, below_.get());
    SSL_set_bio(tls_.get(), bio, bio);
  }
  ~openssl_channel() override {
    SSL_shutdown(tls_.get());
    ERR_clear_error();
  }

  bool open() override {
    ERR_clear_error();
    const ssize_t result = outcome(SSL_connect(tls_.get()), 1);
    if (result > 0 || (result < 0 && errno == EAGAIN)) {
      below_->flush();
      return result > 0;
    }
    const long verdict = SSL_get_verify_result(tls_.get());
    std::string why = verdict == X509_V_OK ? explain_end(result == 0 ? 0 : errno)
                                           : X509_verify_cert_error_string(verdict);
    if (verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
        verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
        verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT)
      why.append("; ").append(option_prefix_).append("tlsca names the authority to trust");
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
      default: reason_ = openssl_reason(); error = EPROTO;
    }
    return fail_with(error);
  }

  std::unique_ptr<channel> below_;
  openssl_pointer<BIO_METHOD, BIO_meth_free> method_{new_channel_method()};
  openssl_pointer<SSL, SSL_free> tls_;
  std::string error_start_;
  std::string_view option_prefix_;
  std::string reason_;
};

}  // namespace

std::unique_ptr<channel> start_tls(std::unique_ptr<channel> below, const server_url& to,
                                   const connect_settings& settings) {
  if (settings.start_tls) return settings.start_tls(std::move(below), to);
  return std::make_unique<openssl_channel>(std::move(below), to, settings);
}

}  // namespace wirebird::client
