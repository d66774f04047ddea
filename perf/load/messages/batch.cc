#include "perf/load/messages/batch.hh"

#include "perf/load/messages/subjects.hh"
#include "perf/load/wire/wire.hh"

#include <cerrno>

namespace wirebird::load {

batch::batch(std::string_view subject, std::string_view reply, const options& settings,
             std::uint64_t publisher, std::size_t frames)
    : frames_(frames), publisher_(publisher), run_key_(settings.run_key) {
  const std::string headers = settings.header_block();
  std::string frame = (headers.empty() ? "PUB " : "HPUB ") + std::string(subject) + " ";
  digits_offset_ = frame.size() - 1;
  if (!reply.empty()) frame += std::string(reply) + " ";
  if (!headers.empty()) frame += std::to_string(headers.size()) + " ";
  frame += std::to_string(headers.size() + settings.size_bytes) + "\r\n" + headers;
  payload_offset_ = frame.size();
  frame += settings.payload;
  // Letters, so that a capture is readable and CR LF never occurs by chance.
  for (std::size_t i = settings.payload.size(); i < settings.size_bytes; ++i)
    frame += static_cast<char>('a' + i % 26);
  frame += "\r\n";
  frame_size_ = frame.size();
  constexpr std::string_view pong = "PONG\r\n";
  bytes_.reserve(frame_size_ * frames + pong.size());
  for (std::size_t i = 0; i < frames; ++i) bytes_.insert(bytes_.end(), frame.begin(), frame.end());
  bytes_.insert(bytes_.end(), pong.begin(), pong.end());
}

void batch::vary_subject(std::size_t digits, std::uint32_t count) {
  digits_offset_ -= digits;
  digits_ = digits;
  subjects_ = count;
}

void batch::stamp_next(std::size_t count) {
  for (std::size_t i = 0; digits_ > 0 && i < count; ++i) {
    subjects::write((sequence_ + i) % subjects_, bytes_.data() + i * frame_size_ + digits_offset_,
                    digits_);
  }
  for (std::size_t i = 0; i < count; ++i) {
    const std::uint64_t word = stamp::encode(publisher_, sequence_ + i) ^ run_key_;
    std::memcpy(payload(i), &word, sizeof word);
  }
  sequence_ += count;
  begin_ = 0;
  end_ = count * frame_size_;
}

batch::send_outcome batch::send(int socket) {
  while (begin_ < end_) {
    const ssize_t sent = the_wire().send(socket, {bytes_.data() + begin_, end_ - begin_});
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return errno == EAGAIN ? send_outcome::some : send_outcome::failed;
    begin_ += static_cast<std::size_t>(sent);
  }
  begin_ = end_ = 0;
  return send_outcome::all;
}

}  // namespace wirebird::load
