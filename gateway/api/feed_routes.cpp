// The change feed over HTTP. A stream holds only its position, and reads the next page once its caller has the last.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "gateway/api/reads.hpp"
#include "gateway/api/request_fields.hpp"
#include "gateway/feed/state_snapshot.hpp"

namespace breakwater::gateway {

namespace {

constexpr std::size_t kFeedPageBytes = std::size_t{16} * 1024;

struct Feed {
  ReadReplica& read_replica;
  feed::Journal journal{read_replica.learner().journal_file()};
  std::optional<feed::SnapshotCache> snapshots = {};
  feed::EventIds snapshot_ids = {};
  std::string last_error = {};  // the last one logged
};

// Aborts a stream if the learner has discarded its log and started afresh: the next events would not fit those sent.
void expect_history(const Feed& feed, const feed::EventIds& ids) {
  if (feed.read_replica.learner().progress().ids != ids) throw StreamAborted();
}

// Reads the events after `position`. The learner must have reported later ones. Returns nothing if the journal fails.
std::optional<feed::Journal::Page> page_after(Feed& feed, feed::EventId position) {
  try {
    return feed.journal.read(position, kFeedPageBytes);
  } catch (const std::runtime_error& error) {
    if (std::exchange(feed.last_error, error.what()) != error.what()) log_to_stderr(error.what());
    return std::nullopt;
  }
}

class EventStream {
 public:
  EventStream(std::shared_ptr<Feed> feed, feed::EventId after, bool is_sse, bool follows)
      : feed_(std::move(feed)),
        at_(after),
        is_sse_(is_sse),
        follows_(follows),
        end_(follows ? UINT64_MAX : progress().span.last) {}

  // Returns the stream's next text. If the stream is cut off, the caller asks again with its last id, and learns why.
  std::optional<std::string> operator()() {
    if (is_over_) return std::nullopt;
    std::string text = has_sent_all() ? heartbeat() : next_page();
    expect_history(*feed_, ids_);
    return text;
  }

 private:
  const feed::EmbeddedLearner::Progress& progress() const { return feed_->read_replica.progress(); }
  bool has_sent_all() const { return at_ >= feed::EventId{std::min(end_, progress().last_event_slot)}; }
  void add_framed(std::string& text, const std::string& json) const {
    text.append(is_sse_ ? "data: " : "").append(json).append(is_sse_ ? "\n\n" : "\n");
  }

  std::string next_page() {
    const std::optional<feed::Journal::Page> page = page_after(*feed_, at_);
    if (!page || page->is_gone) throw StreamAborted();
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
    if (progress().span.has_lost(at_) || (!follows_ && progress().span.last < end_)) throw StreamAborted();
    const std::uint64_t slot = std::min(end_, progress().span.last);
    at_ = std::max(at_, feed::EventId{slot});
    const auto now = std::chrono::steady_clock::now();
    if (now < next_heartbeat_) return "";
    next_heartbeat_ = now + feed::kHeartbeatInterval;
    is_over_ = !follows_;
    std::string text;
    add_framed(text, feed::heartbeat_json(ids_.end_of(slot), progress().is_connected));
    return text;
  }

  std::shared_ptr<Feed> feed_;
  feed::EventIds ids_ = progress().ids;
  feed::EventId at_;
  bool is_sse_, follows_, is_over_ = false;
  std::uint64_t end_;  // the last slot to send
  std::chrono::steady_clock::time_point next_heartbeat_;
};

std::shared_ptr<const feed::SnapshotCache::Entry> recent_snapshot(Feed& feed) {
  const feed::EventIds& ids = feed.read_replica.progress().ids;
  if (std::exchange(feed.snapshot_ids, ids) != ids || !feed.snapshots)
    feed.snapshots.emplace([&learner = feed.read_replica.learner()] { return learner.snapshot(); });
  return feed.snapshots->get(feed.read_replica.progress().span, std::chrono::steady_clock::now());
}

HttpResponse gone(Feed& feed, const std::string& reason, const std::string& why) {
  const std::uint64_t slot = recent_snapshot(feed)->snapshot->end.slot;
  return feed.read_replica.with_age(
      problem(410, reason, why + "; read /v1/checkpoint, and go on from its last line",
              Json::object({{"checkpoint", {{"url", "/v1/checkpoint"}, {"slot", slot}}}})));
}

// Last-Event-ID overrides `after`, because a browser that reconnects sends that header with the original URL.
void get_changes(const std::shared_ptr<Feed>& feed, const RouteCall& call) {
  const std::string resumed = call.request.header("last-event-id").value_or("");
  const auto after = feed::EventId::parse(resumed.empty() ? call.parameter("after").value_or("0") : resumed);
  const std::string follow = call.parameter("follow").value_or("true");
  if (!after || (follow != "true" && follow != "false"))
    return call.respond(
        problem(400, "malformed", "ask with ?after=SLOT or ?after=SLOT/INDEX, and perhaps &follow=false"));
  const bool is_sse = accepts(call.request, "text/event-stream");
  // The journal trails the bookings, and the caller may have seen their slot in an answer or in a checkpoint.
  const std::uint64_t executed = feed->read_replica.learner().booking_state().slot();
  feed->read_replica.await(executed, [=, respond = call.respond](bool is_ready) {
    if (!is_ready) return respond(feed->read_replica.stale_response());
    const feed::Journal::Span& span = feed->read_replica.progress().span;
    const feed::EventIds& ids = feed->read_replica.progress().ids;
    const std::optional<feed::EventId> position = ids.position_of(*after);
    if (!position || feed::is_of_later_restore(*after, feed->read_replica.progress().group_slot))
      return respond(gone(*feed, ids.is_rebuilt(after->slot) ? "diverged" : "restored", ids.why_refused(*after)));
    if (span.has_lost(*position))
      return respond(
          gone(*feed, "history_gone", fmt::format("the events up to slot {} are no longer kept", span.pruned_to)));
    if (*position < feed::EventId{feed->read_replica.progress().last_event_slot} && !page_after(*feed, *position))
      return respond(unavailable("journal", "this gateway cannot read its events; its log says why"));
    respond(feed->read_replica.with_age({200,
                                         is_sse ? "text/event-stream" : "application/jsonl",
                                         "",
                                         {{"X-Accel-Buffering", "no"}},
                                         {},
                                         EventStream(feed, *position, is_sse, follow == "true"),
                                         "",
                                         follow == "true"}));
  });
}

// Streams the whole state as events. The last line is a heartbeat, from which the caller can follow the feed.
HttpResponse checkpoint_of(const std::shared_ptr<Feed>& feed) {
  const auto entry = recent_snapshot(*feed);
  const auto more = [feed, entry, ids = feed->snapshot_ids, events = booking::StateEvents(entry->snapshot->machine),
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
    expect_history(*feed, ids);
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
