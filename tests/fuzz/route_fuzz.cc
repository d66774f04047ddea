#include "protocol/route/arguments.hh"
#include "protocol/route/connect.hh"
#include "protocol/route/info.hh"
#include "protocol/route/parser.hh"
#include "protocol/route/writer.hh"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>

// Any bytes of another server, in one piece and cut up, have to give the same operations, and each
// operation reads the same after it was written. Input: two bytes that choose the cuts, then what
// the server says.
namespace {

using namespace wirebird::protocol;

constexpr limits small_limits{.max_control_line = 200, .max_payload = 99};

template <typename Op>
std::string written(const Op& op) {
  std::string out(size_of(op), '\0');
  if (write(out.data(), op) != out.data() + out.size()) std::abort();
  return out;
}

/// Operations as the writer writes them, with the blanks between queue names as they came.
class recorder {
 public:
  void feed(std::string_view bytes) {
    const auto memory = std::make_unique<char[]>(bytes.size());
    bytes.copy(memory.get(), bytes.size());
    std::string_view input(memory.get(), bytes.size());
    while (!failed_) {
      const route_event what = parser_.next(input);
      if (!parser_.line_buffer_in_use()) line_buffer_.reset();
      if (what == route_event::need_more) return;
      if (what == route_event::need_line_buffer)
        lend();
      else
        note(what);
    }
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  void lend() {
    if (line_buffer_) std::abort();
    line_buffer_ = std::make_unique<char[]>(small_limits.max_control_line);
    parser_.lend_line_buffer({line_buffer_.get(), small_limits.max_control_line});
  }
  void note(route_event what) {
    if (what == route_event::payload) {
      text_ += parser_.payload();
      if (parser_.payload_complete()) text_ += '\n';
      return;
    }
    text_ += std::to_string(static_cast<int>(what)) + ' ';
    if (what == route_event::subscribe) text_ += written(parser_.subscribe());
    if (what == route_event::unsubscribe) text_ += written(parser_.unsubscribe());
    if (what == route_event::message) note(parser_.message());
    if (what == route_event::connect || what == route_event::info) note(parser_.json());
    failed_ = what == route_event::error;
  }
  void note(const route_message_op& op) {
    if (op.header_size > op.total_size || op.total_size > small_limits.max_payload) std::abort();
    for (const std::string_view name : queue_names(op.queues)) (text_ += name) += ',';
    text_ += written(op) + written(op.without_headers());
  }
  void note(std::string_view json) {
    text_ += json;
    route_info info, same_info;
    if (read_info(json, info))
      if (!read_info(to_json(info), same_info) || to_json(same_info) != to_json(info)) std::abort();
    route_connect connect, same;
    if (read_connect(json, connect))
      if (!read_connect(to_json(connect), same) || to_json(same) != to_json(connect)) std::abort();
  }

  route_parser parser_{small_limits};
  std::unique_ptr<char[]> line_buffer_;
  std::string text_;
  bool failed_ = false;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data) + 2, size - 2);
  recorder whole;
  whole.feed(bytes);

  // The two bytes are the lengths of the pieces, in turn; two zeros mean one byte at a time.
  recorder cut;
  std::string_view rest = bytes;
  for (std::size_t turn = 0; !rest.empty(); ++turn) {
    const std::size_t length = data[0] == 0 && data[1] == 0 ? 1 : data[turn % 2];
    cut.feed(rest.substr(0, length));
    rest.remove_prefix(std::min(rest.size(), length));
  }
  if (whole.text() != cut.text()) std::abort();
  return 0;
}
