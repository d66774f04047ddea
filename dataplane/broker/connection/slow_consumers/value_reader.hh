#pragma once

#include "dataplane/base/intrusive_list.hh"

#include <cstdint>

#include <boost/intrusive/list.hpp>

namespace wirebird::broker {

class interval_client;
class table_readers;
struct subscription;
struct behind_tag;
struct unflushed_tag;
struct catch_up_order_tag;
struct flush_order_tag;

/// How far one reader is in its value_table, whose header explains these counters.
struct reader_progress {
  std::uint64_t joined_sequence = 0;     ///< the table's newest value when the reader joined
  std::uint64_t flushed_sequence = 0;    ///< the same when it last joined or was flushed
  std::uint64_t cursor = 0;              ///< it has passed the releases up to this position
  std::uint64_t caught_up_position = 0;  ///< the cursor when that was last at the end of the log
  std::uint64_t unneeded_releases = 0;   ///< beyond the cursor, with values that it must not get
};

/// A table walks its readers from both ends and stops early, which intrusive_list does not offer.
template <typename Tag>
using reader_hook =
    boost::intrusive::list_base_hook<boost::intrusive::tag<Tag>,
                                     boost::intrusive::link_mode<boost::intrusive::normal_link>>;

/// One subscription that can get values. Its interval_client owns it, and links it by the first two
/// hooks. The other two belong to its table.
struct value_reader : list_hook<behind_tag>,
                      list_hook<unflushed_tag>,
                      reader_hook<catch_up_order_tag>,
                      reader_hook<flush_order_tag> {
  subscription* target = nullptr;
  interval_client* client = nullptr;
  table_readers* readers = nullptr;  ///< those that share its table, including this one
  reader_progress progress;
};

template <typename Tag>
using reader_list =
    boost::intrusive::list<value_reader, boost::intrusive::base_hook<reader_hook<Tag>>,
                           boost::intrusive::constant_time_size<false>>;

}  // namespace wirebird::broker
