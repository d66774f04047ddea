#include "control/daemon/plane/memory_view.hh"

#include "protocol/plane/histogram.hh"
#include "protocol/plane/user_tokens.hh"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstring>
#include <utility>

#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

namespace wirebird::control {

namespace plane = protocol::plane;

namespace {

/// returns: nothing while the text is being written.
std::optional<std::string> read_text_record(const std::uint8_t* record, std::uint64_t capacity) {
  if (plane::load_word(record) == 0) return "";
  // Only the filled part is read, because reading the rest would make the kernel provide its pages.
  const std::uint64_t size = std::min(plane::load_word(record + plane::sequence_bytes), capacity);
  std::string bytes(sizeof size + (size + 7) / 8 * 8, '\0');
  if (!plane::read_locked(record, bytes.data(), bytes.size())) return std::nullopt;
  std::uint64_t size_then = 0;
  std::memcpy(&size_then, bytes.data(), sizeof size_then);
  if (std::min(size_then, capacity) != size) return std::nullopt;
  return bytes.substr(sizeof size, size);
}

}  // namespace

memory_view::memory_view(int descriptor, unsigned text_wait_ms) : text_wait_ms_(text_wait_ms) {
  struct stat about {};
  if (fstat(descriptor, &about) == 0 && about.st_size > 0) {
    bytes_ = static_cast<std::size_t>(about.st_size);
    void* const mapped = mmap(nullptr, bytes_, PROT_READ, MAP_SHARED, descriptor, 0);
    if (mapped != MAP_FAILED) {
      memory_ = static_cast<const std::uint8_t*>(mapped);
      madvise(mapped, bytes_, MADV_DONTDUMP);  // a core dump would allocate all unused pages
    }
  }
  close(descriptor);
  if (memory_ == nullptr)
    error_ = "the plane memory cannot be mapped";
  else
    read_header();
}

memory_view::~memory_view() {
  if (memory_ != nullptr) munmap(const_cast<std::uint8_t*>(memory_), bytes_);
}

void memory_view::read_header() {
  plane::memory_header header{};
  if (bytes_ < sizeof header || plane::load_word(memory_) != plane::memory_magic) {
    error_ = "the plane memory is not one";
    return;
  }
  plane::load_words(&header, memory_, sizeof header);
  if (header.version != plane::memory_version) {
    error_ = "the plane memory has version " + std::to_string(header.version) + ", not " +
             std::to_string(plane::memory_version);
    return;
  }
  const std::uint64_t entry_bytes = header.section_entry_bytes;
  constexpr std::uint32_t sections_max = 1024;
  if (header.header_bytes % 8 != 0 || entry_bytes % 8 != 0 ||
      entry_bytes < sizeof(plane::section_entry) || header.sections > sections_max ||
      header.header_bytes + header.sections * entry_bytes > bytes_) {
    error_ = "the plane memory has a table of sections that does not fit";
    return;
  }
  for (std::uint32_t i = 0; i < header.sections; ++i) {
    plane::section_entry entry;
    plane::load_words(&entry, memory_ + header.header_bytes + i * entry_bytes, sizeof entry);
    const bool fits = entry.offset % 8 == 0 && entry.stride % 8 == 0 && entry.stride > 0 &&
                      entry.offset <= bytes_ &&
                      entry.count <= (bytes_ - entry.offset) / entry.stride;
    if (!fits) {
      error_ = "the plane memory has a section that does not fit";
      return;
    }
    if (entry.id < sections_.size())
      sections_[entry.id] = {entry.offset, entry.stride, entry.count};
  }
}

const memory_view::section& memory_view::at(plane::section_id id) const noexcept {
  return sections_[static_cast<std::size_t>(id)];
}

const std::uint8_t* memory_view::record(const section& where, std::size_t index) const noexcept {
  return memory_ + where.offset + index * where.stride;
}

std::size_t memory_view::workers() const noexcept {
  return std::min(at(plane::section_id::workers).count, at(plane::section_id::counters).count);
}

plane::worker_record memory_view::worker(std::size_t index) const noexcept {
  const section& where = at(plane::section_id::workers);
  plane::worker_record found{};
  plane::load_words(&found, record(where, index), std::min(where.stride, sizeof found));
  // The record announces counters and rows, which must not be read ahead of it.
  std::atomic_thread_fence(std::memory_order_acquire);
  return found;
}

std::vector<std::uint64_t> memory_view::counters(std::size_t worker) const {
  const section& where = at(plane::section_id::counters);
  std::vector<std::uint64_t> values(where.stride / 8);
  plane::load_words(values.data(), record(where, worker), values.size() * 8);
  return values;
}

std::string memory_view::text(plane::section_id id) const {
  const section& where = at(id);
  if (where.count == 0 || where.stride < plane::text_head_bytes) return "";
  for (unsigned waited_ms = 0;; ++waited_ms) {
    auto found = read_text_record(record(where, 0), where.stride - plane::text_head_bytes);
    if (found || waited_ms >= text_wait_ms_) return std::move(found).value_or("");
    poll(nullptr, 0, 1);
  }
}

std::shared_ptr<const account_directory> memory_view::directory() const {
  const std::uint64_t version =
      plane::load_word(record(at(plane::section_id::account_directory), 0));
  if (version == directory_version_) return directory_;
  const std::string lines = text(plane::section_id::account_directory);
  if (lines.empty()) return directory_;
  directory_ = std::make_shared<const account_directory>(account_directory::parse(lines));
  directory_version_ = version;
  return directory_;
}

std::vector<std::string> memory_view::user_tokens(plane::section_id id) const {
  const section& where = at(id);
  std::vector<std::string> texts;
  for (std::size_t i = 0; i < where.count && where.stride >= plane::text_head_bytes; ++i)
    texts.push_back(plane::read_lines(record(where, i), where.stride));
  return texts;
}

std::vector<plane::account_row> memory_view::accounts(std::size_t worker_index) const {
  const section& where = at(plane::section_id::accounts);
  const std::size_t share = where.count / workers();
  const std::size_t count = std::min<std::uint64_t>(worker(worker_index).account_rows, share);
  std::vector<plane::account_row> found;
  found.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    plane::account_row next{};
    const std::size_t known = std::min(where.stride - plane::sequence_bytes, sizeof next);
    if (plane::read_locked(record(where, worker_index * share + i), &next, known))
      found.push_back(next);
  }
  return found;
}

