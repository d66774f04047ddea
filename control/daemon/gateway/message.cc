#include "control/daemon/gateway/message.hh"

#include "control/common/query.hh"
#include "control/daemon/gateway/limits.hh"

#include <algorithm>
#include <utility>
#include <vector>

#include <boost/beast/http/basic_parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/beast/version.hpp>

namespace wirebird::control::gateway {

namespace {

namespace http = boost::beast::http;
using boost::beast::error_code;
using beast_text = boost::beast::string_view;

/// Fields about one connection or about framing (RFC 9110, section 7.6.1).
bool is_of_one_hop(http::field name) {
  using enum http::field;
  return name == connection || name == proxy_connection || name == keep_alive || name == te ||
         name == trailer || name == transfer_encoding || name == upgrade ||
         name == content_length || name == proxy_authorization || name == expect;
}

/// Services believe these: only the gateway and servers set them. CGI takes `Proxy` for a setting,
/// and `_` for `-`.
bool is_reserved(std::string_view name) {
  return is_same_name(name.substr(0, 5), "Nats-") || is_same_name(name.substr(0, 5), "Http-") ||
         is_same_name(name, "X-Forwarded-Prefix") || is_same_name(name, "Proxy") ||
         name.find('_') != name.npos;
}

void remove_field(std::string& fields, std::string_view name) {
  std::string kept;
  for_each_field(fields, [&](std::string_view each, std::string_view value) {
    if (!is_same_name(each, name)) append_field(kept, each, value);
  });
  fields = std::move(kept);
}

/// A target in absolute form replaces `Host` (RFC 9112, section 3.2.2).
/// returns: false if it has no host, or has a user (RFC 9110, section 4.2).
bool take_host_from_target(message& request) {
  std::string_view host = request.target;
  if (without_host(host).size() == host.size()) return true;
  host.remove_prefix(host.find("//") + 2);
  host = host.substr(0, host.find_first_of("/?"));
  remove_field(request.fields, "Host");
  append_field(request.fields, "Host", host);
  request.has_host = true;
  return !host.empty() && host.find('@') == host.npos;
}

}  // namespace

template <bool IsRequest>
class message_reader<IsRequest>::parser final : public http::basic_parser<IsRequest> {
 public:
  explicit parser(message& into) : into_(into) {}

  [[nodiscard]] bool awaits_first_chunk() const { return this->chunked() && !has_chunk_; }
  [[nodiscard]] bool has_unknown_coding() const { return has_unknown_coding_; }

 private:
  static constexpr std::size_t hop_names_max = 8;

  void on_request_impl(http::verb, beast_text method, beast_text target, int version,
                       error_code&) override {
    into_.method.assign(method.data(), method.size());
    into_.target.assign(target.data(), target.size());
    into_.is_http_1_1 = version == 11;
  }
  void on_response_impl(int status, beast_text, int version, error_code&) override {
    into_.status = static_cast<unsigned>(status);
    into_.is_http_1_1 = version == 11;
  }

  void on_field_impl(http::field known, beast_text name, beast_text value,
                     error_code& error) override {
    if (this->is_header_done()) return;  // a trailer
    if (!note(known, value)) error = http::error::bad_value;
    if (!is_of_one_hop(known)) keep(name, value);
  }
#if BOOST_BEAST_VERSION >= 359  // before Boost 1.90, Beast passes trailers to on_field_impl()
  void on_trailer_field_impl(http::field, beast_text, beast_text, error_code&) override {}
#endif

  /// returns: false where two servers could disagree on the host or on the end of the message
  /// (RFC 9112, sections 3.2 and 6.1).
  bool note(http::field known, beast_text value) {
    if (known == http::field::host) return !std::exchange(into_.has_host, true);
    if (known == http::field::transfer_encoding) {
      for (const beast_text each : http::token_list(value))
        if (into_.is_http_1_1 && !is_same_name(each, "chunked")) has_unknown_coding_ = true;
      return into_.is_http_1_1 && is_same_name(value, "chunked");
    }
    if (known == http::field::expect)
      into_.expects_continue = into_.is_http_1_1 && is_same_name(value, "100-continue");
    if (known == http::field::connection)
      for (const beast_text each : http::token_list(value))
        if (!is_same_name(each, "keep-alive") && !is_same_name(each, "close") &&
            !is_same_name(each, "host") && hop_names_.size() <= hop_names_max)
          hop_names_.emplace_back(each);
    return hop_names_.size() <= hop_names_max;
  }

  void keep(std::string_view name, std::string_view value) {
    if (is_same_name(name, "traceparent"))
      into_.traceparent = value;
    else if (IsRequest && is_same_name(name, "X-Forwarded-For"))
      into_.forwarded_for.append(value).append(", ");
    else if (IsRequest && is_same_name(name, "Accept-Version"))
      into_.accept_version = value;
    else if (!IsRequest && is_same_name(name, "Location"))
      into_.location = value;
    else if (!IsRequest || !is_reserved(name))
      append_field(into_.fields, name, value);
  }

  void on_header_impl(error_code& error) override {
    if (IsRequest && into_.is_http_1_1 && !into_.has_host) error = http::error::bad_field;
    for (const std::string& each : std::exchange(hop_names_, {})) remove_field(into_.fields, each);
    if (IsRequest && !take_host_from_target(into_)) error = http::error::bad_target;
    if (const auto length = this->content_length()) into_.content_length = *length;
    into_.keeps_alive = this->keep_alive();
  }

