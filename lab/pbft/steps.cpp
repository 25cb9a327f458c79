// Turns PBFT's records and messages into the steps that are checked against docs/design/spec/pbft.py.
#include <fmt/ranges.h>

#include "pbft/journal_records.hpp"
#include "replica/tracing.hpp"

namespace breakwater::pbft {

namespace {

// The functions below return JSON: the fields of an object, or a whole value.

std::string slot_fields(const Statement& s) {
  return fmt::format(R"("view":{},"slot":{},"digest":"{}")", s.view.value, s.sequence.value, short_hex(s.digest));
}

std::string certificate_fields(const Certificate& votes, std::vector<std::uint32_t> signers = {}) {
  for (const Certificate::Entry& entry : votes.entries) signers.push_back(entry.signer.value);
  return fmt::format(R"({},"signers":[{}])", slot_fields(votes.statement), fmt::join(signers, ","));
}

std::string certificate_fields(const PreparedCertificate& prepared) {
  return certificate_fields(prepared.prepares, {prepared.pre_prepare.statement.signer.id});
}

std::string json_list(const auto& items, const auto& json_of) {
  std::vector<std::string> texts;
  std::ranges::transform(items, std::back_inserter(texts), json_of);
  return fmt::format("[{}]", fmt::join(texts, ","));
}

std::string view_change_json(const ViewChangePtr& m) {
  if (m == nullptr) return "null";
  const std::optional<Certificate>& stable = m->body.stable_checkpoint;
  return fmt::format(R"({{"sender":{},{},"stable":{},"prepared":{}}})", m->sender().value,
                     slot_fields(m->header.statement), stable ? '{' + certificate_fields(*stable) + '}' : "null",
                     json_list(m->body.prepared, [](const auto& c) { return '{' + certificate_fields(c) + '}'; }));
}

std::string new_view_json(const std::shared_ptr<const NewView>& m) {
  if (m == nullptr) return "null";
  return fmt::format(
      R"({{"sender":{},{},"view_changes":{},"pre_prepares":{}}})", m->sender().value, slot_fields(m->header.statement),
      json_list(m->body.view_changes, view_change_json),
      json_list(m->body.pre_prepares, [](const auto& s) { return '{' + slot_fields(s.statement) + '}'; }));
}

}  // namespace

std::string write_step(const Record& record) {
  if (record.table == Table::archive && record.value) {
    const std::optional<Decision> slot = decode_archived(*record.value);
    return slot ? R"("record":"decided",)" + certificate_fields(slot->commits) : "";
  }
  if (record.table != Table::journal || !record.value) return "";
  const std::optional<journal::Entry> entry = journal::read(record.key, *record.value);
  if (!entry) return "";
  if (const auto* e = std::get_if<journal::View>(&*entry)) {
    return fmt::format(R"("record":"view","view":{},"is_changing":{},"view_change":{},"new_view":{})", e->view.value,
                       e->is_changing, view_change_json(e->own_view_change), new_view_json(e->new_view));
  }
  if (const auto* e = std::get_if<journal::Accepted>(&*entry))
    return R"("record":"accepted",)" + slot_fields(e->pre_prepare.statement);
  if (const auto* e = std::get_if<journal::Prepared>(&*entry))
    return R"("record":"prepared",)" + certificate_fields(e->certificate);
  if (const auto* e = std::get_if<journal::OwnCheckpoint>(&*entry); e != nullptr && !e->vote.signature.is_zero())
    return R"("record":"checkpoint",)" + slot_fields(e->vote.statement);
  if (const auto* e = std::get_if<journal::Stable>(&*entry))
    return R"("record":"stable",)" + certificate_fields(e->votes);
  return "";
}

std::string send_step(const Message& message) {
  const auto* const m = dynamic_cast<const StatementMessage*>(&message);
  if (m == nullptr) return "";
  return fmt::format(R"("kind":"{}",{})", name_of(m->header.statement.kind), slot_fields(m->header.statement));
}

}  // namespace breakwater::pbft