std::string memory_view::counter_names() const {
  return text(plane::section_id::counter_names);
}

std::string memory_view::settings() const {
  return text(plane::section_id::settings);
}

std::uint64_t memory_view::settings_version() const noexcept {
  const section& where = at(plane::section_id::settings);
  return where.count == 0 ? 0 : plane::load_word(record(where, 0));
}

std::optional<plane::connection_row> memory_view::row(const section& where,
                                                      std::size_t index) const {
  plane::connection_row found{};
  const std::size_t known = std::min(where.stride - plane::sequence_bytes, sizeof found);
  if (!plane::read_locked(record(where, index), &found, known) || found.cid == 0)
    return std::nullopt;
  return found;
}

std::vector<plane::connection_row> memory_view::rows(const section& where, std::size_t worker_index,
                                                     std::uint64_t valid) const {
  const std::size_t share = where.count / workers();
  const std::size_t count = std::min<std::uint64_t>(valid, share);
  std::vector<plane::connection_row> found;
  found.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    if (const auto one = row(where, worker_index * share + i)) found.push_back(*one);
  return found;
}

/// Rows are long, so their IDs are sorted first, and then each wanted row is copied once.
memory_view::open_connections memory_view::connections(
    std::size_t clients_max, const std::function<void()>& on_progress) const {
  constexpr std::size_t rows_between_calls = 4096;
  struct entry {
    std::uint64_t id;
    std::size_t index;
    bool is_client;
  };
  const section& where = at(plane::section_id::connections);
  open_connections found;
  std::vector<entry> entries;
  plane::connection_row head{};
  for (std::size_t i = 0; i < workers(); ++i) {
    const std::size_t share = where.count / workers();
    const std::size_t head_bytes =
        std::min(where.stride - plane::sequence_bytes, offsetof(plane::connection_row, address));
    const plane::worker_record written = worker(i);
    const std::size_t end = i * share + std::min<std::uint64_t>(written.connection_rows, share);
    for (std::size_t index = i * share; index < end; ++index)
      if (plane::read_locked(record(where, index), &head, head_bytes) && head.cid != 0)
        entries.push_back({head.cid, index, head.leaf == plane::leaf_role::none});
    found.omitted_clients += written.rows_omitted;
    on_progress();
  }
  std::ranges::sort(entries, {}, &entry::id);
  entries.erase(std::ranges::unique(entries, {}, &entry::id).begin(), entries.end());
  found.rows.reserve(std::min(entries.size(), clients_max));
  std::size_t clients = 0;
  for (const entry& each : entries) {
    if (each.is_client && clients++ >= clients_max) {
      ++found.omitted_clients;
    } else if (const auto one = row(where, each.index)) {
      found.rows.push_back(*one);
      if (found.rows.size() % rows_between_calls == 0) on_progress();
    }
  }
  return found;
}

