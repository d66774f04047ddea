#include "tests/tls/world.hh"

#include "dataplane/base/check.hh"

#include <algorithm>
#include <array>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

namespace wirebird::tls::lab {

namespace {

std::string drain(BIO* from) {
  std::string text(BIO_ctrl_pending(from), '\0');
  BIO_read(from, text.data(), static_cast<int>(text.size()));
  return text;
}

credentials self_signed() {
  const owned<EVP_PKEY> key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  const owned<X509> certificate(X509_new());
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -7200);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), -3600);
  X509_NAME* const name = X509_get_subject_name(certificate.get());
  X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, as_bytes("a").data(), 1, -1, 0);
  X509_set_issuer_name(certificate.get(), name);
  X509_set_pubkey(certificate.get(), key.get());
  X509_sign(certificate.get(), key.get(), EVP_sha256());
  const owned<BIO> out(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(out.get(), certificate.get());
  PEM_write_bio_PrivateKey(out.get(), key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  const std::string both = drain(out.get());
  return {{{both, auth::secret(both)}}, both};
}

const credentials& shared_files() {
  static const credentials files = self_signed();
  return files;
}

}  // namespace

std::shared_ptr<const context> context_with(const settings& rules) {
  const auto result = context::make(rules, shared_files());
  check(result.has_value(), "no context");
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param((*result)->handle()), X509_V_FLAG_NO_CHECK_TIME);
  return *result;
}

client::client(bool speaks_1_3) {
  static SSL_CTX* const shared = SSL_CTX_new(TLS_client_method());
  handle_.reset(SSL_new(shared));
  SSL_set_max_proto_version(handle_.get(), speaks_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION);
  SSL_set_bio(handle_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(handle_.get());
}

void client::show_certificate() {
  const std::string& both = shared_files().own.front().chain;
  identity own;
  check(read_identity(both, both, own).empty(), "no certificate");
  SSL_use_cert_and_key(handle_.get(), own.certificate.get(), own.key.get(), nullptr, 1);
}

void client::resume(const client& other) {
  SSL_SESSION* const copy = SSL_SESSION_dup(SSL_get_session(other.handle_.get()));
  SSL_set_session(handle_.get(), copy);
  SSL_SESSION_free(copy);
}

std::string client::output() {
  ERR_clear_error();  // the server runs on this thread, too
  return drain(SSL_get_wbio(handle_.get()));
}

std::string client::hear(std::string_view bytes) {
  BIO_write(SSL_get_rbio(handle_.get()), bytes.data(), static_cast<int>(bytes.size()));
  std::array<char, 4096> room{};
  for (std::size_t size = 0; SSL_read_ex(handle_.get(), room.data(), room.size(), &size) == 1;)
    text.append(room.data(), size);
  return output();
}

std::string client::say(std::string_view words) {
  SSL_write(handle_.get(), words.data(), static_cast<int>(words.size()));
  return output();
}

std::string client::rekey() {
  if (SSL_key_update(handle_.get(), SSL_KEY_UPDATE_REQUESTED) != 1) SSL_renegotiate(handle_.get());
  SSL_do_handshake(handle_.get());
  return output();
}

std::string client::leave() {
  SSL_shutdown(handle_.get());
  return output();
}

bool client::is_ready() const {
  return SSL_is_init_finished(handle_.get()) == 1 && SSL_get_shutdown(handle_.get()) == 0;
}

bool client::has_close_notify() const {
  return (SSL_get_shutdown(handle_.get()) & SSL_RECEIVED_SHUTDOWN) != 0;
}

void session::on_bytes(slice_queue& unread, instant) {
  check(over != nullptr, "bytes after the end");
  for (; !unread.empty(); unread.consume(unread.front().size()))
    heard += as_text(unread.front().bytes());
}

void session::on_ended(stream::end_reason reason, instant) {
  check(std::exchange(over, nullptr) != nullptr, "a second end");
  end = reason;
}

void session::say(std::string_view text, instant now) {
  if (over != nullptr && over->output().append_copy(as_bytes(text))) over->flush(now);
}

void line::receive(std::string_view bytes) {
  while (!bytes.empty() && !has_fin) {
    const auto size = static_cast<std::uint32_t>(std::min<std::size_t>(bytes.size(), 1448));
    buffer* const block = memory_.take(size);
    if (block == nullptr) return abort({});
    std::copy_n(bytes.data(), size, block->bytes);
    unread_.push_back(slice(*block, block->bytes, size));
    bytes.remove_prefix(size);
    is_offer_due_ = true;
  }
}

std::string line::take(instant now) {
  std::string text(output().size(), '\0');
  output().read(output().begin_position(),
                {reinterpret_cast<std::uint8_t*>(text.data()), text.size()});
  output().clear();
  if (!text.empty() && has_user()) user().on_progress(now);
  return text;
}

void line::resume_reading() noexcept {
  is_paused_ = false;
  is_offer_due_ = true;
}

void line::deliver(instant now) {
  if (!has_user()) return;
  if (end) {
    user().on_ended(*end, now);
    return clear_handler();
  }
  if (is_paused_) return;
  if (std::exchange(is_offer_due_, false) && !unread_.empty())
    user().on_bytes(unread_, now);
  else if (has_fin && !std::exchange(is_fin_told_, true))
    user().on_end_of_stream(now);
}

world::world(std::shared_ptr<const context> terms) {
  stage.use(std::move(terms));
}

world::~world() {
  for (line& each : lines) each.end = stream::end_reason::peer_reset;
  turn();
  stage.shutdown(now);
  for (const line& each : lines) check(each.above.over == nullptr, "a session without an end");
  lines.clear();
  check(stage.connections() == 0 && memory.blocks_in_use() == 0 && timers.armed() == 0,
        "leftovers");
}

stream::handler* world::on_accepted(stream::connection& made, instant) {
  session& above = lines[made.remote().port].above;
  above.over = &made;
  above.say(greeting, now);
  return &above;
}

line& world::connect() {
  line& made = lines.emplace_back(memory, static_cast<std::uint16_t>(lines.size()));
  made.set_handler(*stage.on_accepted(made, now));
  return made;
}

line& world::connect(client& peer) {
  line& made = connect();
  check(made.take(now) == greeting, "no greeting");
  converse(made, peer);
  return made;
}

void world::turn(duration later) {
  now += later;
  for (line& each : lines) each.deliver(now);
  timers.advance(now);
  tasks.iterate(now);
  stage.flush();
}

std::size_t world::help() {
  std::size_t count = 0;
  for (handshake* due = nullptr; stage.steps().due.pop(due); ++count) {
    due->step(now);
    check(stage.steps().done.push(due), "more steps than the queue holds");
  }
  return count;
}

void world::converse(line& over, client& peer) {
  constexpr int turns = 20;  // a handshake takes ten
  for (int i = 0; i < turns; ++i) {
    over.receive(peer.hear(over.take(now)));
    turn();
    help();
  }
}

}  // namespace wirebird::tls::lab
