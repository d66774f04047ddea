#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace wirebird::engine {

/// The inboxes of one account's push consumers that expect acknowledgements, as the engine's
/// responses name them. Two events must not pass such a consumer's acknowledgements in a backlog. A
/// move to another inbox would redeliver their messages. The withdrawal of the inbox could let the
/// consumer expire, which would leave their jobs in a work queue.
///
/// Invariant: at most inboxes_max inboxes are known.
class push_inboxes {
 public:
  static constexpr std::size_t inboxes_max = std::size_t{8} * 1024;

  /// `response`: the engine's description of any consumer. returns: whether it names an inbox that
  /// has been withdrawn.
  bool on_described(std::string_view response);
  /// Whether the body of this CREATE request names an inbox that `STREAM.CONSUMER` is not known to
  /// have.
  [[nodiscard]] bool may_move(std::string_view consumer, std::string_view request) const;

  void on_subscribed(std::string_view subject, std::string_view queue);
  /// returns: the `STREAM.CONSUMER` that will soon expire without this interest; usually empty.
  [[nodiscard]] std::string_view on_withdrawn(std::string_view subject, std::string_view queue);

 private:
  struct inbox {
    std::string consumer;
    bool expires_soon = false;
    bool is_withdrawn = false;
    bool is_current = false;  ///< not withdrawn since its description, so it has not been replaced
  };

  [[nodiscard]] inbox* find(std::string_view subject, std::string_view queue);

  /// The keys are as in a line of interest: the subject, and then the queue group if there is one.
  std::map<std::string, inbox, std::less<>> inboxes_;
};

}  // namespace wirebird::engine
