// Encodes and decodes a StatusReport. Layout: the fields in the order of fields(), then the events as a text. Numbers
// and codes are varints. A set, a map or an optional is a varint count and its items.
#include "net/codec/status.hpp"

#include <limits>
#include <ranges>

#include "crypto/certificate.hpp"

namespace breakwater {

namespace {

constexpr std::size_t kMaxTextBytes = 4096, kMaxEntries = 256;

void fields(auto& r, auto& codec) {
  codec.all(r.replica, r.role, r.cause, r.suspects, r.engine, r.version, r.configuration, r.view, r.chosen, r.executed,
            r.stable_checkpoint, r.settled, r.open, r.waiting_for, r.stalled_ms, r.has_slow_disk, r.clock_ms,
            r.agreed_time_ahead_ms, r.uptime_s, r.rss_bytes, r.capacity_used_percent, r.call_table_used_percent,
            r.state_digest, r.settings, r.with_other_settings, r.silent_peers, r.round_trips_us, r.quorum_round_trip_us,
            r.mismatches, r.byzantine, r.mutant, r.is_marked_as_byzantine, r.cut_off, r.slowed, r.slots, r.requests,
            r.commands, r.transactions, r.signatures_made, r.verifications_done, r.bytes_in, r.bytes_out,
            r.dropped_sends, r.refused_handshakes, r.missed_votes, r.view_changes, r.rejected, r.debug_counters,
            r.last_request, r.first_event, r.process, r.twinned, r.lies, r.processor_us);
  for (auto* durations : {&r.commits, &r.syncs}) codec.all(durations->counts, durations->sum_us, durations->recent_us);
}

template <std::integral T>
std::uint64_t highest(T) {
  return std::numeric_limits<T>::max();
}
std::uint64_t highest(ReplicaRole) { return kReplicaRoleNames.size() - 1; }
std::uint64_t highest(WaitCause) { return kWaitCauseNames.size() - 1; }
std::uint64_t highest(RejectReason) { return kRejectReasonCount - 1; }
std::uint64_t highest(ViewChangeReason) { return static_cast<std::uint64_t>(kLastViewChangeReason); }

struct Encoder {
  void all(const auto&... values) { (put(values), ...); }
  void put(auto number) { out.varint(static_cast<std::uint64_t>(number)); }
  template <class Tag, class Rep>
  void put(StrongId<Tag, Rep> id) {
    put(id.value);
  }
  void put(const Digest& digest) { out.fixed(digest); }
  void put(const std::string& text) { out.text(text.substr(0, kMaxTextBytes)); }
  void put(const std::optional<OpenSlot>& open) {
    put(open.has_value());
    if (open) all(open->slot, open->phase, open->missing);
  }
  void put(const std::set<ReplicaId>& ids) {
    put(std::min(ids.size(), kMaxSigners));
    for (const ReplicaId id : std::views::take(ids, kMaxSigners)) put(id);
  }
  template <class Key, class Value>
  void put(const std::map<Key, Value>& map) {
    put(std::min(map.size(), kMaxEntries));
    for (const auto& [key, value] : std::views::take(map, kMaxEntries)) all(key, value);
  }
  Writer out;
};

struct Decoder {
  void all(auto&... values) { (get(values), ...); }
  template <class T>
  void get(T& number) {
    number = static_cast<T>(in.varint(highest(number)));
  }
  template <class Tag, class Rep>
  void get(StrongId<Tag, Rep>& id) {
    get(id.value);
  }
  void get(Digest& digest) { digest = in.fixed<Digest>(); }
  void get(std::string& text) { text = in.text(kMaxTextBytes); }
  void get(std::optional<OpenSlot>& open) {
    if (in.flag()) open.emplace();
    if (open) all(open->slot, open->phase, open->missing);
  }
  void get(std::set<ReplicaId>& ids) {
    for (auto left = in.varint(kMaxSigners); left > 0; --left)
      ids.emplace(static_cast<std::uint32_t>(in.varint(UINT32_MAX)));
  }
  template <class Key, class Value>
  void get(std::map<Key, Value>& map) {
    for (auto left = in.varint(kMaxEntries); left > 0; --left) {
      Key key{};
      get(key);
      get(map[key]);
    }
  }
  Reader in;
};

}  // namespace

Bytes encode_status(const StatusReport& report) {
  Encoder encoder;
  fields(report, encoder);
  return encoder.out.text(std::string_view(report.events).substr(0, kMaxEventBytes)).take();
}

std::optional<StatusReport> decode_status(ByteView bytes) {
  Decoder decoder{Reader(bytes)};
  StatusReport report;
  fields(report, decoder);
  report.events = decoder.in.text(kMaxEventBytes);
  return decoder.in.finished() ? std::optional(std::move(report)) : std::nullopt;
}

}  // namespace breakwater
