#include "app/cli/output/log_trace.hpp"

#include <fmt/format.h>
#include "app/cli/output/trace_writer.hpp"
#include "app/events/tracer.hpp"
#include "pbft/evidence/evidence.hpp"
#include "replica/audit/history.hpp"

namespace breakwater::cli {

namespace {

class LogTracer {
 public:
  LogTracer(TraceWriter& out, ReplicaId owner)
      : out_(out),
        owner_(owner),
        tracer_(
            owner, events::Tracer::Slots::all, [this] { return ms_; },
            [this](const events::Event& event) { out_.add(event); }) {}

  void add_evidence(ByteView bytes) {
    if (const auto evidence = pbft::decode_evidence(bytes))
      evidence_.emplace(evidence->sequence(), Bytes(bytes.begin(), bytes.end()));
  }

  void emit_slot(const audit::HistorySlot& history) {
    const audit::DecidedSlot& slot = history.slot;
    if (slot.batch != nullptr) ms_ = std::max(ms_, slot.batch->time.value / 1000);
    if (chain_entry_ == nullptr) out_.note(ms_, fmt::format("the stored log of replica {}", owner_.value));
    enter(*history.period.chain_entry);
    emit_evidence(slot.sequence);
    const std::string digest = to_hex(slot.digest.view().first(6));
    for (std::size_t i = 0; slot.commits && i < slot.commits->entries.size(); ++i) {
      out_.add({"voted",
                ms_,
                slot.commits->entries[i].signer,
                {{"slot", slot.sequence.value}, {"view", slot.view.value}, {"phase", "commit"}, {"digest", digest}}});
    }
    tracer_.executed({slot.sequence, slot.view, slot.batch, false},
                     history.answers.value_or(std::vector<Application::Answer>()));
    commands_ += std::get<std::uint64_t>(events::fields_of(slot.batch).at("commands"));
    out_.add({"status",
              ms_,
              owner_,
              {{"role", "stored log"},
               {"view", slot.view.value},
               {"chosen", slot.sequence.value},
               {"executed", slot.sequence.value},
               {"commands", commands_}}});
  }

  void enter(const ChainEntry& chain_entry) {
    if (std::exchange(chain_entry_, &chain_entry) != &chain_entry) out_.add(events::group_event(chain_entry, ms_));
  }
  void emit_evidence(SequenceNumber up_to) {
    while (!evidence_.empty() && evidence_.begin()->first <= up_to)
      tracer_.convicted(evidence_.extract(evidence_.begin()).mapped());
  }
  bool has_begun() const { return chain_entry_ != nullptr; }
  void note(const std::string& text) { out_.note(ms_, text); }

 private:
  TraceWriter& out_;
  const ReplicaId owner_;
  std::uint64_t ms_ = 0, commands_ = 0;
  const ChainEntry* chain_entry_ = nullptr;
  events::Tracer tracer_;
  std::multimap<SequenceNumber, Bytes> evidence_;
};

}  // namespace

void write_log_trace(const std::filesystem::path& file, ReplicaId owner, const Store& store,
                     const audit::AuditedGroup& group, std::pair<std::uint64_t, std::uint64_t> range,
                     std::vector<std::string> damage) {
  TraceWriter out(file);
  LogTracer tracer(out, owner);
  const auto read = store.scan(Table::evidence, {}, [&](ByteView, ByteView evidence) {
    tracer.add_evidence(evidence);
    return true;
  });
  if (!read) damage.push_back(read.error().message);
  audit::Signatures signatures;
  audit::Findings findings;
  audit::walk_history(store, group, signatures, findings, [&](const audit::HistorySlot& history) {
    const std::uint64_t n = history.slot.sequence.value;
    if (history.is_superseded || n < range.first || n > range.second) return history.is_superseded || n <= range.second;
    if (history.validity == audit::SlotValidity::unproven) tracer.note(fmt::format("no quorum signed slot {}", n));
    else tracer.emit_slot(history);
    return true;
  });
  if (!tracer.has_begun()) tracer.enter(*group.latest().chain_entry);
  tracer.emit_evidence(SequenceNumber(range.second));
  std::ranges::copy(findings.lines(), std::back_inserter(damage));
  if (!damage.empty()) tracer.note("this log may be incomplete: " + damage.front());
  out.close();
  if (!damage.empty()) throw UserError(damage.front() + "; the trace may be incomplete");
}

}  // namespace breakwater::cli
