#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <sys/types.h>

namespace wirebird::agent {

/// Reduces the user and the capabilities of this process (capabilities(7)) from root to what a
/// running server needs. If another user has started the process, it only drops the capabilities
/// that a server does not need. Main thread; threads started later inherit the result.
class privileges {
 public:
  /// Looks up `user`, a name or a number; empty: no change of user. Drops the capabilities that are
  /// not needed to open the port of `nic`, so that no thread of a driver has them. returns: one
  /// sentence on why the process cannot become that user, or an empty text.
  [[nodiscard]] std::string prepare(const std::string& user, std::string_view nic);
  /// A warning for the operator although the server starts; or an empty text.
  [[nodiscard]] const std::string& notice() const noexcept { return notice_; }
  /// The ids that become_user() will set; -1 if the user does not change. requires: prepare().
  [[nodiscard]] uid_t next_uid() const noexcept { return changes_user_ ? uid_ : ~uid_t{0}; }
  [[nodiscard]] gid_t next_gid() const noexcept { return changes_user_ ? gid_ : ~gid_t{0}; }
  /// During its lifetime, files are opened and created as that user: a path that works at the start
  /// also works later. requires: prepare().
  class as_user {
   public:
    explicit as_user(const privileges&) noexcept;
    ~as_user();
    as_user(const as_user&) = delete;
    as_user& operator=(const as_user&) = delete;

   private:
    bool changed_;
  };
  /// Becomes that user for good. Call it once the port of `nic` is open; the process may still
  /// listen on any port. `configuration`: a file that the user should be able to read; see
  /// notice(). returns: one sentence on why it failed, or an empty text.
  [[nodiscard]] std::string become_user(std::string_view nic, const std::string& configuration);
  /// Drops all capabilities that a running server does not need. returns: likewise.
  [[nodiscard]] std::string drop(std::string_view nic);

 private:
  [[nodiscard]] std::string find(const std::string& user);

  std::string notice_;
  bool changes_user_ = false;
  uid_t uid_ = 0;
  gid_t gid_ = 0;
};

/// The capabilities that a running server needs, by number. `nic`: as configured; empty: no port.
[[nodiscard]] std::vector<unsigned> capabilities_needed(std::string_view nic, bool is_root);

}  // namespace wirebird::agent
