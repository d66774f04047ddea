#pragma once

#include "client/jetstream/reader.hh"
#include "client/jetstream/replies.hh"

#include <cstdint>
#include <string>
#include <string_view>

namespace wirebird::client {

/// The subscription of wirebird_consume(). It needs only the permission to pull, and asks for the
/// consumer's state only to learn why a pull has failed.
class consumer_reader final : public reader {
 public:
  consumer_reader(reader_context& shared, std::string_view stream, std::string_view consumer,
                  std::uint32_t batch)
      : reader(shared, batch), stream_(stream), consumer_(consumer) {}

  void on_migration() noexcept override {
    last_delivery_ = 0;
    may_repeat_ = true;
  }

 private:
  void begin() override {
    // After a restart or with a new leader, the server may count its deliveries anew.
    last_delivery_ = 0;
    may_repeat_ = context().transport.is_migrating();
    pull_from(stream_, consumer_);
  }
  void recover() override { ask("CONSUMER.INFO." + stream_ + '.' + consumer_); }
  void on_response(const outcome& result) override {
    if (result.status == WIREBIRD_OK || (result.status == WIREBIRD_DENIED && is_patient()))
      return pause();
    pause_or_stop(result);
  }
  bool accepts(const protocol::message_view& message, bool was_set_aside) override {
    if (!may_repeat_) return true;
    // The copies from the new connection follow all messages of the old one.
    const std::uint64_t number =
        read_delivery(message.reply).value_or(delivery{}).consumer_sequence;
    if (number != 0 && number <= last_delivery_) return false;
    last_delivery_ = number;
    may_repeat_ = was_set_aside || context().transport.is_migrating();
    return true;
  }

  const std::string stream_, consumer_;
  bool may_repeat_ = false;  ///< the copies of a migration may be ahead
  std::uint64_t last_delivery_ = 0;
};

}  // namespace wirebird::client
