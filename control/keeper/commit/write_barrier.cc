#include "control/keeper/commit/write_barrier.hh"

#include "control/keeper/commit/description_files.hh"
#include "control/keeper/commit/store_place.hh"

#include <string_view>
#include <utility>

namespace wirebird::agent {

using protocol::commit_event;

namespace {

/// A purge moves the key of an encrypted block before the block.
bool destroys_messages(const store_place& from, std::string_view new_path) noexcept {
  return from.part != store_part::consumers &&
         (from.inside.ends_with(".blk") || new_path.ends_with(".blk") ||
          (!new_path.empty() && (from.inside == "msgs" || from.inside.ends_with(".key"))));
}

}  // namespace

void write_barrier::on_call(const listener& from, const stopped_call& call) {
  ++waiting_;
  waiting_call waiting{from, call.id};
  const store_changes& changes = rounds_.changes();
  if (!call.is_readable) {
    change_sets all = changes.all();
    std::erase_if(all, [](const auto& each) {
      return each->part == store_part::stream && each->announced == commit_event::exempt;
    });
    return continue_after(all, std::move(waiting));
  }
  const bool is_rename = call.what == stopped_call::operation::rename;
  std::string path = files_.relative_path(call.path).value_or("");
  std::string new_path = is_rename ? files_.relative_path(call.new_path).value_or("") : "";
  const store_place place = place_in_store(path);
  std::shared_ptr<change_set> set = changes.find(place.part, place.account, place.name);
  const auto stream = changes.find(store_part::stream, place.account, place.name);
  if (set == nullptr || (stream != nullptr && stream->announced == commit_event::exempt))
    return answer(waiting);

  const bool destroys = destroys_messages(place, new_path);
  if (place.part == store_part::log &&
      (destroys || place.inside.empty() || (is_rename && place.inside.starts_with("snapshots/"))))
    return continue_after(with_streams(set), std::move(waiting));
  if (destroys) return continue_after({set}, std::move(waiting));

  const std::string_view name = file_name_of(path);
  const bool is_state = name.starts_with("o.dat");
  // Raft syncs its other files itself.
  if (!is_rename || place.inside.empty() || (stream == nullptr && !name.starts_with("meta.")))
    return answer(waiting);
  disk_threads::task step = [this, waiting = std::move(waiting), set = std::move(set),
                             path = std::move(path), new_path = std::move(new_path)] {
    replace(waiting, *set, path, new_path);
  };
  if (!is_state) return threads_.post_first(std::move(step));
  rounds_.await({stream->announced == commit_event::held ? stream : nullptr},
                sync_rounds::awaited::writes,
                [this, step = std::move(step)](bool) mutable { threads_.post(std::move(step)); });
}

void write_barrier::continue_after(const change_sets& sets, waiting_call call) {
  rounds_.await(sets, sync_rounds::awaited::writes,
                [this, call = std::move(call)](bool) { answer(call); });
}

change_sets write_barrier::with_streams(const std::shared_ptr<change_set>& log) const {
  const store_changes& changes = rounds_.changes();
  const auto& [account, name] = log->stream;
  change_sets sets = name.empty() ? changes.all_of(store_part::stream)
                                  : change_sets{changes.find(store_part::stream, account, name)};
  sets.push_back(log);
  return sets;
}

void write_barrier::replace(const waiting_call& call, change_set& set, const std::string& path,
                            const std::string& new_path) {
  const auto sync = [this, &set](const std::string& file) { rounds_.sync_file(file, set); };
  const std::string_view name = file_name_of(path);
  if (name == new_checksum_name)
    return answer(call, !prepare_description(files_, directory_of(path), sync));
  if (new_path.empty() || !files_.exists(new_path)) return answer(call);
  if (name == new_description_name) return answer(call, true);
  sync(path);
  answer(call);
}

void write_barrier::answer(const waiting_call& call, bool is_skipped) noexcept {
  (is_skipped ? skip_call : continue_call)(call.from->get(), call.id);
  --waiting_;
}

}  // namespace wirebird::agent