std::vector<plane::connection_row> memory_view::leaves(std::size_t worker_index) const {
  const section& where = at(plane::section_id::connections);
  const std::size_t share = where.count / workers();
  std::vector<plane::connection_row> found;
  // A worker writes them behind its clients.
  for (auto i = std::min<std::uint64_t>(worker(worker_index).connection_rows, share); i-- > 0;) {
    const auto one = row(where, worker_index * share + i);
    if (one && one->leaf == plane::leaf_role::none) break;
    if (one) found.push_back(*one);
  }
  return found;
}

std::vector<plane::connection_row> memory_view::found(std::size_t worker_index) const {
  return rows(at(plane::section_id::found_connections), worker_index,
              worker(worker_index).found_rows);
}

std::vector<plane::connection_row> memory_view::routes(std::size_t worker_index) const {
  return rows(at(plane::section_id::routes), worker_index, worker(worker_index).route_rows);
}

std::vector<std::uint64_t> memory_view::histogram(plane::section_id which,
                                                  std::size_t worker) const {
  const section& where = at(which);
  std::vector<std::uint64_t> counts(plane::histogram_buckets);
  if (worker < where.count)
    plane::load_words(counts.data(), record(where, worker),
                      std::min<std::uint64_t>(where.stride, counts.size() * 8));
  return counts;
}

bool memory_view::has_list_pieces() const noexcept {
  const section& where = at(plane::section_id::list_pieces);
  return where.count >= workers() && where.stride >= sizeof(plane::piece_head);
}

std::optional<plane::piece_head> memory_view::piece_head(std::size_t worker,
                                                         std::uint64_t number) const noexcept {
  const std::uint8_t* const found = record(at(plane::section_id::list_pieces), worker);
  if (plane::load_word(found) != number) return std::nullopt;
  plane::piece_head head{};
  plane::load_words(&head, found, sizeof head);
  return head;
}

std::string memory_view::piece(std::size_t worker, std::uint64_t bytes) const {
  const section& where = at(plane::section_id::list_pieces);
  std::string found(std::min(bytes / 8 * 8, where.stride - sizeof(plane::piece_head)), '\0');
  plane::load_words(found.data(), record(where, worker) + sizeof(plane::piece_head), found.size());
  return found;
}

std::vector<plane::response_row> memory_view::responses(std::size_t worker_index) const {
  const std::uint64_t count = worker(worker_index).response_rows;
  if (count == 0) return {};
  auto found =
      ring_rows<plane::response_row>(plane::section_id::responses, worker_index, count, count - 1);
  std::erase_if(found, [](const plane::response_row& one) { return one.cid == 0; });
  return found;
}

std::vector<plane::connection_row> memory_view::closed(
    std::size_t worker_index, const std::function<bool(const plane::connection_row&)>& is_wanted,
    std::uint64_t first) const {
  const section& where = at(plane::section_id::closed);
  const std::size_t share = where.count / workers();
  const std::uint64_t total = worker(worker_index).closed_total;
  std::vector<plane::connection_row> rows;
  if (share == 0) return rows;
  for (std::uint64_t i = std::max(first, total - std::min<std::uint64_t>(total, share)); i < total;
       ++i)
    if (const auto found = row(where, worker_index * share + i % share);
        found && (!is_wanted || is_wanted(*found)))
      rows.push_back(*found);
  return rows;
}

}  // namespace wirebird::control
