// Searches and sorts the list of a peer that ignores `search` and `order`, as nats-server does. It
// reads a long list of connections page by page, and keeps only the best rows. On the loop.
#pragma once

#include "control/daemon/monitor/lists/json_selection.hh"
#include "control/daemon/tier/node_request.hh"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include <boost/json/array.hpp>

namespace wirebird::control::tier {

/// One request to the peer is open at a time, and its callback owns the search.
class peer_search : public std::enable_shared_from_this<peer_search> {
 public:
  using respond = std::function<void(page)>;
  /// Sends a request, and passes on its answer without secrets, so that no search can find one.
  using sender = std::function<void(const node_request&, respond)>;

  /// With a token in each row, a page still fits into an answer of 2 MiB.
  static constexpr std::size_t page_rows = 1024;
  /// nats-server sorts all its connections for each page, so further ones are not searched.
  static constexpr std::size_t pages_max = 16;
  /// Of `offset` and `limit` together, which bounds the memory of a search.
  static constexpr std::size_t kept_max = 2048;

  /// `is_whole`: the answer to the request has all rows, whatever its `limit`. throws: bad_query.
  peer_search(const query&, node_request, bool is_whole, sender, respond);

  void start();

 private:
  void on_first_answer(const page&);
  void ask_for_page();
  void on_page(const page&, std::size_t rows_asked);

  lists::json_selection wanted_;
  node_request request_;
  bool is_whole_;
  bool has_order_;
  std::size_t offset_;
  sender send_;
  respond user_;
  std::size_t pages_ = 0;  ///< asked for so far
  std::size_t matched_ = 0;
  boost::json::array kept_;  ///< at most kept_max rows, in the wanted order
};

}  // namespace wirebird::control::tier
