#pragma once

#include "control/common/query.hh"
#include "control/daemon/tier/node.hh"

#include <string>
#include <string_view>

namespace wirebird::control::tier {

/// A request in the system account.
struct node_request {
  std::string subject;
  std::string body;
};

/// returns: the request that asks a server for the endpoint that the parameter `endpoint` names,
/// with the other parameters. Only requests that change nothing can result. throws: bad_query.
[[nodiscard]] node_request request_for_endpoint(const node&, const query&);

/// The id of a server is a peer's text, and becomes part of a protocol line.
[[nodiscard]] bool is_subject_token(std::string_view id) noexcept;

/// Whether /streamz is asked of a server that lacks it. It is then made of the response to JSZ.
[[nodiscard]] bool is_listed_by_jsz(const node&, const query&);

}  // namespace wirebird::control::tier
