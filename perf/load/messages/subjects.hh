// The subjects of a run: one, or many that differ in a number of fixed width, so that all messages
// of a run have headers of one length.
#pragma once

#include "perf/load/options.hh"

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>

namespace wirebird::load {

class subjects {
 public:
  explicit subjects(const options& settings)
      : base_(settings.subject),
        count_(settings.subjects),
        in_turn_(settings.in_turn && settings.subjects > 1),
        digits_(count_ > 1 ? std::to_string(count_ - 1).size() : 0) {}

  [[nodiscard]] std::uint32_t count() const { return count_; }
  // Digits at the end of each name; 0 when there is one subject.
  [[nodiscard]] std::size_t digits() const { return digits_; }
  // Each publisher goes through all subjects.
  [[nodiscard]] bool in_turn() const { return in_turn_; }

  [[nodiscard]] std::string name(std::uint64_t number) const {
    if (count_ == 1) return base_;
    std::string text = base_ + "." + std::string(digits_, '0');
    write(number, text.data() + text.size() - digits_, digits_);
    return text;
  }
  // The subject of publisher (or subscriber) `index`; of all subjects when they are used in turn.
  [[nodiscard]] std::string of_publisher(std::uint64_t index) const {
    return name(in_turn_ ? 0 : index % count_);
  }
  [[nodiscard]] std::string of_subscriber(std::uint64_t index) const {
    return in_turn_ ? base_ + ".*" : name(index % count_);
  }
  // The number of the subject that a publisher's message has.
  [[nodiscard]] std::uint64_t number_for(std::uint64_t publisher, std::uint64_t sequence) const {
    return (in_turn_ ? sequence : publisher) % count_;
  }
  // Writes `number` with leading zeros.
  static void write(std::uint64_t number, char* at, std::size_t digits) {
    for (std::size_t i = digits; i > 0; --i, number /= 10) {
      at[i - 1] = static_cast<char>('0' + number % 10);
    }
  }
  static std::uint64_t read(const char* at, std::size_t digits) {
    std::uint64_t number = 0;
    std::from_chars(at, at + digits, number);
    return number;
  }

 private:
  std::string base_;
  std::uint32_t count_;
  bool in_turn_;
  std::size_t digits_;
};

}  // namespace wirebird::load
