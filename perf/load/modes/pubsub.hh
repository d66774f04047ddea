// The publishers and subscribers of one thread, each with its own connection. Used by throughput
// and fan-out (publishers limited by a window) and by latency (publishers limited by a schedule).
// Every subscriber judges every message.
#pragma once

#include "perf/load/figures/histogram.hh"
#include "perf/load/messages/batch.hh"
#include "perf/load/messages/message_reader.hh"
#include "perf/load/messages/sequence_check.hh"
#include "perf/load/messages/subjects.hh"
#include "perf/load/options.hh"
#include "perf/load/run/load_thread.hh"
#include "perf/load/run/schedule.hh"
#include "perf/load/wire/connection.hh"

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace wirebird::load {

// How many messages a publisher may be ahead of its slowest subscriber.
[[nodiscard]] std::uint64_t window_of(const options& settings);

class pubsub {
 public:
  // Connects this thread's clients and subscribes, in step with the other threads.
  // throws: start_error.
  pubsub(const options& settings, load_thread& thread);

  // Lets each publisher send one batch, as far as window, `limit` (messages per publisher) and
  // socket permit. returns: whether any publisher could go on at once.
  bool publish(std::uint64_t ahead, std::uint64_t limit);
  // Sends what is due at `now` and fits the window, and notes how late each message is already,
  // and for how long the socket or the window has held a publisher back.
  void publish_due(const schedule& plan, nanoseconds now, std::optional<std::uint64_t> ahead);
  // Publishes no more, and waits for what is under way until nothing has moved for `timeout`. All
  // threads must call it.
  void drain(nanoseconds timeout, nanoseconds patience);
  // Waits for the other threads, and gives the thread's tally the totals and the faults.
  void finish();
  // Reads what has arrived; waits for it at most `patience`.
  void receive(nanoseconds patience);
  // publish() and receive() call this after each write and read.
  void interleave(std::function<void()> task) { interleaved_ = std::move(task); }

  // From now on, the latency of messages due at or after `from` goes to the thread's tally.
  void measure_latency(nanoseconds from);

  // Messages handed to the server by this thread's publishers, and checked by its subscribers.
  [[nodiscard]] message_counts counts() const;
  // Everything published so far is sent, and has come to each of this thread's subscribers.
  [[nodiscard]] bool all_delivered() const;
  // A connection of any thread was lost or talks nonsense: the run cannot go on.
  [[nodiscard]] bool is_broken() const { return thread_.is_stopped(); }
  // How far this thread's fastest subscriber is ahead of the slowest of all, in messages.
  [[nodiscard]] std::uint64_t spread() const;

 private:
  struct publisher {
    publisher(const options& settings, const subjects& names, std::size_t index);

    std::size_t number;  // among the publishers of all threads
    connection link;
    message_reader reader;
    batch frames;
    std::uint64_t slowest = 0;  // what the slowest subscriber had when last looked
    bool writable = true;
    bool pong_owed = false;  // may not be written into the middle of a frame
  };
  struct subscriber {
    subscriber(const options& settings, const subjects& names, std::uint64_t number);

    connection link;
    message_reader reader;
    std::vector<sequence_check> checks;  // one for each publisher
  };
  struct listener;  // what a reader calls

  [[nodiscard]] std::uint64_t window_left(publisher& from, std::uint64_t ahead) const;
  // How many messages of a publisher this thread's slowest subscriber has passed.
  [[nodiscard]] std::uint64_t received_here(std::size_t from) const;
  void share_progress();
  void send(publisher& from);
  void read_publisher(publisher& from);
  void read_subscriber(subscriber& from);
  void note_broken(const std::string& which, const std::string& why);
  [[nodiscard]] const std::vector<const subscriber*>& receivers_of(std::size_t from) const {
    return by_subject_[from % by_subject_.size()];
  }

  const options& settings_;
  load_thread& thread_;
  progress_board& board_;
  std::size_t publisher_count_;  // of all threads
  std::uint64_t run_key_;
  subjects subjects_;
  std::size_t size_;
  // From a payload back to the digits of the subject in front of it.
  std::size_t digits_before_payload_ = 0;
  std::vector<char> scratch_;
  std::deque<publisher> publishers_;
  std::deque<subscriber> subscribers_;
  std::vector<std::vector<const subscriber*>> by_subject_;

  std::uint64_t delivered_ = 0;
  std::uint64_t garbled_ = 0;
  std::uint64_t foreign_ = 0;
  std::function<void()> interleaved_;
  histogram* latency_ = nullptr;
  nanoseconds latency_from_ = 0;
  std::optional<nanoseconds> held_back_at_;  // the last publish_due(), if a publisher had to wait
};

}  // namespace wirebird::load
