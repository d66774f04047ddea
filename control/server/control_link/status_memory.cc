#include "control/server/control_link/status_memory.hh"

#include "control/server/network/nic_news.hh"
#include "protocol/plane/histogram.hh"
#include "protocol/plane/memory_layout.hh"
#include "protocol/plane/network_layout.hh"
#include "protocol/plane/response_layout.hh"
#include "protocol/plane/subscription_list.hh"
#include "protocol/plane/traffic_layout.hh"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

namespace wirebird::agent {

namespace {

namespace plane = protocol::plane;

constexpr std::size_t alignment = 64;
constexpr std::size_t section_count = 27;
constexpr std::size_t entry_stride = plane::stride_of<plane::network_entry>;

[[nodiscard]] constexpr std::size_t aligned(std::size_t size) noexcept {
  return (size + alignment - 1) / alignment * alignment;
}

}  // namespace

status_memory::region status_memory::reserve(std::size_t& end, std::size_t stride,
                                             std::size_t count) {
  const region made{end, stride, count};
  end = aligned(end + stride * count);
  return made;
}

status_memory::status_memory(const shape& wanted)
    : shape_(wanted),
      counter_count_(static_cast<std::size_t>(std::ranges::count(wanted.counter_names, '\n'))) {
  std::size_t end =
      aligned(sizeof(plane::memory_header) + section_count * sizeof(plane::section_entry));
  settings_ = reserve(end, aligned(plane::text_head_bytes + settings_bytes_max), 1);
  names_ = reserve(end, aligned(plane::text_head_bytes + wanted.counter_names.size()), 1);
  workers_ = reserve(end, aligned(sizeof(plane::worker_record)), wanted.workers);
  counters_ = reserve(end, aligned(8 * counter_count_), wanted.workers);
  connections_ = reserve(end, plane::row_stride, wanted.workers * wanted.connections);
  // The additional row of each share replaces one that a paused worker still holds.
  const std::size_t closed_per_share = (wanted.closed + wanted.workers - 1) / wanted.workers + 1;
  closed_ = reserve(end, plane::row_stride, wanted.workers * closed_per_share);
  lists_ = reserve(end, plane::piece_record_bytes, wanted.workers);
  constexpr std::size_t histogram_bytes = aligned(8 * plane::histogram_buckets);
  latency_ = reserve(end, histogram_bytes, wanted.workers);
  loops_ = reserve(end, histogram_bytes, wanted.workers);
  steps_ = reserve(end, histogram_bytes, wanted.workers);
  routes_ = reserve(end, plane::row_stride, wanted.workers * wanted.routes);
  nic_ = reserve(end, aligned(plane::text_head_bytes + nic_news::metrics_bytes_max), 1);
  directory_ = reserve(end, aligned(plane::text_head_bytes + directory_bytes_max), 1);
  accounts_ = reserve(end, plane::account_row_stride, wanted.workers * wanted.accounts);
  subjects_ =
      reserve(end, plane::stride_of<plane::subject_row>, wanted.workers * plane::subject_rows);
  busy_clients_ = reserve(end, plane::stride_of<plane::busy_client_row>,
                          wanted.workers * plane::busy_client_rows);
  history_ =
      reserve(end, plane::stride_of<plane::history_row>, wanted.workers * plane::history_rows);
  details_ = reserve(end, aligned(plane::text_head_bytes + directory_bytes_max), 1);
  open_tokens_ = reserve(end, aligned(plane::text_head_bytes + wanted.token_bytes), wanted.workers);
  const std::size_t closed_token_bytes = std::min(wanted.token_bytes / 16, std::size_t{4} << 20U);
  closed_tokens_ = reserve(end, aligned(plane::text_head_bytes + closed_token_bytes),
                           wanted.workers * plane::closed_token_records);
  found_connections_ = reserve(end, connections_.stride, connections_.count);
  responses_ =
      reserve(end, plane::stride_of<plane::response_row>, wanted.workers * plane::response_rows);
  found_tokens_ = reserve(end, open_tokens_.stride, open_tokens_.count);
  lossy_clients_ = reserve(end, plane::stride_of<plane::lossy_client_row>,
                           wanted.workers * plane::lossy_client_rows);
  devices_ = reserve(end, plane::stride_of<plane::device_row>, wanted.workers);
  gateways_ = reserve(end, entry_stride, wanted.workers * plane::gateway_rows_max);
  network_entries_ = reserve(end, entry_stride, wanted.workers * plane::network_entry_rows);
  bytes_ = end;

  descriptor_.reset(memfd_create("wirebird-plane", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  if (!descriptor_ || ftruncate(descriptor_.get(), static_cast<off_t>(bytes_)) != 0) {
    error_ = errno;
    return;
  }
  void* const mapped = mmap(nullptr, bytes_, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_NORESERVE,
                            descriptor_.get(), 0);
  if (mapped == MAP_FAILED) {
    error_ = errno;
    return;
  }
  memory_ = static_cast<std::uint8_t*>(mapped);
  madvise(mapped, bytes_, MADV_DONTDUMP);  // a core dump would allocate all unused pages
  closed_ring_ = std::make_unique<worker::closed_ring>(
      worker::closed_ring::memory{.rows = memory_ + closed_.offset,
                                  .rows_per_share = closed_per_share,
                                  .worker_records = memory_ + workers_.offset,
                                  .worker_record_stride = workers_.stride,
                                  .workers = wanted.workers});
  // After this, only this mapping can write.
  fcntl(descriptor_.get(), F_ADD_SEALS,
        F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_FUTURE_WRITE | F_SEAL_SEAL);
  write_text(names_, wanted.counter_names);
  write_text(settings_, "{}");
  write_header();
}

status_memory::~status_memory() {
  if (memory_ != nullptr) munmap(memory_, bytes_);
}

void status_memory::write_header() noexcept {
  const auto entry = [](plane::section_id id, const region& where) {
    return plane::section_entry{static_cast<std::uint32_t>(id), 0, where.offset, where.stride,
                                where.count};
  };
  const std::array<plane::section_entry, section_count> table{
      entry(plane::section_id::settings, settings_),
      entry(plane::section_id::counter_names, names_),
      entry(plane::section_id::workers, workers_),
      entry(plane::section_id::counters, counters_),
      entry(plane::section_id::connections, connections_),
      entry(plane::section_id::closed, closed_),
      entry(plane::section_id::list_pieces, lists_),
      entry(plane::section_id::latency, latency_),
      entry(plane::section_id::loop_time, loops_),
      entry(plane::section_id::listing_time, steps_),
      entry(plane::section_id::routes, routes_),
      entry(plane::section_id::nic, nic_),
      entry(plane::section_id::account_directory, directory_),
      entry(plane::section_id::accounts, accounts_),
      entry(plane::section_id::subjects, subjects_),
      entry(plane::section_id::busy_clients, busy_clients_),
      entry(plane::section_id::history, history_),
      entry(plane::section_id::account_details, details_),
      entry(plane::section_id::open_tokens, open_tokens_),
      entry(plane::section_id::closed_tokens, closed_tokens_),
      entry(plane::section_id::found_connections, found_connections_),
      entry(plane::section_id::responses, responses_),
      entry(plane::section_id::found_tokens, found_tokens_),
      entry(plane::section_id::lossy_clients, lossy_clients_),
      entry(plane::section_id::devices, devices_),
      entry(plane::section_id::gateways, gateways_),
      entry(plane::section_id::network_entries, network_entries_),
  };
  const plane::memory_header header{0,
                                    plane::memory_version,
                                    sizeof(plane::memory_header),
                                    section_count,
                                    sizeof(plane::section_entry),
                                    bytes_};
  plane::store_words(memory_ + sizeof header, table.data(), sizeof table);
  plane::store_words(memory_, &header, sizeof header);
  plane::store_word(memory_, plane::memory_magic);
}

void status_memory::write_text(const region& where, std::string_view text) noexcept {
  const std::size_t room = where.stride - plane::text_head_bytes;
  std::string record(plane::sequence_bytes, '\0');
  const std::uint64_t size = std::min(text.size(), room);
  std::memcpy(record.data(), &size, sizeof size);
  record.append(text.substr(0, size));
  record.resize((record.size() + 7) / 8 * 8);
  plane::write_locked(memory_ + where.offset, record.data(), record.size());
}

void status_memory::write_settings(std::string_view json) noexcept {
  write_text(settings_, json);
}

void status_memory::write_directory(std::string_view lines) noexcept {
  write_text(directory_, lines);
}

void status_memory::write_client_events_dropped(std::uint64_t total) noexcept {
  plane::store_word(
      memory_ + workers_.offset + offsetof(plane::worker_record, client_events_dropped), total);
}

worker::status_area status_memory::share(std::size_t worker) const noexcept {
  worker::status_area made;
  made.record = memory_ + workers_.offset + worker * workers_.stride;
  made.counters = memory_ + counters_.offset + worker * counters_.stride;
  made.counter_count = counter_count_;
  made.rows = memory_ + connections_.offset + worker * shape_.connections * plane::row_stride;
  made.row_count = shape_.connections;
  made.list = memory_ + lists_.offset + worker * lists_.stride;
  made.latency = memory_ + latency_.offset + worker * latency_.stride;
  made.loops = memory_ + loops_.offset + worker * loops_.stride;
  made.listing_steps = memory_ + steps_.offset + worker * steps_.stride;
  made.routes = memory_ + routes_.offset + worker * shape_.routes * plane::row_stride;
  made.route_count = shape_.routes;
  made.accounts = memory_ + accounts_.offset + worker * shape_.accounts * plane::account_row_stride;
  made.account_count = shape_.accounts;
  const auto first_row = [&](const region& of) {
    return memory_ + of.offset + worker * (of.count / shape_.workers) * of.stride;
  };
  made.closed = closed_ring_.get();
  made.closed_rows = {first_row(closed_), closed_.count / shape_.workers * closed_.stride};
  made.traffic = {first_row(subjects_),      first_row(busy_clients_), first_row(history_),
                  first_row(lossy_clients_), first_row(responses_),    made.record};
  made.network = {first_row(devices_), first_row(gateways_), first_row(network_entries_)};
  const auto lines = [&](const region& of, std::size_t index) {
    return plane::line_record(first_row(of) + index * of.stride, of.stride);
  };
  made.tokens = {lines(open_tokens_, 0), {lines(closed_tokens_, 0), lines(closed_tokens_, 1)}};
  made.found = {.record = made.record,
                .rows = first_row(found_connections_),
                .row_count = shape_.connections,
                .tokens = {lines(found_tokens_, 0), {}}};
  return made;
}

}  // namespace wirebird::agent
