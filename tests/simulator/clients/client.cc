#include "tests/simulator/clients/client.hh"

#include "dataplane/auth/rules.hh"
#include "tests/simulator/nodes/host.hh"
#include "tests/simulator/simulation.hh"

namespace wirebird::simulator {

namespace {

std::string account_of_user(const std::string& user, const account_options& all) {
  const auto found = std::ranges::find(all.users, user, &user_options::name);
  return found == all.users.end() ? user : found->account;
}

auth::slow_consumer_rule policy_of_user(const std::string& user, const account_options& all) {
  auth::user login;
  const auto found = std::ranges::find(all.users, user, &user_options::name);
  if (found != all.users.end() && found->configure) found->configure(login);
  return login.flow.slow_consumer.value_or(auth::slow_consumer_rule{});
}

}  // namespace

client::client(simulation& world, node& server, const client_options& given, std::uint16_t port)
    : actor(world.time),
      home(server),
      options(given),
      number(world.clients.size()),
      user(given.user.empty() && !world.accounts.names.empty() ? world.accounts.names[0]
                                                               : given.user),
      account(account_of_user(user, world.accounts)),
      policy(policy_of_user(user, world.accounts)),
      world_(world) {
  host& machine = world.machine(options.machine);
  machine_ = &machine.cores.front();
  const nic& target = home.machine().device;
  const bool uses_ipv6 = time_.choices.chance(1, 4);
  const endpoint remote{address_of(target.number, uses_ipv6), port};
  for (int attempt = 0; connection_ == nullptr; ++attempt) {
    check(attempt < 100'000, "the machine has room for a connection to that worker");
    local_ = {address_of(machine.device.number, uses_ipv6), world.next_port()};
    if (options.worker && target.director.worker_of(local_, remote) != *options.worker) continue;
    connection_ = machine.cores.front().self.port->tcp.connect(local_, remote, *this, time_.now());
  }
  machine_->wake();
}

std::string_view client::close_reason() const {
  const auto& reasons = home.machine().close_reasons;
  const auto found = reasons.find({local_.address.octets.back(), local_.port});
  return found == reasons.end() ? "" : found->second;
}

bool client::is_open_at_server() const {
  return close_reason().empty() &&
         home.machine().close_reasons.contains({local_.address.octets.back(), local_.port});
}

void client::send(std::string_view bytes) {
  if (!is_open()) return;
  check(connection_->output().append_copy(as_bytes(bytes)), "a client's machine has memory");
  sent_bytes_ += bytes.size();
  wake();
}

void client::stop_reading() {
  reads_since_ = never;
  has_stopped_reading = true;
}

void client::resume_reading() {
  if (reads_since_ != never) return;
  reads_since_ = time_.now();
  wake();
}

void client::close() {
  if (!is_open()) return;
  has_left_ = true;
  on_end();
  connection_->close(time_.now());
  machine_->wake();
}

void client::reset() {
  if (is_open()) {
    has_left_ = true;
    on_end();
  }
  if (connection_ != nullptr) std::exchange(connection_, nullptr)->abort(time_.now());
  machine_->wake();
}

bool client::may_read() const {
  return reads_since_ != never && time_.now() >= next_read_ &&
         !(blocks_in_writes && backlog() >= send_buffer_bytes);
}

void client::run(instant now) {
  if (!is_open()) return;
  connection_->flush(now);
  if (is_paused_ && may_read()) {
    is_paused_ = false;
    connection_->resume_reading();
  }
  if (is_paused_ && next_read_ > now) wake_at(next_read_);
  machine_->wake();
}

void client::on_bytes(slice_queue& unread, instant now) {
  constexpr std::size_t read_bytes = std::size_t{16} * 1024;
  while (is_open() && !unread.empty() && may_read()) {
    const std::string_view bytes = as_text(unread.front().bytes()).substr(0, read_bytes);
    input.append(bytes);
    if (bytes_per_second != 0)
      next_read_ = std::max(next_read_, now - 100us) +
                   duration(bytes.size() * 1'000'000'000 / bytes_per_second);
    unread.consume(bytes.size());
    std::string_view rest = input;
    for (std::size_t taken = 1; taken > 0 && !rest.empty() && is_open(); rest.remove_prefix(taken))
      taken = parse(rest);
    input.erase(0, input.size() - rest.size());
  }
  if (!is_open() || unread.empty()) return;
  is_paused_ = true;
  connection_->pause_reading();
  wake_at(next_read_);
}

void client::on_progress(instant now) {
  if (connection_ == nullptr || connection_->pending().has_end) return;
  if (acknowledged_bytes_ == 0) reads_since_ = std::max(reads_since_, now);
  acknowledged_bytes_ = sent_bytes_ - connection_->output().size();
  if (is_open()) on_writable();
  if (is_paused_) wake();
}

void client::on_closed_by_peer() {
  if (!is_open()) return;
  was_closed_ = true;
  on_end();
  world_.checks.on_client_closed(*this);
}

void client::on_end_of_stream(instant now) {
  on_closed_by_peer();
  if (connection_ != nullptr) connection_->close(now);
}

void client::on_ended(stream::end_reason, instant) {
  on_closed_by_peer();
  connection_ = nullptr;
}

}  // namespace wirebird::simulator
