#include "replica/audit/audited_group.hpp"

#include <algorithm>
#include <deque>

#include "booking/booking_machine.hpp"
#include "crypto/box.hpp"
#include "crypto/keys.hpp"
#include "replica/membership/membership_record.hpp"

namespace breakwater::audit {

struct Group::Owned {
  explicit Owned(Chain known) : chain(std::move(known)) {}
  Chain chain;
  std::deque<Roster> rosters;
  std::deque<Ed25519Checker> checkers;
};

bool Period::is_hearsay_from(ReplicaId id) const {
  if (signatures || chain_entry == nullptr) return false;
  const Member* const member = chain_entry->configuration.member(id);
  return member == nullptr || member->is_vacant();
}

Group::Group(Chain chain, const Clients& clients, const SignatureChecker* stand_in) {
  const auto owned = std::make_shared<Owned>(std::move(chain));
  Roster of_clients(owned->chain.group());
  for (const auto& [id, client] : clients) of_clients.add_client(id, client);
  for (const ChainEntry& chain_entry : owned->chain.entries()) {
    const ProtocolSettings& protocol = chain_entry.configuration.protocol;
    const bool signs = chain_entry.configuration.kind().signs;
    const Roster& roster = owned->rosters.emplace_back(chain_entry.roster(of_clients));
    const Reading reading{
        roster, signs ? decode_pbft_slot : decode_raft_slot, {protocol.checkpoint_interval, protocol.service}};
    periods_.push_back({reading, std::nullopt, &chain_entry, owned->chain.end_of(chain_entry)});
    if (!signs) continue;
    const SignatureChecker& checker = stand_in != nullptr ? *stand_in : owned->checkers.emplace_back(roster);
    periods_.back().signatures.emplace(checker, judging_config(of_clients.group(), chain_entry));
  }
  owned_ = owned;
}

const Period& Group::of_slot(SequenceNumber n) const {
  return *std::ranges::partition_point(periods_, [&](const Period& period) { return period.ends_before(n); });
}

const Period* Group::named(const Digest& name) const {
  const auto found = std::ranges::find(periods_, name, &Period::name);
  return found == periods_.end() ? nullptr : &*found;
}

const Chain* Group::chain() const { return owned_ == nullptr ? nullptr : &owned_->chain; }

bool Group::ever_signs() const {
  return std::ranges::any_of(periods_, [](const Period& period) { return period.signatures.has_value(); });
}

std::set<ReplicaId> Group::members() const {
  std::set<ReplicaId> ids = latest().reading.roster.replica_ids();
  const ChainEntry* const chain_entry = latest().chain_entry;
  std::erase_if(
      ids, [&](ReplicaId id) { return chain_entry != nullptr && chain_entry->configuration.member(id)->is_vacant(); });
  return ids;
}

void Group::ignore_signatures() {
  for (Period& period : periods_) period.signatures.reset();
}

std::unique_ptr<StateMachine> Group::make_service() const {
  // The history holds numbers that clients chose. The secret affects no result, so an audit stays repeatable.
  const std::uint64_t secret = random_u64();
  return make_service_ != nullptr ? make_service_(secret) : std::make_unique<booking::BookingMachine>(secret);
}

pbft::Config judging_config(const Digest& group, const ChainEntry& chain_entry) {
  const ProtocolSettings& protocol = chain_entry.configuration.protocol;
  pbft::Config config;
  config.quorums = chain_entry.configuration.quorums();
  config.cluster = chain_entry.name;
  config.group = group;
  config.base = chain_entry.base;
  config.checkpoint_interval = protocol.checkpoint_interval;
  config.log_window = protocol.log_window;
  config.max_batch_requests = protocol.max_batch_requests;
  return config;
}

void follow_reconfigurations_in(const Store& store, Chain& chain) {
  static_cast<void>(chain.follow(reconfigurations_of(store).value_or(
      std::vector<Reconfiguration>{})));  // the reconfigurations before a false one stay
}

void note_foreign_reconfigurations(const Group& group, const Store& store, Findings& findings) {
  if (group.chain() == nullptr) return;
  const auto seat = seat_of(store);  // read it first, because a running replica may cross a reconfiguration
  const auto reconfigurations = reconfigurations_of(store);
  if (!seat || !reconfigurations) return findings.add(seat ? reconfigurations.error().message : seat.error().message);
  Chain chain = *group.chain();
  if (const auto followed = chain.follow(*reconfigurations); !followed) {
    findings.add(store.where() + ": its " + followed.error());
  } else if (chain.named(seat->chain_entry) == nullptr) {
    findings.add(store.where() + " names a configuration that is not in the group's chain");
  }
}

const Reconfiguration* reconfiguration_ahead_of(const Group& group, const Store& store) {
  if (!group.has_changed()) return nullptr;
  const auto seat = seat_of(store);
  const Period* const period = seat ? group.named(seat->chain_entry) : nullptr;
  return period == nullptr ? nullptr : period->end;
}

}  // namespace breakwater::audit
