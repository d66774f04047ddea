#pragma once

#include "client/jetstream/reader.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::client {

/// The subscription of wirebird_bucket_watch(). It pulls from a consumer of its own, which needs no
/// acknowledgements. After a gap in that consumer's deliveries, a failed pull or a disconnect, it
/// makes a new one that begins behind the last entry.
///
/// Invariant: the application gets the entries in the order of their revisions, and each once.
class bucket_watch final : public reader {
 public:
  bucket_watch(reader_context&, std::string_view bucket, std::string_view keys);

  void on_disconnect() override;
  void leave() override;

 private:
  void begin() override;
  void recover() override { pause(); }
  void on_response(const outcome&) override;
  bool accepts(const protocol::message_view&, bool was_set_aside) override;
  void on_idle() override { catch_up(); }

  void on_stream_info(const outcome&);
  void on_consumer(const outcome&);
  void catch_up() noexcept;

  const std::string stream_, filter_;
  std::string created_;   ///< the bucket's time of creation, which tells it from a later one
  std::string consumer_;  ///< its name; empty: there is none
  bool is_creating_ = false;
  bool is_in_order_ = false;            ///< the consumer exists, and has skipped no delivery
  bool is_current_ = false;             ///< it has delivered the initial entries
  std::uint64_t revision_ = 0;          ///< up to this one, the application has all entries
  std::uint64_t initial_revision_ = 0;  ///< the bucket's last one at the start
  std::uint64_t deliveries_ = 0;        ///< of this consumer
};

}  // namespace wirebird::client
