#pragma once

#include "protocol/batch_item.hh"
#include "protocol/short_text.hh"

#include <cstddef>
#include <cstring>
#include <string_view>

namespace wirebird::broker {

/// A single message as RMSG, HMSG or LMSG, without an origin and with its own reply subject.
struct link_text {
  const protocol::batch_item& item;
  std::string_view account;  ///< empty on a leaf connection
  std::string_view queues;

  [[nodiscard]] std::size_t bytes() const noexcept {
    return 6 + (account.empty() ? 0 : account.size() + 1) + item.subject.size() +
           (item.reply.empty() ? 0 : item.reply.size() + 1) +
           (queues.empty() ? 0 : queues.size() + 3) + item.body_bytes;
  }
  void write(char* at) const noexcept {
    *at = item.has_headers() ? 'H' : account.empty() ? 'L' : 'R';
    protocol::move_bytes<4>(at + 1, "MSG ");
    at += 5;
    if (account.size() == 2)  // `$G` takes a single move
      at = protocol::copy_argument(at, {account.data(), 2});
    else if (!account.empty())
      at = protocol::copy_argument(at, account);
    at = protocol::copy_argument(at, item.subject);
    if (!queues.empty()) at = protocol::copy_short(at, item.reply.empty() ? "| " : "+ ", 2);
    if (!item.reply.empty()) at = protocol::copy_argument(at, item.reply);
    if (!queues.empty()) at = protocol::copy_argument(at, queues);
    std::memcpy(at, item.body, item.body_bytes);
  }
};

}  // namespace wirebird::broker
