// The change feed over HTTP. A stream holds only its position, and reads the next page once its caller has the last.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "gateway/api/reads.hpp"
#include "gateway/api/request_fields.hpp"
#include "gateway/feed/state_snapshot.hpp"

namespace breakwater::gateway {

namespace {

constexpr std::size_t kFeedPageBytes = std::size_t{16} * 1024;

using Standing = feed::Journal::Standing;

// Changes whenever the learner starts afresh. What it has then may be another history.
struct CopyVersion {
  explicit CopyVersion(const feed::LearnerProgress& progress) : ids(progress.ids), resets(progress.resets) {}
  bool operator==(const CopyVersion&) const = default;

  feed::EventIds ids;
  std::uint64_t resets;
};

struct Feed {
  ReadReplica& read_replica;
  feed::Journal journal{read_replica.learner().journal_file()};
  std::optional<feed::SnapshotCache> snapshots = {};
  CopyVersion snapshot_version{read_replica.progress()};
  std::string last_error = {};  // the last one logged
};

// Aborts a stream if the learner has started afresh: the next events might not fit those sent.
void expect_version(const Feed& feed, const CopyVersion& version) {
  if (CopyVersion(feed.read_replica.learner().progress()) != version) throw StreamAborted();
}

// Reads the events after `position`, or only judges it if no later slot has an event. Returns nothing if the journal
// fails. The learner then mends it.
std::optional<feed::Journal::Page> page_after(Feed& feed, const feed::Position& position) {
  try {
    if (position.id >= feed::EventId{feed.read_replica.progress().last_event_slot})
      return feed::Journal::Page{feed.journal.standing_of(position), {}, position};
    if (auto page = feed.journal.read(position, kFeedPageBytes)) return page;
  } catch (const UserError& error) {
    if (std::exchange(feed.last_error, error.what()) != error.what()) log_to_stderr(error.what());
    if (error.is_transient) return std::nullopt;
  }
  if (feed.read_replica.learner().progress().has_caught_up) feed.read_replica.learner().report_damage();
  return std::nullopt;
}

class EventStream {
 public:
  EventStream(std::shared_ptr<Feed> feed, const feed::Position& after, bool is_sse, bool follows)
      : feed_(std::move(feed)),
        at_(after),
        is_sse_(is_sse),
        follows_(follows),
        end_(follows ? UINT64_MAX : progress().span.last) {}

  // Returns the stream's next text. If the stream is cut off, the caller asks again with its last id, and learns why.
  std::optional<std::string> operator()() {
    if (is_over_) return std::nullopt;
    std::string text = has_sent_all() ? heartbeat() : next_page();
    expect_version(*feed_, version_);
    return text;
  }

 private:
  const feed::EmbeddedLearner::Progress& progress() const { return feed_->read_replica.progress(); }
  bool has_sent_all() const { return at_.id >= feed::EventId{std::min(end_, progress().last_event_slot)}; }
  void add_framed(std::string& text, const std::string& json) const {
    text.append(is_sse_ ? "data: " : "").append(json).append(is_sse_ ? "\n\n" : "\n");
  }

  std::string next_page() {
    const std::optional<feed::Journal::Page> page = page_after(*feed_, at_);
    if (!page || page->standing != Standing::known) throw StreamAborted();
    at_ = page->end;
    std::string text;
    for (const feed::Journal::Line& line : page->lines) {
      if (line.id.slot > end_) break;
      if (is_sse_) text += "id: " + line.id.text() + "\n";
      add_framed(text, line.json);
    }
    return text.empty() && has_sent_all() ? heartbeat() : text;
  }

  std::string heartbeat() {
    if (progress().span.has_lost(at_.id) || (!follows_ && progress().span.last < end_)) throw StreamAborted();
    const std::uint64_t slot = std::min(end_, progress().span.last);
    const feed::Mark mark = follows_ ? progress().last_mark : end_mark_;
    if (at_.id < feed::EventId{slot}) at_ = {{slot}, mark};
    const auto now = std::chrono::steady_clock::now();
    if (now < next_heartbeat_) return "";
    next_heartbeat_ = now + feed::kHeartbeatInterval;
    is_over_ = !follows_;
    std::string text;
    add_framed(text, feed::heartbeat_json(version_.ids.end_of(slot, mark), progress().is_connected));
    return text;
  }

