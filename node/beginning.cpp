#include "node/beginning.hpp"

namespace breakwater {

namespace {

constexpr std::uint64_t kQuestionMs = 100;

HistoryProbe probe_of(const Beginning::Parts& parts) {
  const auto in_ticks = [&](std::uint64_t ms) { return parts.protocol.ticks(ms); };
  return {parts.self, parts.quorums, parts.kit.probe_grace_ms().transform(in_ticks), in_ticks(kQuestionMs)};
}

}  // namespace

Beginning::Beginning(Parts parts, const NotBegun& mark)
    : parts_(std::move(parts)), mark_(mark), probe_(probe_of(parts_)) {
  if (mark.has_joined) probe_.joined();
}

void Beginning::heard(const Message& message) {
  const std::optional<PeerReport> report = parts_.kit.report_of(message, mark_.given);
  if (report) probe_.heard(*report);
}

std::expected<bool, StoreError> Beginning::tick() {
  if (probe_.tick()) ask();
  if (probe_.verdict() == HistoryProbe::Verdict::may_join) {
    const auto joined = is_noted(note_joined(parts_.store));
    if (!joined || !*joined) return joined;
    mark_.has_joined = true;
    probe_.joined();
    ask();  // the others wait to hear that this replica has joined
  }
  if (probe_.verdict() != HistoryProbe::Verdict::may_begin) return false;
  return is_noted(note_begun(parts_.store));
}

std::expected<bool, StoreError> Beginning::is_noted(std::expected<void, StoreError> done) {
  shortage_.reset();
  if (done) return true;
  if (!done.error().no_room) return std::unexpected(std::move(done.error()));
  shortage_ = std::move(done.error());
  return false;
}

std::optional<std::string> Beginning::why_refused() const {
  const HistoryProbe::Verdict verdict = probe_.verdict();
  if (verdict != HistoryProbe::Verdict::begins_later && verdict != HistoryProbe::Verdict::has_history)
    return std::nullopt;
  const std::uint64_t slot = mark_.given.sequence.value;
  const std::string store =
      parts_.store.where() + (slot == 0 ? " is empty but " : " was imported at slot " + std::to_string(slot) + " but ");
  // We cannot know which history the operator wants, so the line says what each choice loses.
  if (probe_.peers_that_begin_earlier() >= parts_.quorums.weak) {
    const bool may_have_served =
        verdict == HistoryProbe::Verdict::has_history || probe_.peers_joined() >= parts_.quorums.quorum;
    return store + std::to_string(probe_.peers_that_begin_earlier()) +
           " other replicas begin from an earlier checkpoint: either they missed the restore, or this is the wrong "
           "file. " +
           "All must import the same file, but an import there discards all that they have booked" +
           (may_have_served ? ". To keep that, give up the later slots of this file: " + parts_.mend_of_a_lost_store
                            : "");
  }
  return store + (slot == 0 ? "the group has history (" : "the group has more history (") +
         std::to_string(probe_.peers_with_history()) +
         " of its replicas report it): a replica that lost its store must not vote again; " +
         parts_.mend_of_a_lost_store;
}

std::string Beginning::waiting_for() const {
  if (shortage_) return "room on the disk: " + shortage_->message;
  const std::string peers = std::to_string(parts_.quorums.n - 1);
  if (!probe_.has_joined()) {
    return "the other replicas to say whether the group has a history (" + std::to_string(probe_.peers_heard()) +
           " of " + peers + " heard, " + std::to_string(probe_.peers_with_history()) + " of them with history)";
  }
  return "enough replicas to join the group (" + std::to_string(probe_.peers_joined()) + " of " + peers +
         " others did)";
}

}  // namespace breakwater
