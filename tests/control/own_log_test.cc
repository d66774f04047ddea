#include "control/process/own_log.hh"

#include <string>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

namespace wirebird::control {
namespace {

/// Makes standard error a full pipe without a reader, while this object lives.
class stopped_stderr {
 public:
  stopped_stderr() : before_(::dup(STDERR_FILENO)) {
    int ends[2];
    EXPECT_EQ(::pipe2(ends, O_CLOEXEC | O_NONBLOCK), 0);
    reader_ = ends[0];
    ::dup2(ends[1], STDERR_FILENO);
    const std::string page(4096, 'x');
    while (::write(ends[1], page.data(), page.size()) > 0) continue;
    ::fcntl(ends[1], F_SETFL, 0);
    ::close(ends[1]);
  }
  ~stopped_stderr() {
    ::dup2(before_, STDERR_FILENO);
    ::close(before_);
    ::close(reader_);
  }
  stopped_stderr(const stopped_stderr&) = delete;
  stopped_stderr& operator=(const stopped_stderr&) = delete;

  /// All that is there.
  [[nodiscard]] std::string read() const {
    std::string text;
    char piece[4096];
    for (ssize_t count = 0; (count = ::read(reader_, piece, sizeof piece)) > 0;)
      text.append(piece, static_cast<std::size_t>(count));
    return text;
  }

 private:
  int before_;
  int reader_ = -1;
};

TEST(own_log, full_pipe_drops_lines_and_the_next_line_counts_them) {
  own_log log;
  std::string heard;
  {
    const stopped_stderr full;
    log.write("a");
    log.write("b");
    static_cast<void>(full.read());
    log.write("c");
    log.write(std::string(100'000, 'd'));
    heard = full.read();
  }
  const std::string first = "wirebird-control: (2 lines before this are missing) c\n";
  EXPECT_EQ(heard.substr(0, first.size()), first);
  EXPECT_EQ(heard.substr(first.size()).find('\n'), 4095U) << "one write that a pipe takes whole";
}

}  // namespace
}  // namespace wirebird::control
