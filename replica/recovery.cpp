// Starts a replica from its store: checkpoint, archive and journal.
#include <fmt/format.h>
#include <algorithm>

#include "core/assert.hpp"
#include "replica/leaf_keys.hpp"
#include "replica/replica.hpp"
#include "store/damage/losses.hpp"
#include "store/repair.hpp"

namespace breakwater {

namespace {

std::unexpected<StoreError> damage_in(const Store& store, std::string_view what) {
  return std::unexpected(StoreError{fmt::format("{}: {}", store.where(), what)});
}

bool is_stored_root(const Store& store, SequenceNumber checkpoint, const Digest& root) {
  const auto stored = store.get(Table::roots, sequence_key(checkpoint)).value_or(std::nullopt);
  return stored && Digest::from(*stored) == root;
}

}  // namespace

std::expected<std::unique_ptr<Replica>, StoreError> Replica::recover(const ReplicaParts& parts) {
  std::unique_ptr<Replica> replica(new Replica(parts));
  if (parts.chain_entry != nullptr) replica->application_.enter(*parts.chain_entry);
  if (auto restored = replica->restore(); !restored) return std::unexpected(restored.error());
  if (auto created = replica->create_engine(); !created) return std::unexpected(created.error());
  return replica;
}

std::expected<void, StoreError> Replica::enter(const ReplicaParts& parts) {
  BW_ASSERT(parts.chain_entry != nullptr && parts.donors);
  parts_.emplace(parts);
  application_.enter(*parts.chain_entry);
  return create_engine();
}

std::expected<void, StoreError> Replica::create_engine() {
  use(*parts_);
  archive_quota_.emplace(store_, parts_->archive_bytes);
  std::expected<Recovered, StoreError> journal = read_journal();
  if (!journal) return std::unexpected(journal.error());
  journal->keys_are_new = parts_->keys_are_new;
  auto engine = parts_->factory.create(*journal);
  if (!engine) return damage_in(store_, engine.error());
  engine_ = parts_->decorate ? parts_->decorate(std::move(*engine)) : std::move(*engine);
  if (group().end()) engine_->end_at(executed_);
  for (ReplicaObserver* const observer : observers_) report_start(*observer);
  return {};
}

// Loads the leaves of the last checkpoint, then applies every later archived slot in order.
std::expected<void, StoreError> Replica::restore() {
  const Store& store = store_;
  const auto checkpoint = checkpoint_of(store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  executed_ = *checkpoint;
  const auto losses = losses_of(store);
  if (!losses) return std::unexpected(losses.error());
  if (losses->any()) return damage_in(store, "it is damaged, and only its replica can repair it");

  // A repair may have gone back to an earlier state. The replay then makes the last checkpoint again, even if its root
  // is lost: the engine takes that checkpoint for saved.
  const auto last_slot = store.last_key(Table::archive);
  if (!last_slot) return std::unexpected(last_slot.error());
  const auto is_last_checkpoint = [&](const Committed& slot) {
    return slot.checkpoint_due && parts_->chain_entry != nullptr &&
           *last_slot <
               sequence_key(slot.sequence.plus(parts_->chain_entry->configuration.protocol.checkpoint_interval));
  };
  const auto last_root = store.last_key(Table::roots);
  if (!last_root) return std::unexpected(last_root.error());
  if (auto loaded = load_leaves(); !loaded) return loaded;
  if (executed_.value != 0) {
    const auto root = store.get(Table::roots, sequence_key(executed_));
    if (!root) return std::unexpected(root.error());
    const Digest loaded = application_.root();
    if (!*root || Digest::from(**root) != loaded)
      return damage_in(store, fmt::format("the leaves of checkpoint {} do not hash to its root", executed_.value));
    history_digests_.add_checkpoint(executed_, loaded);
    if (auto held = transfer_.hold(executed_, application_.nodes()); !held) return held;
  }
  std::expected<void, StoreError> decoded;
  const auto slots = store.scan(Table::archive, sequence_key(executed_.next()), [&](ByteView key, ByteView value) {
    const std::optional<Committed> slot = parts_->factory.read_archived(value);
    if (!slot || sequence_key(slot->sequence) != Bytes(key.begin(), key.end())) {
      decoded = damage_in(store, fmt::format("archived slot {} does not decode", to_hex(key)));
      return false;
    }
    if (slot->sequence != executed_.next()) return false;  // a slot after a gap was never executed
    const std::vector<Application::Answer> answers = application_.apply(*slot);
    notify(&ReplicaObserver::on_replay, *slot, answers);
    executed_ = slot->sequence;
    history_digests_.add_slot(*slot);
    if (slot->checkpoint_due) history_digests_.add_checkpoint(executed_, application_.root());
    const bool repeats_checkpoint = *last_root == sequence_key(executed_);
    if (repeats_checkpoint && !is_stored_root(store, executed_, application_.root())) {
      decoded = damage_in(store, fmt::format("executing slot {} again gave another state", executed_.value));
      return false;
    }
    const bool makes_checkpoint = repeats_checkpoint || is_last_checkpoint(*slot);
    if (makes_checkpoint) this->checkpoint(executed_);
    must_commit_ |= makes_checkpoint;
    record_group_changes(makes_checkpoint);
    return true;
  });
  application_.take_invalidated_clients();
  return slots ? decoded : slots;
}

std::expected<void, StoreError> Replica::load_leaves() {
  std::expected<void, StoreError> decoded;
  const auto leaves = store_.scan(Table::leaves, {}, [&](ByteView stored, ByteView value) {
    if (application_.load(leaf_key(stored), value)) return true;
    decoded = damage_in(store_, fmt::format("checkpoint leaf {} does not decode", to_hex(stored)));
    return false;
  });
  if (!leaves) return leaves;
  if (!decoded || application_.finish_loading()) return decoded;
  return damage_in(store_, "the leaves of its checkpoint contradict each other");
}

}  // namespace breakwater
