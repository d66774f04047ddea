#include "control/daemon/monitor/text/subscription_text.hh"

#include <algorithm>
#include <cctype>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::control {

namespace {

/// In a text, this follows `list_mark`, which JSON never contains.
struct list_placeholder {
  std::ptrdiff_t first, count;  ///< of the list's entries
  std::int64_t detail;
};
constexpr char list_mark = '\x01';

void add_subscription(json_text& out, const listed_subscription& one,
                      const account_directory& accounts, subscription_detail detail) {
  if (detail == subscription_detail::subjects) return out.element(one.subject());
  out.begin_object();
  if (detail == subscription_detail::with_account) {
    out.add_unless_empty("account", accounts.name_of(one.account_id));
    out.add_unless_empty("account_tag", accounts.name_of(one.account_id));
  }
  out.add("subject", one.subject());
  out.add_unless_empty("qgroup", one.queue());
  out.add("sid", one.sid());
  out.add("msgs", one.msgs);
  out.add_unless_zero("max", one.max);
  out.add("cid", one.cid);
  out.end_object();
}

class list_stream {
 public:
  list_stream(std::string text, const snapshot& from)
      : text_(std::move(text)), list_(from.list), accounts_(from.accounts) {}

  bool operator()(std::string& out) {
    constexpr std::size_t part_bytes = 64 * 1024;
    while (out.size() < part_bytes && copied_ < text_.size()) {
      if (open_.count > 0) {
        add_entry(out);
      } else if (text_[copied_] == list_mark) {
        std::memcpy(&open_, &text_[copied_ + 1], sizeof open_);
        copied_ += 1 + sizeof open_;
      } else {
        const std::string_view next = std::string_view(text_).substr(copied_, part_bytes);
        const std::string_view plain = next.substr(0, next.find(list_mark));
        out += plain;
        copied_ += plain.size();
      }
    }
    // A bracket follows each placeholder, so the text ends after its last list.
    return copied_ < text_.size();
  }

 private:
  void add_entry(std::string& out) {
    json_text entry(0);
    add_subscription(entry, list_->entries()[open_.first++], *accounts_,
                     static_cast<subscription_detail>(open_.detail));
    out.append("\n").append(std::move(entry).take()).append(--open_.count > 0 ? "," : "");
  }

  std::string text_;
  std::shared_ptr<const subscription_list> list_;
  std::shared_ptr<const account_directory> accounts_;
  std::size_t copied_ = 0;
  list_placeholder open_{};  ///< what is left of the last one
};

}  // namespace

subscription_detail read_subs(const query& asked) {
  std::string word(asked.text("subs"));
  std::ranges::transform(word, word.begin(), [](unsigned char letter) {
    return static_cast<char>(std::tolower(letter));
  });
  if (word == "detail") return subscription_detail::all;
  return asked.boolean("subs") ? subscription_detail::subjects : subscription_detail::none;
}

std::optional<std::uint32_t> id_to_list(const snapshot& from, std::string_view account) {
  if (account.empty()) return std::nullopt;
  return static_cast<std::uint32_t>(from.accounts->id_of(account).value_or(INT32_MAX));
}

std::optional<list_request> subscriptions_of(std::vector<std::uint64_t> connections,
                                             protocol::plane::subscription_filter owners) {
  if (connections.empty()) return std::nullopt;
  std::ranges::sort(connections);
  // The workers list more than is needed if one message cannot name all connections.
  if (connections.size() <= protocol::plane::subscription_filter::connections_max)
    owners.connections = std::move(connections);
  return list_request{std::move(owners)};
}

void add_subscriptions(json_text& out, const snapshot& from, subscription_list::range part,
                       subscription_detail detail) {
  const char* const key =
      detail == subscription_detail::all ? "subscriptions_list_detail" : "subscriptions_list";
  if (from.streams_list) {
    const list_placeholder place{part.begin() - from.listed().entries().begin(), std::ssize(part),
                                 std::to_underlying(detail)};
    std::string text{'[', list_mark};
    out.add_json(key, text.append(reinterpret_cast<const char*>(&place), sizeof place) + ']');
    return;
  }
  out.begin_array(key);
  for (const listed_subscription& one : part) add_subscription(out, one, *from.accounts, detail);
  out.end_array();
}

void add_subscriptions(json_text& out, const snapshot& from, std::uint64_t cid,
                       subscription_detail detail) {
  if (detail == subscription_detail::none) return;
  if (const auto own = from.listed().entries_of(cid); !own.empty())
    add_subscriptions(out, from, own, detail);
}

std::function<bool(std::string&)> stream_with_lists(std::string text, const snapshot& from) {
  return list_stream(std::move(text), from);
}

}  // namespace wirebird::control
