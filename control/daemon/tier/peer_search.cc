#include "control/daemon/tier/peer_search.hh"

#include "protocol/json_access.hh"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include <boost/json/serialize.hpp>

namespace wirebird::control::tier {

namespace {

node_request for_rows(node_request request, std::size_t offset, std::size_t limit,
                      bool keeps_sort = true) {
  boost::json::value options = json_or_null(request.body);
  options.as_object()["offset"] = offset;
  options.as_object()["limit"] = limit;
  if (!keeps_sort) options.as_object().erase("sort");
  request.body = boost::json::serialize(options);
  return request;
}

}  // namespace

peer_search::peer_search(const query& asked, node_request request, bool is_whole, sender send,
                         respond user)
    : wanted_(asked.text("endpoint"), asked),
      request_(std::move(request)),
      is_whole_(is_whole),
      has_order_(!asked.text("order").empty()),
      offset_(wanted_.shape().endpoint == "connz" ? asked.unsigned_integer("offset") : 0),
      send_(std::move(send)),
      user_(std::move(user)) {
  if (offset_ > kept_max || wanted_.limit() > kept_max - offset_)
    throw bad_query("offset and limit of a search may add up to " + std::to_string(kept_max));
}

void peer_search::start() {
  send_(is_whole_ ? request_ : for_rows(request_, offset_, wanted_.limit()),
        std::bind_front(&peer_search::on_first_answer, shared_from_this()));
}

void peer_search::on_first_answer(const page& answer) {
  const boost::json::value whole = json_or_null(answer.body);
  if (answer.status != 200 || !whole.is_object() ||
      whole.get_object().contains(lists::selection_summary::key))
    return user_(answer);
  if (wanted_.shape().endpoint != "connz") {
    const std::size_t cut_at = is_whole_ ? lists::json_selection::never_cut : wanted_.limit();
    return user_({.body = wanted_.applied_to(answer.body, cut_at)});
  }
  if (offset_ == 0 && list_at(whole, "/connections").size() < wanted_.limit())
    return on_page(answer, wanted_.limit());
  ask_for_page();
}

void peer_search::ask_for_page() {
  // Without `sort`, the pages follow the ids, which do not change between two requests.
  send_(for_rows(request_, pages_++ * page_rows, page_rows, !has_order_),
        [self = shared_from_this()](const page& answer) { self->on_page(answer, page_rows); });
}

void peer_search::on_page(const page& answer, std::size_t rows_asked) {
  boost::json::value whole = json_or_null(answer.body);
  if (answer.status != 200 || !whole.is_object()) return user_(answer);
  // A row can be in two pages if the list has changed between them.
  std::set<std::uint64_t> kept_ids;
  for (const boost::json::value& each : kept_) kept_ids.insert(number_at(each, "/cid"));
  const std::size_t kept_before = kept_.size();
  const boost::json::array& rows = list_at(whole, "/connections");
  for (const boost::json::value& each : rows)
    if (!kept_ids.contains(number_at(each, "/cid"))) kept_.push_back(each);
  matched_ += wanted_.apply(kept_, offset_ + wanted_.limit()) - kept_before;
  const bool has_more = rows.size() >= rows_asked;
  if (has_more && pages_ < pages_max) return ask_for_page();

  kept_.erase(kept_.begin(), kept_.begin() + std::min(offset_, kept_.size()));
  boost::json::object& members = whole.get_object();
  members["num_connections"] = kept_.size();
  members["offset"] = offset_;
  members["limit"] = wanted_.limit();
  members["connections"] = std::move(kept_);
  members[lists::selection_summary::key] =
      json_or_null(lists::selection_summary{matched_, !has_more}.json());
  user_({.body = boost::json::serialize(whole)});
}

}  // namespace wirebird::control::tier
