#pragma once

#include "tests/tcp/runner/script_line.hh"

#include <filesystem>
#include <map>
#include <string>
#include <utility>

namespace wirebird::tcp {

/// Plays a script (scripts/README.md) with a stack in virtual time. A step that differs fails with
/// its line and the dialogue so far.
class script_run final : public dialogue {
 public:
  explicit script_run(std::filesystem::path script) : script_(std::move(script)) {}
  void TestBody() override;

 private:
  void play(const script_line&);
  void set_options(const script_line&);
  void open(const script_line&);
  void hear(const script_line&);
  void say(const script_line&, bool in_a_burst);
  void act(const script_line&);
  void report_error(const script_line&);
  void judge(const script_line&);
  /// Silence until then.
  void wait_until(duration at);
  [[nodiscard]] std::string difference(const script_line::spoken_segment& wanted,
                                       const spoken& heard) const;
  /// What `expect` can ask for, by name.
  [[nodiscard]] std::map<std::string, std::string> state();

  std::filesystem::path script_;
  duration at_{};                ///< when the last line happened
  std::uint32_t written_ = 1;    ///< the next number of the stream that we write
  std::uint32_t our_clock_ = 0;  ///< our timestamp in the SYN-ACK
};

}  // namespace wirebird::tcp
