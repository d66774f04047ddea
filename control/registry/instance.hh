#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace wirebird::control {

/// Of the discovery subjects, unless the services have been given another one (NATS ADR-32).
inline constexpr std::string_view default_service_prefix = "$SRV";

/// returns: whether the text is a subject without wildcards and white space.
[[nodiscard]] bool is_service_prefix(std::string_view) noexcept;

/// Services answer this subject, and the same with `.NAME` and `.NAME.ID`.
[[nodiscard]] std::string stats_subject(std::string_view prefix);

/// returns: whether the text is 1 to 128 letters, digits, `-` and `_`, as names and ids are.
[[nodiscard]] bool is_service_word(std::string_view) noexcept;

/// One running copy of a service, by its answer to `$SRV.STATS`.
struct service_instance {
  struct endpoint {
    std::string name, subject;
    [[nodiscard]] bool operator==(const endpoint&) const = default;
  };

  std::string name{}, id{}, version{};
  std::string http{};  ///< `ADDRESS:PORT` of a plain HTTP service; else empty
  std::vector<endpoint> endpoints{};
  std::uint64_t requests = 0, errors = 0;  ///< of all endpoints, as the instance counts them
  std::uint64_t rtt_us = 0;                ///< of the answer
  /// `http` is on the loopback, and the instance has not shown that it runs on this machine.
  bool is_foreign_loopback = false;
  std::uint64_t processing_ns = 0;  ///< of all requests, as the instance measures it
  // Only a services_report has these two.
  std::string account{};        ///< empty: that of the HTTP gateway
  std::uint64_t silent_ms = 0;  ///< since its last answer; 0: it answers

  [[nodiscard]] std::uint64_t average_processing_ns() const noexcept {
    return requests == 0 ? 0 : processing_ns / requests;
  }
  /// returns: nothing for an answer that no service gives.
  [[nodiscard]] static std::optional<service_instance> parse(std::string_view answer);
  /// The subject that only this instance answers.
  [[nodiscard]] std::string own_subject(std::string_view prefix) const;
};

/// What the services process tells control for the pages.
struct services_report {
  using figures = std::map<std::string, std::uint64_t>;

  bool is_complete = false;                 ///< the catalogue has asked in the gateway's account
  std::string login_error;                  ///< why the broker has refused the login
  std::vector<service_instance> instances;  ///< by account, name and id
  figures results;                          ///< requests to the gateway; empty without a gateway
  figures cuts;                             ///< connections that the gateway has cut, by reason
  std::uint64_t connections = 0, held_bytes = 0;
  std::uint64_t omitted_answers = 0;   ///< beyond the limits of the catalogue
  std::uint64_t omitted_accounts = 0;  ///< likewise

  [[nodiscard]] std::string to_json() const;
  /// Leaves out what is malformed.
  [[nodiscard]] static services_report parse(std::string_view json);
};

}  // namespace wirebird::control
