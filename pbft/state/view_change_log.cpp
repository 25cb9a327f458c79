#include "pbft/state/view_change_log.hpp"

#include <algorithm>

#include "core/mutant.hpp"

namespace breakwater::pbft {

void ViewChangeLog::add_header(const SignedStatement& header) {
  Record& record = records_.try_emplace(ReplicaId(header.statement.signer.id), header, nullptr).first->second;
  if (header.statement.view > record.highest.statement.view) record.highest = header;
}

void ViewChangeLog::add(ViewChangePtr view_change) {
  add_header(view_change->header);
  const ReplicaId signer = view_change->sender();
  records_.at(signer).checked = std::move(view_change);
}

const SignedStatement* ViewChangeLog::highest_of(ReplicaId signer) const {
  const auto record = records_.find(signer);
  return record == records_.end() ? nullptr : &record->second.highest;
}

const SignedStatement* ViewChangeLog::header_for(ReplicaId signer, ViewNumber view) const {
  if (const ViewChangePtr checked = checked_for(signer, view)) return &checked->header;
  const SignedStatement* const highest = highest_of(signer);
  return highest != nullptr && highest->statement.view == view ? highest : nullptr;
}

ViewChangePtr ViewChangeLog::checked_for(ReplicaId signer, ViewNumber view) const {
  const auto record = records_.find(signer);
  const ViewChangePtr checked = record == records_.end() ? nullptr : record->second.checked;
  return checked != nullptr && checked->view() == view ? checked : nullptr;
}

std::vector<ViewChangePtr> ViewChangeLog::all_checked_for(ViewNumber view) const {
  std::vector<ViewChangePtr> all;
  for (const auto& [signer, record] : records_) {
    if (record.checked != nullptr && record.checked->view() == view) all.push_back(record.checked);
  }
  return all;
}

bool ViewChangeLog::has_left(ReplicaId signer, ViewNumber view) const {
  const SignedStatement* const highest = highest_of(signer);
  return highest != nullptr && highest->statement.view > view;
}

std::optional<ViewNumber> ViewChangeLog::view_to_join(ViewNumber current) const {
  std::vector<ViewNumber> asked;
  for (const auto& [signer, record] : records_) {
    if (record.highest.statement.view > current) asked.push_back(record.highest.statement.view);
  }
  if (asked.size() < config_.quorums.weak || mutant(Mutant::no_join)) return std::nullopt;
  std::ranges::sort(asked, std::greater{});
  return asked[config_.quorums.weak - 1];
}

}  // namespace breakwater::pbft
