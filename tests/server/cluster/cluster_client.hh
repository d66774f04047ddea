#pragma once

#include "tests/worker/flood_clients.hh"

#include <functional>
#include <string>

namespace wirebird::worker {

/// A NATS client that may read slowly, and passes each message to a function.
class cluster_client final : public flood_client {
 public:
  void publish(const std::string& subject_and_reply, const std::string& body, instant now) {
    say("PUB " + subject_and_reply + " " + std::to_string(body.size()) + "\r\n" + body + "\r\n",
        now);
  }
  [[nodiscard]] std::size_t backlog() const { return is_open() ? below_->output().size() : 0; }

  instant act(instant now) override {
    if (!is_open() || resumes_at_ == never) return never;
    if (now < resumes_at_) return resumes_at_;
    if (blocks_in_writes && backlog() > 0) return never;
    resumes_at_ = never;
    below_->resume_reading();
    return now;
  }

  void on_bytes(slice_queue& unread, instant now) override {
    const std::size_t before = text_.size();
    while (!unread.empty() && (bytes_per_second == 0 || text_.size() - before < read_bytes)) {
      text_.append(as_text(unread.front().bytes()));
      unread.consume(unread.front().size());
    }
    if (bytes_per_second != 0 && is_open()) {
      resumes_at_ = now + duration((text_.size() - before) * 1'000'000'000 / bytes_per_second);
      below_->pause_reading();
    }
    std::string_view rest = text_;
    while (take_operation(rest, now)) continue;
    text_.erase(0, text_.size() - rest.size());
  }

  std::function<void(std::string_view reply, std::string_view body, instant now)> on_message;
  std::uint64_t bytes_per_second = 0;  ///< 0: unlimited
  bool blocks_in_writes = false;       ///< it reads nothing while it has unsent output

 private:
  static constexpr std::size_t read_bytes = std::size_t{16} * 1024;

  bool take_operation(std::string_view& rest, instant now) {
    const std::size_t end = rest.find("\r\n");
    if (end == std::string_view::npos) return false;
    const std::string_view line = rest.substr(0, end);
    if (line == "PING") say("PONG\r\n", now);
    if (line.starts_with("MSG ")) {
      const std::size_t after_sid = line.find(' ', line.find(' ', 4) + 1);
      const std::size_t last_blank = line.rfind(' ');
      const std::size_t size = std::stoul(std::string(line.substr(last_blank)));
      if (rest.size() < end + size + 4) return false;
      on_message(line.substr(after_sid, last_blank - after_sid), rest.substr(end + 2, size), now);
      rest.remove_prefix(size + 2);
    }
    rest.remove_prefix(end + 2);
    return true;
  }

  std::string text_;
  instant resumes_at_ = never;
};

}  // namespace wirebird::worker
