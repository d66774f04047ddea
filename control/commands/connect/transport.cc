#include "control/commands/connect/transport.hh"

#include "control/common/secret_file.hh"

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <stdexcept>
#include <utility>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

namespace wirebird::commands {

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
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE);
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
    throw failure("TLS cannot verify the name \"" + terminal_text(name) + '"');
  ERR_clear_error();
  return made.release();
}

}  // namespace

transport::transport(const server_url& to, std::chrono::seconds timeout)
    : timeout_(timeout), tls_(nullptr, &SSL_free) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string place = terminal_text(to.text());
  if (const int why = getaddrinfo(to.host.c_str(), to.port.c_str(), &wanted, &found); why != 0)
    throw failure("cannot look up " + place + ": " + gai_strerror(why));
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> all(found, &freeaddrinfo);
  int error = 0;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    socket_.reset(socket(one->ai_family, one->ai_socktype | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int on = 1;
    setsockopt(socket_.get(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    error = connect(socket_.get(), one->ai_addr, one->ai_addrlen) == 0 ? 0 : errno;
    if (error == EINPROGRESS) error = finish_connecting();
    if (error == 0) return;
    socket_.reset();
  }
  throw failure("cannot connect to " + place + ": " + std::strerror(error));
}

transport::~transport() {
  if (tls_) SSL_shutdown(tls_.get());
}

int transport::finish_connecting() const {
  int error = ETIMEDOUT;
  socklen_t size = sizeof error;
  if (wait_for(POLLOUT, clock::now() + timeout_))
    getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
  return error;
}

void transport::start_tls(const server_url& to, const control::tls_files& files) {
  tls_.reset(new_tls_client(files, to.certified_name.empty() ? to.host : to.certified_name));
  SSL_set_fd(tls_.get(), socket_.get());
  const auto end = clock::now() + timeout_;
  const std::string start = "the TLS handshake with " + terminal_text(to.text()) + " failed: ";
  try {
    for (int result = 0; (result = SSL_connect(tls_.get())) != 1;)
      if (!wait_for(awaited_events(result, 0), end))
        throw failure(start + "the server does not answer", exit_timeout);
  } catch (const connection_lost& why) {
    const long verdict = SSL_get_verify_result(tls_.get());
    if (verdict == X509_V_OK) throw failure(start + why.what());
    const bool is_untrusted = verdict == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
                              verdict == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
                              verdict == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT;
    throw failure(start + X509_verify_cert_error_string(verdict) +
                  (is_untrusted ? "; --tlsca names the authority to trust" : ""));
  }
}

short transport::awaited_events(long result, short without_tls) const {
  const int error = errno;
  const int kind = tls_ ? SSL_get_error(tls_.get(), static_cast<int>(result))
                        : (result == 0 ? SSL_ERROR_ZERO_RETURN : SSL_ERROR_SYSCALL);
  if (kind == SSL_ERROR_WANT_READ) return POLLIN;
  if (kind == SSL_ERROR_WANT_WRITE) return POLLOUT;
  if (!tls_ && result < 0 && (error == EAGAIN || error == EINTR)) return without_tls;
  if (kind == SSL_ERROR_ZERO_RETURN) throw connection_lost("the server has closed the connection");
  throw connection_lost("the connection has ended: " +
                        (kind == SSL_ERROR_SYSCALL ? std::strerror(error) : openssl_reason()));
}

bool transport::wait_for(short events, clock::time_point end) const {
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(end - clock::now()).count();
    pollfd waited{socket_.get(), events, 0};
    if (poll(&waited, 1, static_cast<int>(std::clamp<std::int64_t>(left, 0, INT_MAX))) > 0)
      return true;
    if (clock::now() >= end) return false;
  }
}

void transport::send(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::size_t size = std::min<std::size_t>(bytes.size(), INT_MAX);
    ERR_clear_error();
    const long sent = tls_ ? SSL_write(tls_.get(), bytes.data(), static_cast<int>(size))
                           : ::send(socket_.get(), bytes.data(), size, MSG_NOSIGNAL);
    if (sent > 0)
      bytes.remove_prefix(static_cast<std::size_t>(sent));
    else if (const short events = awaited_events(sent, POLLOUT);
             !wait_for(events, clock::now() + timeout_))
      throw connection_lost("the connection has ended: the server does not read");
  }
}

std::size_t transport::receive(std::span<char> room, clock::time_point end) {
  for (;;) {
    ERR_clear_error();
    const long size = tls_ ? SSL_read(tls_.get(), room.data(), static_cast<int>(room.size()))
                           : recv(socket_.get(), room.data(), room.size(), 0);
    if (size > 0) return static_cast<std::size_t>(size);
    if (!wait_for(awaited_events(size, POLLIN), end)) return 0;
  }
}

}  // namespace wirebird::commands
