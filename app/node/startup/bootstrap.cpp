#include "app/node/startup/bootstrap.hpp"

#include <fmt/format.h>

namespace breakwater {

namespace {

constexpr std::uint64_t kQuestionMs = 100;

HistoryProbe probe_of(const Bootstrap::Parts& parts) {
  const auto in_ticks = [&](std::uint64_t ms) { return parts.protocol.ticks(ms); };
  return {parts.self, parts.quorums, parts.adapter.probe_grace_ms().transform(in_ticks), in_ticks(kQuestionMs)};
}

}  // namespace

Bootstrap::Bootstrap(Parts parts, bool has_joined) : parts_(std::move(parts)), probe_(probe_of(parts_)) {
  if (has_joined) probe_.joined();
}

void Bootstrap::heard(const Message& message) {
  const std::optional<PeerReport> report = parts_.adapter.report_of(message);
  if (report) probe_.heard(*report);
}

std::expected<bool, StoreError> Bootstrap::tick() {
  if (probe_.tick()) ask();
  if (probe_.verdict() == HistoryProbe::Verdict::may_join) {
    const auto joined = is_recorded(mark_joined(parts_.store));
    if (!joined || !*joined) return joined;
    probe_.joined();
    ask();  // the others wait to hear that this replica has joined
  }
  if (probe_.verdict() != HistoryProbe::Verdict::may_begin) return false;
  return is_recorded(mark_begun(parts_.store));
}

std::expected<bool, StoreError> Bootstrap::is_recorded(std::expected<void, StoreError> done) {
  disk_full_.reset();
  if (done) return true;
  if (!done.error().no_space) return std::unexpected(std::move(done.error()));
  disk_full_ = std::move(done.error());
  return false;
}

std::optional<std::string> Bootstrap::why_refused() const {
  if (probe_.verdict() != HistoryProbe::Verdict::has_history) return std::nullopt;
  return fmt::format(
      "{} is empty but the group has history ({} of its replicas report it): a replica that lost its store must not "
      "vote again; {}",
      parts_.store.where(), probe_.peers_with_history(), parts_.lost_store_advice);
}

std::string Bootstrap::waiting_for() const {
  if (disk_full_) return "disk space: " + disk_full_->message;
  const std::size_t peers = parts_.quorums.n - 1;
  if (!probe_.has_joined()) {
    return fmt::format(
        "the other replicas to say whether the group has a history ({} of {} heard, {} of them with history)",
        probe_.peers_heard(), peers, probe_.peers_with_history());
  }
  return fmt::format("enough replicas to join the group ({} of {} others did)", probe_.peers_joined(), peers);
}

}  // namespace breakwater
