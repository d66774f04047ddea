#include "tests/broker/world.hh"

#include "dataplane/broker/connection/publisher.hh"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

namespace wirebird::broker {

void wire::send_admitted(std::string_view text) {
  send(text);
  static_cast<publisher&>(user()).set_admitted_bytes(unread_.size());
}

void wire::send(std::string_view text, std::size_t piece_bytes) {
  if (!is_open()) return;
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, std::min(piece_bytes, std::size_t{64 * 1024}));
    buffer* const block = input_.take(static_cast<std::uint32_t>(piece.size()));
    std::memcpy(block->bytes, piece.data(), piece.size());
    unread_.push_back(slice(*block, block->bytes, static_cast<std::uint32_t>(piece.size())));
    text.remove_prefix(piece.size());
    arrived_ = true;
  }
}

void wire::read(std::size_t count) {
  if (count > 0) progress_due_ = true;
  std::array<byte_view, 1> run;
  while (count > 0 && output().gather(output().begin_position(), run) > 0) {
    const byte_view taken = run[0].first(std::min(count, run[0].size()));
    received += as_text(taken);
    count -= taken.size();
    output().acknowledge(output().begin_position() + taken.size());
  }
}

char* wire::direct_room(std::size_t size) noexcept {
  EXPECT_TRUE(output().empty());
  if (stalled || !is_open() || size > ring_bytes) return nullptr;
  room_ = std::vector<char>(size);
  return room_.data();
}

// The room is overwritten and freed, so a broker that reads it afterwards fails.
void wire::send_direct(std::size_t size) noexcept {
  received.append(room_.data(), size);
  std::ranges::fill(room_, '?');
  room_ = std::vector<char>();
  ++direct_sends;
  ++flushes;
  if (on_flush) on_flush();
}

bool wire::offer_lone(instant now) {
  if (lone_input_by == nullptr || unread_.slices() != 1 ||
      !meter.is_lone(*lone_input_by, unread_.size()) ||
      !user().on_lone_input(unread_.front().bytes(), now))
    return false;
  unread_.consume(unread_.size());
  ++lone_inputs;
  return true;
}

void wire::poll(instant now) {
  if (ended) return;
  if (closing || aborted || reset_due_) {
    unread_.clear();
    if (closing && !output().empty() && !reset_due_) return;
    output().clear();
    ended = true;
    user().on_ended(aborted      ? stream::end_reason::aborted_by_us
                    : reset_due_ ? stream::end_reason::peer_reset
                                 : stream::end_reason::closed_by_us,
                    now);
    return;
  }
  if (std::exchange(progress_due_, false)) user().on_progress(now);
  if (tells_end_early && !arrived_ && std::exchange(end_due_, false)) {
    user().on_end_of_stream(now);
    return;
  }
  if (paused) return;
  if (!unread_.empty() && (std::exchange(arrived_, false) || offer_due_)) {
    offer_due_ = false;
    if (!offer_lone(now)) user().on_bytes(unread_, now);
    return;
  }
  if (unread_.empty() && std::exchange(end_due_, false)) user().on_end_of_stream(now);
}

void client::send(std::string_view text) {
  const std::size_t piece = around_.options_.piece_bytes;
  while (!text.empty()) {
    wire_.send(text.substr(0, piece));
    text.remove_prefix(std::min(piece, text.size()));
    around_.settle();
  }
}

std::string client::take() {
  std::string bytes = std::exchange(wire_.received, {});
  if (const std::size_t key = bytes.find(R"("connect_info":true)"); key != std::string::npos) {
    const std::size_t begin = bytes.rfind("INFO {", key);
    const std::size_t end = bytes.find('\n', key);
    if (begin != std::string::npos && end != std::string::npos) bytes.erase(begin, end + 1 - begin);
  }
  return bytes;
}

