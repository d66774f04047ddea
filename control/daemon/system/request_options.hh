#pragma once

#include "control/common/query.hh"
#include "control/daemon/plane/snapshot.hh"
#include "protocol/json_writer.hh"

#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// The JSON of a request: which servers are to answer, and the parameters of the page.
class request_options {
 public:
  /// `account`: what the request is about; empty: the whole server.
  explicit request_options(const std::string& account) {
    if (!account.empty()) query_.add("acc", account);
  }

  /// `kind`: the last token of the subject, such as `CONNZ`.
  /// `body`: empty means no options. returns: an empty text, or what is wrong with it.
  [[nodiscard]] std::string read(std::string_view kind, std::string_view body);
  /// Whether the server is one of those that are asked.
  [[nodiscard]] bool names(const snapshot& server) const;
  /// The parameters as the page's address would have them.
  [[nodiscard]] const query& as_query() const noexcept { return query_; }
  /// The accounts that a request for statistics names.
  [[nodiscard]] const std::vector<std::string>& accounts() const noexcept { return accounts_; }
  /// The client that the request names; 0: none.
  [[nodiscard]] std::uint64_t client() const { return query_.unsigned_integer("cid"); }

 private:
  std::string server_name_;  ///< part of the server's name, as the next two
  std::string cluster_;
  std::string host_;
  bool is_exact_ = false;          ///< those three are whole names
  std::string domain_;             ///< of JetStream
  std::vector<std::string> tags_;  ///< the server has all of them
  std::vector<std::string> accounts_;
  query query_;
};

/// The reverse of request_options::read(): adds the options that stand for the parameters of an
/// endpoint. throws: bad_query.
void add_request_options(protocol::json_object_writer&, std::string_view kind, const query&);

}  // namespace wirebird::control
