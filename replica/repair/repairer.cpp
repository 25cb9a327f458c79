#include "replica/repair/repairer.hpp"

#include "core/assert.hpp"
#include "replica/leaf_keys.hpp"
#include "store/repair.hpp"

namespace breakwater {

std::expected<std::unique_ptr<Repairer>, StoreError> Repairer::begin(const ReplicaParts& parts) {
  std::unique_ptr<Repairer> repairer(new Repairer(parts));
  const auto begun = repairer->hold_remains().and_then([&] { return repairer->enter(parts); });
  if (!begun) return std::unexpected(begun.error());
  return repairer;
}

// It reports the slot that the replica had executed, because a reader that hears a lower one could take its own copy
// to be up to date.
std::expected<void, StoreError> Repairer::hold_remains() {
  const auto losses = losses_of(store_);
  if (!losses) return std::unexpected(losses.error());
  const auto checkpoint = checkpoint_of(store_);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  const auto last = store_.last_key(Table::archive);
  if (!last) return std::unexpected(last.error());
  BW_ASSERT(losses->any());
  executed_ =
      std::max({*checkpoint, losses->slots.last(), sequence_of_key(last->value_or(Bytes())).value_or(*checkpoint)});

  StateTree tree;
  const auto read = store_.scan(Table::leaves, {}, [&](ByteView stored, ByteView value) {
    tree.put(leaf_key(stored), value);
    return true;
  });
  if (!read) return read;
  tree.root();
  nodes_ = tree.nodes();
  return transfer_.hold(*checkpoint, nodes_, !losses->lacks_leaves);
}

std::expected<void, StoreError> Repairer::enter(const ReplicaParts& parts) {
  BW_ASSERT(parts.chain != nullptr && parts.slot_checker_of && parts.donors);
  use(parts);
  const auto recovered = read_journal();
  if (!recovered) return std::unexpected(recovered.error());
  auto losses = losses_of(store_);
  if (!losses) return std::unexpected(losses.error());
  const auto checkpoint = checkpoint_of(store_);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  auto repair =
      std::make_unique<StoreRepair>(StoreRepair::Parts{self_, store_, transfer_, *chain_, *chain_entry_, *factory_,
                                                       parts.slot_checker_of, *parts.donors, *checkpoint, nodes_},
                                    std::move(*losses), *recovered);
  repair_ = repair.get();
  engine_ = std::move(repair);
  return {};
}

bool Repairer::is_for_transfer(const Message& message) const {
  const bool fills_hole = message.kind() == MessageKind::state_answer &&
                          static_cast<const StateAnswer&>(message).id >= HoleFiller::kFirstId;
  return !fills_hole && Participant::is_for_transfer(message);
}

// --- the invariants of "Why a repair is safe"

// The journal stays as it is, unless a later state is installed with it.
std::expected<SequenceNumber, PersistError> Repairer::persist(std::span<const Record> records) {
  BW_ASSERT(is_installing_ || !std::ranges::contains(records, Table::journal, &Record::table));
  return Participant::persist(records);
}

void Repairer::send(const Outbound& outbound) {
  const MessageKind kind = outbound.message->kind();
  BW_ASSERT(kind == MessageKind::catch_up_request || kind == MessageKind::state_request);
  Participant::send(outbound);
}

Execution Repairer::execute(const Committed&) { assertion_failed("a repairer executes nothing", __FILE__, __LINE__); }

void Repairer::answer(const RequestPtr&) { assertion_failed("a repairer answers no client", __FILE__, __LINE__); }

std::expected<bool, PersistError> Repairer::install(const Install& install) {
  is_installing_ = true;
  const auto installed = Participant::install(install);
  is_installing_ = false;
  return installed;
}

}  // namespace breakwater