  std::size_t on_body_impl(beast_text piece, error_code&) override {
    into_.body.append(piece.data(), piece.size());
    return piece.size();
  }
  std::size_t on_chunk_body_impl(std::uint64_t, beast_text piece, error_code& error) override {
    return on_body_impl(piece, error);
  }
  void on_chunk_header_impl(std::uint64_t, beast_text, error_code&) override { has_chunk_ = true; }
  void on_body_init_impl(const boost::optional<std::uint64_t>&, error_code&) override {}
  void on_finish_impl(error_code&) override {}

  message& into_;
  std::vector<std::string> hop_names_;  ///< fields that `Connection` names
  bool has_chunk_ = false;
  bool has_unknown_coding_ = false;
};

template <bool IsRequest>
message_reader<IsRequest>::message_reader() = default;
template <bool IsRequest>
message_reader<IsRequest>::~message_reader() = default;

template <bool IsRequest>
void message_reader<IsRequest>::begin(std::uint64_t body_bytes_max, bool is_head_only) {
  message last = std::exchange(message_, message());
  for (const auto buffer : {&message::fields, &message::traceparent, &message::body}) {
    recycle(last.*buffer);
    (message_.*buffer).swap(last.*buffer);
  }
  searched_ = 0;
  parser_ = std::make_unique<parser>(message_);
  parser_->header_limit(head_bytes_max);
  parser_->body_limit(body_bytes_max);
  parser_->skip(is_head_only);
}

template <bool IsRequest>
auto message_reader<IsRequest>::read(std::string_view bytes) -> progress {
  const bool is_gathered = !unread_.empty();
  if (is_gathered) bytes = unread_.append(bytes);
  const progress made = parse(bytes);
  if (bytes.empty())
    recycle(unread_);
  else if (is_gathered)
    unread_.erase(0, unread_.size() - bytes.size());
  else
    unread_ = bytes;
  return made;
}

template <bool IsRequest>
auto message_reader<IsRequest>::parse(std::string_view& input) -> progress {
  // Beast gets a head only as a whole: it does not count the pieces together.
  if (!parser_->is_header_done()) {
    constexpr std::string_view head_end = "\r\n\r\n";
    while (input.starts_with("\r\n")) input.remove_prefix(2);  // RFC 9112, section 2.2
    if (input.substr(0, head_bytes_max).find(head_end, searched_) == input.npos) {
      searched_ = input.size() - std::min(input.size(), head_end.size());
      return input.size() < head_bytes_max ? progress::in_head : progress::long_head;
    }
  }
  while (!parser_->is_done() && !input.empty()) {
    // Beast 1.81 fails an assertion if the last chunk of an empty body comes in pieces.
    constexpr std::string_view last_chunk = "0\r\n\r\n";
    if (parser_->awaits_first_chunk() && input.size() < last_chunk.size()) break;
    error_code error;
    input.remove_prefix(parser_->put(boost::asio::const_buffer(input.data(), input.size()), error));
    if (error == http::error::need_more && parser_->is_header_done())
      return input.size() < head_bytes_max ? progress::in_body : progress::malformed;
    if (parser_->has_unknown_coding()) return progress::unknown_coding;
    if (error) return error == http::error::body_limit ? progress::long_body : progress::malformed;
  }
  return parser_->is_done() ? progress::done : progress::in_body;
}

template <bool IsRequest>
bool message_reader<IsRequest>::ends_with_connection() const {
  return parser_->need_eof();
}

template <bool IsRequest>
std::size_t message_reader<IsRequest>::held_bytes() const noexcept {
  std::size_t bytes = unread_.capacity();
  for (const auto text :
       {&message::method, &message::target, &message::fields, &message::body, &message::traceparent,
        &message::forwarded_for, &message::accept_version, &message::location})
    bytes += (message_.*text).capacity();
  return bytes;
}

template class message_reader<true>;
template class message_reader<false>;

void recycle(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > kept_bytes_max) buffer.shrink_to_fit();
}

void append_field(std::string& fields, std::string_view name, std::string_view value) {
  fields.append(name).append(": ").append(value).append("\r\n");
}

std::optional<std::string_view> find_field(std::string_view fields, std::string_view name) {
  std::optional<std::string_view> found;
  for_each_field(fields, [&](std::string_view each, std::string_view value) {
    if (!found && is_same_name(each, name)) found = value;
  });
  return found;
}

bool is_same_name(std::string_view one, std::string_view other) {
  return one.size() == other.size() && boost::beast::iequals(one, other);
}

bool may_become_field(std::string_view name, std::string_view value) {
  const auto is_of_token = [](char one) {  // RFC 9110, section 5.6.2
    constexpr std::string_view delimiters = "\"(),/:;<=>?@[\\]{}";
    return one > ' ' && one < 0x7f && delimiters.find(one) == delimiters.npos;
  };
  const auto is_control = [](unsigned char one) { return one < ' ' ? one != '\t' : one == 0x7f; };
  if (!std::ranges::all_of(name, is_of_token) || std::ranges::any_of(value, is_control))
    return false;
  const http::field known = http::string_to_field(name);
  return !is_of_one_hop(known) && known != http::field::date && !is_same_name(name, "traceparent");
}

std::string_view reason_of(unsigned status) {
  const http::status known = http::int_to_status(status);
  return known == http::status::unknown ? "" : std::string_view(http::obsolete_reason(known));
}

}  // namespace wirebird::control::gateway