world::world(const world_options& given)
    : options_(given),
      memory(given.arena_bytes),
      timers(instant{}),
      choices(given.seed),
      now(instant{} + 1h) {
  identity.server_id = identity.server_name = "NTEST";
  identity.version = "2.9.10";
  identity.go = "none";
  identity.host = "127.0.0.1";
  identity.port = 4222;
  timers.advance(now);
  broker_ = std::make_unique<broker>(
      options_.rules, identity, memory, timers, tasks, choices, siphash_key{given.seed, 2},
      given.ids != nullptr ? *given.ids : own_ids_, events, options_.place);
  if (options_.auth != nullptr) broker_->judge_logins_at(*options_.auth);
}

world::~world() {
  for (const auto& each : wires) each->stalled = false;
  broker_->shutdown(now);
  const auto has_connections = [this] { return broker_->connections() > 0; };
  for (int i = 0; i < 10'000 && (has_connections() || broker_->has_work()); ++i) {
    for (const auto& each : wires) each->drain();
    step();
  }
  EXPECT_FALSE(has_connections());
  EXPECT_EQ(broker_->subscriptions(), 0U);
  EXPECT_FALSE(broker_->has_work());
  EXPECT_EQ(memory.blocks_in_use(), 0U);
  EXPECT_EQ(input_memory.blocks_in_use(), 0U);
  EXPECT_EQ(timers.armed(), 0U);
}

client world::connect() {
  wires.push_back(std::make_unique<wire>(memory, options_.one_arena ? memory : input_memory));
  wire& made = *wires.back();
  if (options_.seed % 3 != 0) made.lone_input_by = &tasks;
  if (options_.seed % 3 == 2) made.ring_bytes = 1024;
  stream::connection* seen = &made;
  if (options_.filtered) {
    // The filter needs a handler until the broker has returned its session.
    struct idle_handler final : stream::handler {
      void on_bytes(slice_queue&, instant) override {}
      void on_end_of_stream(instant) override {}
      void on_progress(instant) override {}
      void on_ended(stream::end_reason, instant) override {}
    } none;
    filters_.push_back(std::make_unique<stream::filter>(made, none, memory));
    seen = filters_.back().get();
  }
  stream::handler* const session = broker_->on_accepted(*seen, now);
  if (session != nullptr)
    seen->set_handler(*session);
  else
    made.ended = true;
  settle();
  return {*this, made};
}

client world::connect(std::string_view connect_json) {
  client made = connect();
  made.send("CONNECT " + std::string(connect_json) + "\r\n");
  static_cast<void>(made.take());
  return made;
}

client world::connect_quiet() {
  return connect(quiet_json);
}

void world::step() {
  begin_step();
  end_step();
}

void world::begin_step() {
  tasks.begin(now);
  broker_->receive(now);
}

void world::end_step() {
  for (std::size_t i = 0; i < wires.size(); ++i) {
    wire& each = *wires[i];
    if (!each.is_due()) continue;
    each.meter.measure(tasks, each.unread_bytes(), [&] {
      each.poll(now);
      return !each.paused;
    });
  }
  timers.advance(now);
  broker_->poll(now);
  tasks.run([] {});
  broker_->commit();
}

void world::settle() {
  const auto is_due = [](const auto& each) { return each->is_due(); };
  int quiet_rounds = 0;
  for (int i = 0; i < 10'000; ++i) {
    step();
    const bool is_quiet = !tasks.has_run() && !broker_->has_work() &&
                          std::none_of(wires.begin(), wires.end(), is_due);
    quiet_rounds = is_quiet ? quiet_rounds + 1 : 0;
    // An answer that already waits is read in the next round.
    if (quiet_rounds > (options_.auth != nullptr ? 1 : 0)) return;
    // The last bytes to a stalled client keep its connection open; nothing more happens at this
    // time.
    if (i > 1000 && !broker_->has_work()) return;
  }
}

void world::advance(duration time) {
  const instant end = now + time;
  while (now < end) {
    now = std::min(end, std::max(now + timer_wheel::tick, timers.next_deadline()));
    settle();
  }
}

}  // namespace wirebird::broker
