#pragma once

#include "client/calls/caller.hh"
#include "client/calls/outcome.hh"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace wirebird::client {

/// What a stream checks before it stores a message.
struct store_conditions {
  std::string_view id{};
  wirebird_expectation expects = WIREBIRD_EXPECT_NOTHING;
  std::uint64_t sequence = 0;
};

/// Names an entry of a bucket.
struct bucket_key {
  std::string_view bucket, key;
};

/// Starts plain requests and the calls of streams and buckets, and reads their replies. The
/// functions that start a call behave as those of wirebird.h, but trust their arguments.
///
/// A get asks the replicas directly, and the leader if the bucket does not allow that. A create
/// that finds an entry reads it, and stores its value after all if the entry is a deletion.
class store_calls {
 public:
  /// The arguments must outlive the object.
  store_calls(caller& calls, const connect_settings& settings)
      : calls_(calls), prefix_(settings.jetstream_prefix) {}

  [[nodiscard]] wirebird_status request(const protocol::message_view&, const call_options&);
  [[nodiscard]] wirebird_status publish(protocol::message_view, const store_conditions&,
                                        const call_options&);
  [[nodiscard]] wirebird_status get(const bucket_key&, const call_options&);
  [[nodiscard]] wirebird_status create(const bucket_key&, std::string_view value,
                                       const call_options&);
  /// Without a value, it deletes the key. With a revision, the key must have that.
  [[nodiscard]] wirebird_status put(const bucket_key&, std::optional<std::string_view> value,
                                    std::optional<std::uint64_t> revision, const call_options&);

  /// Reads the outcome's message as the reply to the call's present request. returns: whether the
  /// call has ended; if not, it has sent a further request.
  [[nodiscard]] bool finish(call&, outcome&);

 private:
  /// These build a request in the members, so it is valid until the next one.
  [[nodiscard]] protocol::message_view entry(const bucket_key&,
                                             std::optional<std::string_view> value,
                                             std::optional<std::uint64_t> revision);
  [[nodiscard]] protocol::message_view direct_get(const bucket_key&);
  [[nodiscard]] protocol::message_view leader_get(const bucket_key&);
  [[nodiscard]] std::string_view headers_with(std::string_view given, const store_conditions&);

  /// These return as finish().
  [[nodiscard]] bool continue_create(call&, outcome&);
  [[nodiscard]] bool resume(call&, call_step, const protocol::message_view&, outcome&);

  caller& calls_;
  const std::string& prefix_;
  std::string subject_, headers_, body_;
  std::string decoded_;  ///< the entry of the last outcome, if the leader has sent it
};

}  // namespace wirebird::client
