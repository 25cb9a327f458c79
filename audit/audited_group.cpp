#include "audit/audited_group.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <deque>

#include "booking/booking_machine.hpp"
#include "crypto/keys.hpp"
#include "replica/reconfig/membership/membership_record.hpp"

namespace breakwater::audit {

struct AuditedGroup::Owned {
  explicit Owned(Chain known) : chain(std::move(known)) {}
  Chain chain;
  std::deque<Roster> rosters;
  std::deque<Ed25519Checker> checkers;
};

bool Period::is_unproven_for(ReplicaId id) const {
  if (signatures || chain_entry == nullptr) return false;
  const Member* const member = chain_entry->configuration.member(id);
  return member == nullptr || member->is_vacant();
}

AuditedGroup::AuditedGroup(Chain chain, const Clients& clients, const SignatureChecker* fake_checker) {
  const auto owned = std::make_shared<Owned>(std::move(chain));
  Roster of_clients(owned->chain.group());
  for (const auto& [id, client] : clients) of_clients.add_client(id, client);
  for (const ChainEntry& chain_entry : owned->chain.entries()) {
    const ProofFormat& format = chain_entry.configuration.descriptor().proofs;
    const Roster& roster = owned->rosters.emplace_back(chain_entry.roster(of_clients));
    const ReplaySettings replay{roster, format, chain_entry.configuration.execution_settings()};
    periods_.push_back({replay, nullptr, &chain_entry, owned->chain.end_of(chain_entry)});
    if (std::ranges::count(formats_, &format) == 0) formats_.push_back(&format);
    if (!chain_entry.configuration.descriptor().signs) continue;
    const SignatureChecker& checker = fake_checker != nullptr ? *fake_checker : owned->checkers.emplace_back(roster);
    periods_.back().signatures = format.make_checker(checker, of_clients.group(), chain_entry);
  }
  owned_ = owned;
}

const Period& AuditedGroup::of_slot(SequenceNumber n) const {
  return *std::ranges::partition_point(periods_, [&](const Period& period) { return period.ends_before(n); });
}

const Period* AuditedGroup::named(const Digest& name) const {
  const auto found = std::ranges::find(periods_, name, &Period::name);
  return found == periods_.end() ? nullptr : &*found;
}

const Chain* AuditedGroup::chain() const { return owned_ == nullptr ? nullptr : &owned_->chain; }

bool AuditedGroup::ever_signs() const {
  return std::ranges::any_of(periods_, [](const Period& period) { return period.signatures != nullptr; });
}

std::set<ReplicaId> AuditedGroup::members() const {
  std::set<ReplicaId> ids = latest().replay.roster.replica_ids();
  const ChainEntry* const chain_entry = latest().chain_entry;
  std::erase_if(
      ids, [&](ReplicaId id) { return chain_entry != nullptr && chain_entry->configuration.member(id)->is_vacant(); });
  return ids;
}

void AuditedGroup::ignore_signatures() {
  for (Period& period : periods_) period.signatures.reset();
}

std::unique_ptr<StateMachine> AuditedGroup::make_service() const {
  return make_service_ != nullptr ? make_service_() : std::make_unique<booking::BookingMachine>();
}

void follow_reconfigurations_in(const Store& store, Chain& chain) {
  // An error does not matter here: the chain keeps the valid reconfigurations that came before the invalid one.
  static_cast<void>(chain.follow(reconfigurations_of(store).value_or(std::vector<Reconfiguration>{})));
}

void note_foreign_reconfigurations(const AuditedGroup& group, const Store& store, Findings& findings) {
  if (group.chain() == nullptr) return;
  const auto membership = membership_of(store);  // read it first, because a running replica may reconfigure meanwhile
  const auto reconfigurations = reconfigurations_of(store);
  if (!membership || !reconfigurations)
    return findings.add(membership ? reconfigurations.error().message : membership.error().message);
  Chain chain = *group.chain();
  if (const auto followed = chain.follow(*reconfigurations); !followed) {
    findings.add(fmt::format("{}: its {}", store.where(), followed.error()));
  } else if (chain.named(membership->chain_entry) == nullptr) {
    findings.add(fmt::format("{} names a configuration that is not in the group's chain", store.where()));
  }
}

const Reconfiguration* reconfiguration_ahead_of(const AuditedGroup& group, const Store& store) {
  if (!group.has_changed()) return nullptr;
  const auto membership = membership_of(store);
  const Period* const period = membership ? group.named(membership->chain_entry) : nullptr;
  return period == nullptr ? nullptr : period->end;
}

}  // namespace breakwater::audit
