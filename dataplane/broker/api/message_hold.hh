#pragma once

#include "dataplane/accounts/account_table.hh"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::broker {

struct engine_message;

/// A copy of a message of the storage engine, which its link can publish later.
class held_message {
 public:
  held_message(accounts::account_id account, std::string_view subject, std::string_view reply,
               std::string_view queues, std::string_view headers, std::string_view payload)
      : account_(account) {
    text_.reserve(subject.size() + reply.size() + queues.size() + headers.size() + payload.size());
    subject_end_ = append(subject);
    reply_end_ = append(reply);
    queues_end_ = append(queues);
    headers_end_ = append(headers);
    text_.append(payload);
  }

  [[nodiscard]] accounts::account_id account() const noexcept { return account_; }
  [[nodiscard]] std::string_view subject() const noexcept { return part(0, subject_end_); }
  [[nodiscard]] std::string_view reply() const noexcept { return part(subject_end_, reply_end_); }
  [[nodiscard]] std::string_view queues() const noexcept { return part(reply_end_, queues_end_); }
  [[nodiscard]] std::string_view headers() const noexcept {
    return part(queues_end_, headers_end_);
  }
  [[nodiscard]] std::string_view payload() const noexcept { return part(headers_end_, size()); }
  [[nodiscard]] std::size_t size() const noexcept { return text_.size(); }

 private:
  std::uint32_t append(std::string_view more) {
    return static_cast<std::uint32_t>(text_.append(more).size());
  }
  [[nodiscard]] std::string_view part(std::size_t begin, std::size_t end) const noexcept {
    return {text_.data() + begin, end - begin};
  }

  std::string text_;
  accounts::account_id account_;
  std::uint32_t subject_end_ = 0;
  std::uint32_t reply_end_ = 0;
  std::uint32_t queues_end_ = 0;
  std::uint32_t headers_end_ = 0;
};

/// Keeps messages of one link of the storage engine until they may be published.
class message_hold {
 public:
  /// Sees a message that the link is about to publish. returns: whether the link must not do so.
  [[nodiscard]] virtual bool takes(const engine_message&) = 0;
  [[nodiscard]] virtual bool is_empty() const noexcept = 0;
  /// returns: the next message to publish, or null.
  [[nodiscard]] virtual const held_message* next_released() const noexcept = 0;
  virtual void pop_released() noexcept = 0;

 protected:
  ~message_hold() = default;
};

}  // namespace wirebird::broker