  std::shared_ptr<Feed> feed_;
  CopyVersion version_{progress()};
  feed::Position at_;
  bool is_sse_, follows_, is_over_ = false;
  std::uint64_t end_;  // the last slot to send
  feed::Mark end_mark_ = progress().last_mark;
  std::chrono::steady_clock::time_point next_heartbeat_;
};

std::shared_ptr<const feed::SnapshotCache::Entry> recent_snapshot(Feed& feed) {
  const CopyVersion version(feed.read_replica.progress());
  if (std::exchange(feed.snapshot_version, version) != version || !feed.snapshots)
    feed.snapshots.emplace([&learner = feed.read_replica.learner()] { return learner.snapshot(); });
  return feed.snapshots->get(feed.read_replica.progress().span, std::chrono::steady_clock::now());
}

HttpResponse gone(Feed& feed, const std::string& reason, const std::string& why) {
  const std::uint64_t slot = recent_snapshot(feed)->snapshot->end.slot;
  return feed.read_replica.with_age(
      problem(410, reason, why + "; read /v1/checkpoint, and go on from its last line",
              Json::object({{"checkpoint", {{"url", "/v1/checkpoint"}, {"slot", slot}}}})));
}

struct ChangesQuery {
  feed::EventId after;
  bool is_sse, follows;
};

// The refusal for an id that shows by itself that this gateway's log does not have it.
std::optional<HttpResponse> refusal_of(Feed& feed, feed::EventId after) {
  const feed::LearnerProgress& progress = feed.read_replica.progress();
  if (progress.ids.position_of(after) && !feed::is_of_later_restore(after, progress.group_slot)) return std::nullopt;
  return progress.ids.was_discarded(after.slot) ? gone(feed, "diverged", feed::kOfOtherHistory)
                                                : gone(feed, "restored", feed::kOfOtherGroup);
}

// The caller guarantees that the journal has reached the query's slot.
HttpResponse changes_after(const std::shared_ptr<Feed>& feed, const ChangesQuery& query) {
  if (auto refusal = refusal_of(*feed, query.after)) return *refusal;
  const feed::Position position = *feed->read_replica.progress().ids.position_of(query.after);
  const std::optional<feed::Journal::Page> first = page_after(*feed, position);
  if (!first) return unavailable("journal", "this gateway cannot read its events; its log says why");
  if (first->standing == Standing::other_history) return gone(*feed, "diverged", feed::kOfOtherHistory);
  if (first->standing == Standing::gone) {
    return gone(
        *feed, "history_gone",
        fmt::format("the events up to slot {} are no longer kept", feed->read_replica.progress().span.pruned_to));
  }
  return feed->read_replica.with_age({200,
                                      query.is_sse ? "text/event-stream" : "application/jsonl",
                                      "",
                                      {{"X-Accel-Buffering", "no"}},
                                      {},
                                      EventStream(feed, position, query.is_sse, query.follows),
                                      "",
                                      query.follows});
}

// The caller may have its position from a gateway that is ahead. But if a quorum still lacks that slot seconds later,
// it is of a longer log that the group has lost.
void await_position(const std::shared_ptr<Feed>& feed, const ChangesQuery& query, const HttpServer::Respond& respond) {
  static constexpr std::chrono::seconds kPatience{3};
  const auto asked_at = std::chrono::steady_clock::now();
  feed->read_replica.await(query.after.slot, kPatience, [=](bool has_slot) {
    if (has_slot) return respond(changes_after(feed, query));
    const bool is_end_known = feed->read_replica.has(0) && feed->read_replica.learner().state_age() <
                                                               (std::chrono::steady_clock::now() - asked_at) / 2;
    respond(is_end_known ? gone(*feed, "diverged", feed::kOfOtherHistory) : feed->read_replica.stale_response());
  });
}

// Last-Event-ID overrides `after`, because a browser that reconnects sends that header with the original URL.
void get_changes(const std::shared_ptr<Feed>& feed, const RouteCall& call) {
  const std::string resumed = call.request.header("last-event-id").value_or("");
  const auto after = feed::EventId::parse(resumed.empty() ? call.parameter("after").value_or("0") : resumed);
  const std::string follow = call.parameter("follow").value_or("true");
  if (!after || (follow != "true" && follow != "false"))
    return call.respond(
        problem(400, "malformed", "ask with ?after=SLOT or ?after=SLOT/INDEX, and perhaps &follow=false"));
  const ChangesQuery query{*after, accepts(call.request, "text/event-stream"), follow == "true"};
  // The journal trails the bookings, and the caller may have seen their slot in an answer or in a checkpoint.
  const std::uint64_t executed = feed->read_replica.learner().booking_state().slot();
  feed->read_replica.await(executed, [=, respond = call.respond](bool is_ready) {
    if (!is_ready) return respond(feed->read_replica.stale_response());
    if (const auto refusal = refusal_of(*feed, query.after)) return respond(*refusal);
    await_position(feed, query, respond);
  });
}

// Streams the whole state as events. The last line is a heartbeat, from which the caller can follow the feed.
HttpResponse checkpoint_of(const std::shared_ptr<Feed>& feed) {
  const auto entry = recent_snapshot(*feed);
  const auto more = [feed, entry, version = feed->snapshot_version,
                     events = booking::StateEvents(entry->snapshot->machine),
                     is_over = false]() mutable -> std::optional<std::string> {
    if (is_over) return std::nullopt;
    const feed::StateSnapshot* const snapshot = entry->snapshot.get();
    if (snapshot == nullptr) throw StreamAborted();
    std::string text;
    while (!is_over && text.size() < kFeedPageBytes) {
      const std::optional<booking::Event> event = events.next();
      is_over = !event;
      text += event ? snapshot->line_of(*event)
                    : feed::heartbeat_json(snapshot->end, feed->read_replica.progress().is_connected);
      text += '\n';
    }
    expect_version(*feed, version);
    return text;
  };
  return {200, "application/jsonl", "", {}, entry->snapshot->end.slot, more};
}

}  // namespace

std::vector<Route> feed_routes(ReadReplica& read_replica) {
  const auto feed = std::make_shared<Feed>(Feed{read_replica});
  const auto get_checkpoint = [feed](const RouteCall& call) {
    feed->read_replica.await(0, [feed, respond = call.respond](bool is_ready) {
      respond(is_ready ? feed->read_replica.with_age(checkpoint_of(feed)) : feed->read_replica.stale_response());
    });
  };
  return {read_route("/v1/changes", {"after", "follow"}, [feed](const RouteCall& call) { get_changes(feed, call); }),
          read_route("/v1/checkpoint", {}, get_checkpoint)};
}

}  // namespace breakwater::gateway
