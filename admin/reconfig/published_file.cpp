#include "admin/reconfig/published_file.hpp"

#include <fmt/format.h>

#include <iostream>
#include <thread>

#include "core/text/printable.hpp"

namespace breakwater {

namespace {

// Returns the warning that --cluster-file belongs to another group. `how` says how to switch to that group.
std::string other_group_advice(const std::filesystem::path& own, const std::filesystem::path& published,
                               std::string_view how) {
  return fmt::format(
      "--cluster-file {} is of another group than {}, and is not used; correct it, or to use that group, {}",
      published.string(), own.string(), how);
}
constexpr std::string_view kHowForGateway = "copy the first file over the second, and start again";

// Compares those settings of cluster.toml that no reconfiguration changes.
bool has_same_host_settings(const ClusterConfig& own, const ClusterConfig& published) {
  ClusterConfig mixed = own;
  mixed.fault_injection = published.fault_injection;
  mixed.log = published.log;
  mixed.limits = published.limits;
  return to_toml(mixed) == to_toml(own);
}

}  // namespace

bool is_of_other_group(const std::filesystem::path& own, const std::filesystem::path& published) {
  if (std::error_code unreadable; !is_regular_file(published, unreadable)) return false;
  const auto given = load_cluster_config(published), stored = load_cluster_config(own);
  return given && stored && given->cluster != stored->cluster;
}

std::optional<std::string> take_published_file(const std::filesystem::path& own, const std::filesystem::path& published,
                                               TakenFromFile taken) {
  const auto unused = [](const std::string& why) { return "--cluster-file is not used: " + why; };
  if (std::error_code unreadable; !is_regular_file(published, unreadable))  // reading a pipe could block for ever
    return unused(published.string() + " is missing, or is not a file");
  const auto given = load_cluster_config(published), stored = load_cluster_config(own);
  if (!given) return unused(given.error().message);
  if (!stored) return unused(stored.error().message);
  if (given->cluster != stored->cluster)
    return other_group_advice(own, published,
                              taken == TakenFromFile::configurations ? "start in an empty --dir" : kHowForGateway);

  Chain longest = stored->chain();
  if (const auto followed = longest.follow(given->chain().reconfigurations()); !followed)
    return unused(followed.error());
  const auto updated =
      update_cluster_config(own, longest, taken == TakenFromFile::configurations ? Clients() : given->clients);
  if (!updated) return unused(updated.error().message);

  // A first configuration has no signatures, so somebody may have edited it.
  const bool is_edited = given->chain().entries().front().configuration != longest.entries().front().configuration;
  if (!is_edited && has_same_host_settings(*stored, *given)) return std::nullopt;
  return fmt::format(
      "--cluster-file {} has other settings than {}, and those are not used; to use them, copy the file there, and "
      "start again",
      published.string(), own.string());
}

void prepare_from_published_file(const std::filesystem::path& own, const std::filesystem::path& published,
                                 const std::vector<std::string>& clients) {
  const bool has_own = exists(own);
  if (!has_own && !exists(published)) throw UserError(published.string() + " is missing").passing_if(true);

  // Ignore errors here: follow_published_file() reports them.
  if (has_own) take_published_file(own, published, TakenFromFile::configurations_and_clients);
  const ClusterConfig config = or_throw(load_cluster_config(has_own ? own : published));
  if (is_of_other_group(own, published)) throw UserError(other_group_advice(own, published, kHowForGateway));

  for (const std::string& name : clients) {
    if (!name.empty() && config.client_named(name) == nullptr)
      throw UserError(fmt::format("{} has no client '{}' yet", published.string(), name)).passing_if(true);
  }
  if (!exists(own)) or_throw(save_cluster_config(own, config));  // both may be one file
}

void follow_published_file(const std::stop_token& stop, const std::filesystem::path& own,
                           const std::filesystem::path& published) {
  using Clock = std::chrono::steady_clock;
  constexpr std::chrono::milliseconds kPollInterval{200}, kRetryInterval{10'000};
  std::optional<FileStamp> seen;
  std::optional<std::string> logged;
  for (Clock::time_point retry_at; !stop.stop_requested(); std::this_thread::sleep_for(kPollInterval)) {
    const FileStamp stamp = stamp_of(published);
    const bool retries = logged && Clock::now() >= retry_at;  // the disk may have been full
    if (std::exchange(seen, stamp) == stamp && !retries) continue;

    retry_at = Clock::now() + kRetryInterval;
    const auto line = take_published_file(own, published, TakenFromFile::configurations_and_clients);
    if (std::exchange(logged, line) != line && line) std::cerr << fmt::format("breakwater: {}\n", printable(*line));
  }
}

}  // namespace breakwater
