#pragma once

#include "dataplane/engine/commit/storage_claim.hh"

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace wirebird::engine {

/// Remembers for the reply subjects of recent requests what their responses will be about. Every
/// engine of a cluster gets each API call and only one responds, so the oldest entries give way.
class reply_table {
 public:
  /// An entry outlasts so many later ones, and the table holds twice as many at most.
  static constexpr std::size_t kept_entries = 32 * 1024;

  struct expected_response {
    std::string account;
    std::string name;
    claim_kind kind = claim_kind::response;
    protocol::commit_scope scope = protocol::commit_scope::log;
    bool may_create_stream = false;
  };

  [[nodiscard]] bool has_recent(std::string_view reply) const { return recent_.contains(reply); }
  void add(std::string_view reply, expected_response response) {
    if (recent_.size() >= kept_entries) older_ = std::exchange(recent_, {});
    recent_.insert_or_assign(std::string(reply), std::move(response));
  }
  /// returns: null for an unknown subject. The entry is good until the next change.
  [[nodiscard]] expected_response* find(std::string_view subject) {
    for (entries* const each : {&recent_, &older_})
      if (const auto found = each->find(subject); found != each->end()) return &found->second;
    return nullptr;
  }
  void erase(std::string_view subject) {
    for (entries* const each : {&recent_, &older_})
      if (const auto found = each->find(subject); found != each->end()) each->erase(found);
  }

 private:
  using entries = std::map<std::string, expected_response, std::less<>>;

  entries recent_;
  entries older_;
};

}  // namespace wirebird::engine
