#include "perf/load/verify/sweep.hh"

#include "dataplane/base/random.hh"

#include <algorithm>
#include <chrono>
#include <cstring>
#include <thread>

namespace wirebird::load {

namespace {

/// returns: a dot and the last six digits.
std::string token_of(std::uint64_t number) {
  std::string text = std::to_string(1'000'000 + number % 1'000'000);
  text.front() = '.';
  return text;
}

/// PING, PONG, INFO, +OK or -ERR.
bool begins_other_line(char first) {
  return first == 'P' || first == 'I' || first == '+' || first == '-';
}

/// A server reclaims the buffers of large packets when it is idle, and a nearby client would leave
/// it no time for that. The first large messages that travel alone are therefore paced.
void pause_after(std::size_t message, std::size_t size) {
  constexpr std::size_t paced_messages = 512, paced_bytes_min = 1500;
  if (message < paced_messages && size >= paced_bytes_min)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
}

}  // namespace

sweep::sweep(const options& settings, const sweep_shape& shape, std::span<const std::size_t> sizes,
             std::uint64_t seed)
    : settings_(settings),
      shape_(shape),
      sizes_(sizes),
      seed_(seed),
      clients_([this](std::size_t client, std::string_view& input) { check(client, input); }) {
  for (std::size_t i = 0; i < shape.publishers * shape.fan_out; ++i) {
    const std::size_t publisher = i % shape.publishers;
    receivers_.push_back({.message = publisher});
    clients_.add(settings.server(), "SUB " + subject_of(publisher) + ".* 1\r\n", settings.login);
  }
  for (std::size_t i = 0; i < shape.publishers; ++i)
    clients_.add(settings.server(), "", settings.login);
  clients_.watch();
}

std::string sweep::subject_of(std::size_t publisher) const {
  return settings_.subject + token_of(seed_) + token_of(publisher);
}

std::string sweep::frame_of(std::size_t message, bool is_delivery) const {
  std::string frame = is_delivery ? "MSG " : "PUB ";
  frame += subject_of(message % shape_.publishers) + token_of(message) +
           (is_delivery ? " 1 " : " ") + std::to_string(sizes_[message]) + "\r\n";
  const std::size_t begin = frame.size();
  const std::size_t end = begin + sizes_[message];
  frame.resize(end + sizeof(std::uint64_t));
  random pattern(random(seed_ << 32U | message).next());
  for (std::size_t at = begin; at < end; at += sizeof(std::uint64_t)) {
    const std::uint64_t word = pattern.next();
    std::memcpy(&frame[at], &word, sizeof word);
  }
  frame.resize(end);
  frame += "\r\n";
  return frame;
}

std::string sweep::position_of(const receiver& at) const {
  return "message " + std::to_string(at.message) + " with a payload of " +
         std::to_string(sizes_[at.message]) + " bytes, at byte " + std::to_string(at.offset) +
         " of its MSG: ";
}

void sweep::publish() {
  for (; published_ < sizes_.size() && bytes_under_way_ <= shape_.window_bytes; ++published_) {
    clients_.send(receivers_.size() + published_ % shape_.publishers, frame_of(published_, false));
    bytes_under_way_ += (sizes_[published_] + 1) * shape_.fan_out;
  }
}

void sweep::check(std::size_t client, std::string_view& input) {
  const bool subscribes = client < receivers_.size();
  while (!input.empty()) {
    if ((!subscribes || receivers_[client].offset == 0) && begins_other_line(input[0])) return;
    if (!subscribes || receivers_[client].message >= published_)
      return clients_.fail(client, "expected nothing, received " + excerpt_of(input, 40));
    receiver& to = receivers_[client];
    if (to.offset == 0) to.expected = frame_of(to.message, true);
    const std::string_view wanted = std::string_view(to.expected).substr(to.offset, input.size());
    if (!input.starts_with(wanted)) {
      std::size_t same = 0;
      while (wanted[same] == input[same]) ++same;
      to.offset += same;
      return clients_.fail(client, position_of(to) + "expected " +
                                       excerpt_of(wanted.substr(same), 16) + ", received " +
                                       excerpt_of(input.substr(same), 16));
    }
    input.remove_prefix(wanted.size());
    checked_bytes_ += wanted.size();
    to.offset += wanted.size();
    if (to.offset < to.expected.size()) return;
    bytes_under_way_ -= sizes_[to.message] + 1;
    ++delivered_;
    to = {.message = to.message + shape_.publishers};
  }
}

// If a NIC drops or spoils every packet of some shape, TCP may hide that with a retransmission in
// another shape. Its timeout then shows. Large messages take as long on a slow link.
void sweep::judge_round_trip(nanoseconds took) {
  constexpr nanoseconds delay_max = 150'000'000;
  constexpr std::size_t late_max = 32, judged_bytes_max = 32 * 1024;
  const std::size_t message = published_ - 1;
  fastest_ = std::min(fastest_, took);
  const bool is_late = took > 3 * fastest_ + delay_max && sizes_[message] <= judged_bytes_max;
  late_in_a_row_ = is_late ? late_in_a_row_ + 1 : 0;
  if (late_in_a_row_ < late_max) return;
  clients_.fail(0, "every payload from " + std::to_string(sizes_[published_ - late_max]) + " to " +
                       std::to_string(sizes_[message]) +
                       " bytes was over 150 ms late, as after the loss of its packets");
}

void sweep::fail_for_silence() {
  const auto slowest = std::ranges::min_element(receivers_, {}, &receiver::message);
  clients_.fail(static_cast<std::size_t>(slowest - receivers_.begin()),
                position_of(*slowest) + "nothing more arrived within the time of --drain");
}

bool sweep::run() {
  nanoseconds moved_at = now_ns();
  nanoseconds sent_at = moved_at;
  while (delivered_ < sizes_.size() * shape_.fan_out && !clients_.has_failed()) {
    const std::uint64_t before = checked_bytes_;
    publish();
    clients_.poll();
    if (shape_.window_bytes == 0 && bytes_under_way_ == 0) {
      judge_round_trip(now_ns() - sent_at);
      pause_after(published_ - 1, sizes_[published_ - 1]);
      sent_at = now_ns();
    }
    if (checked_bytes_ != before)
      moved_at = now_ns();
    else if (now_ns() - moved_at > settings_.drain)
      fail_for_silence();
  }
  clients_.finish(settings_.drain);
  return !clients_.has_failed();
}

}  // namespace wirebird::load
