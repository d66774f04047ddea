// A response of the JetStream API, and the cause behind its error.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace boost::json {
class value;
}

namespace wirebird::load {

/// A `path` is a JSON pointer, such as /config/max_batch. A member that is missing or has another
/// type reads as empty. Texts have the server's bytes.
class api_response {
 public:
  /// throws: run_fault unless `body` is a JSON object.
  explicit api_response(std::string_view body);

  [[nodiscard]] bool has(const std::string& path) const;
  [[nodiscard]] std::int64_t number(const std::string& path, std::int64_t otherwise = 0) const;
  [[nodiscard]] std::string text(const std::string& path) const;
  [[nodiscard]] std::vector<std::string> texts(const std::string& path) const;

  /// returns: 0 if there is no error.
  [[nodiscard]] std::int64_t error_code() const;
  /// `action`: such as "cannot create the stream". throws: api_error that begins with the cause.
  void throw_if_error(std::string_view action) const;

 private:
  std::shared_ptr<const boost::json::value> root_;
};

}  // namespace wirebird::load
