#include "dataplane/engine/engine_trace_event.hh"

#include "dataplane/base/bytes.hh"
#include "dataplane/s2/frames.hh"
#include "dataplane/s2/little_endian.hh"
#include "protocol/json_reader.hh"

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <zlib.h>

namespace wirebird::engine {

namespace {

/// An event repeats the headers of its message, and JSON may take six times their size.
constexpr std::size_t engine_event_bytes_max = 8 * 1024 * 1024;

mutable_bytes extend_text(std::string& text, std::size_t bytes) {
  text.resize(text.size() + bytes);
  return {reinterpret_cast<std::uint8_t*>(text.data()) + text.size() - bytes, bytes};
}

/// returns: an empty text on any error. So does the next function.
std::string decode_gzip_event(byte_view input) {
  constexpr std::size_t size_bytes = 4;  // RFC 1952: the decoded size comes last
  constexpr int gzip_window_bits = 16 + MAX_WBITS;
  if (input.size() < size_bytes) return {};
  const std::uint64_t size = s2::load_le(input.last(size_bytes).data(), size_bytes);
  z_stream zlib{};
  if (size > engine_event_bytes_max || inflateInit2(&zlib, gzip_window_bits) != Z_OK) return {};
  std::string text;
  zlib.next_in = const_cast<std::uint8_t*>(input.data());
  zlib.avail_in = static_cast<uInt>(input.size());
  zlib.next_out = extend_text(text, size).data();
  zlib.avail_out = static_cast<uInt>(size);
  if (inflate(&zlib, Z_FINISH) != Z_STREAM_END) text.clear();
  inflateEnd(&zlib);
  return text;
}

std::string decode_snappy_event(byte_view input) {
  constexpr std::uint8_t compressed_frame = 0, plain_frame = 1;
  std::string text;
  while (input.size() >= s2::frame_header_bytes) {
    const std::uint8_t type = input.front();
    const std::uint64_t length = s2::load_le(input.data() + 1, s2::frame_header_bytes - 1);
    input = input.subspan(s2::frame_header_bytes);
    if (length > input.size() || length < s2::checksum_bytes) return {};
    byte_view block = input.first(length).subspan(s2::checksum_bytes);
    input = input.subspan(length);
    if (type == plain_frame) text.append(as_text(block));
    if (type != compressed_frame) continue;
    const std::optional<std::uint64_t> size = s2::take_decoded_size(block);
    if (!size || *size > s2::block_bytes_max || text.size() > engine_event_bytes_max ||
        !s2::decode_elements(block, extend_text(text, *size)))
      return {};
  }
  return text;
}

}  // namespace

std::optional<std::vector<traced_storage>> read_engine_trace_event(std::string_view payload) {
  std::string decoded;
  if (payload.starts_with('\x1f'))
    payload = decoded = decode_gzip_event(as_bytes(payload));
  else if (payload.starts_with('\xff'))
    payload = decoded = decode_snappy_event(as_bytes(payload));
  // The engine writes JSON without white space, and a quote within a string has a backslash. The
  // list comes last, and its entries are flat objects that begin with their type.
  constexpr std::string_view list_key = R"("events":[)", list_end = "]}";
  constexpr std::string_view next_entry = R"(,{"type":")";
  const std::size_t list = payload.rfind(R"("events":[{"type":")");
  if (list == payload.npos || !payload.ends_with(list_end)) return std::nullopt;
  payload.remove_prefix(list + list_key.size());
  payload.remove_suffix(list_end.size());
  std::vector<traced_storage> steps;
  for (;;) {
    const std::size_t end = payload.find(next_entry);
    std::string type;
    traced_storage step;
    const std::array<protocol::json_member, 5> members{{{"type", &type},
                                                        {"stream", &step.stream},
                                                        {"subject", &step.subject},
                                                        {"nointerest", &step.has_no_interest},
                                                        {"error", &step.error}}};
    if (!protocol::read_json_object(payload.substr(0, end), members)) return std::nullopt;
    if (type == "js" || (type == "in" && !step.error.empty())) steps.push_back(std::move(step));
    if (end == payload.npos) return steps;
    payload.remove_prefix(end + 1);
  }
}

}  // namespace wirebird::engine
