// Makes an export from a store, encodes and verifies it, and fills a new store from it.
#include "audit/export/export_file.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <utility>

#include "audit/store_report.hpp"
#include "crypto/hash/digest.hpp"
#include "replica/leaf_keys.hpp"
#include "replica/reconfig/membership/membership_record.hpp"
#include "replica/reconfig/proof_envelope.hpp"
#include "replica/superseded_history.hpp"
#include "store/repair.hpp"

namespace breakwater::audit {

namespace {

constexpr std::size_t kMaxEngineBytes = 32;
constexpr std::size_t kMaxBlob = std::size_t{64} << 20;
constexpr std::size_t kRecordsPerTransaction = 1000;
constexpr std::uint64_t kSmallArchiveBytes = std::uint64_t{32} << 20;  // so few certificates are checked within seconds
constexpr std::size_t kMaxEarlierBytes = kMaxExportBytes / 4;

Digest sum_of(ByteView bytes) { return hash("checkpoint file", bytes); }

const Reconfiguration* reconfiguration_at(SequenceNumber n, const Chain& chain) {
  const Reconfiguration* const end = chain.end_of(chain.of_slot(n));
  return end != nullptr && end->slot == n ? end : nullptr;
}

// Returns the chain that the file's own reconfigurations lead to, if it is part of the history of `trusted`.
std::expected<Chain, std::string> carried_chain(const ExportFile& file, const Chain& trusted) {
  Chain carried = trusted.up_to(trusted.entries().front());
  for (const Reconfiguration& reconfiguration : file.reconfigurations) {
    if (reconfiguration.slot > file.last_held())
      return std::unexpected("it carries a reconfiguration after its last slot");
    const auto added = carried.add(reconfiguration);
    if (!added) return std::unexpected(fmt::format("its {}", added.error()));
  }
  const Chain known = chain_with(file, trusted);
  if (known.of_slot(file.sequence).name != carried.of_slot(file.sequence).name) {
    return std::unexpected(fmt::format("its configuration had ended before checkpoint {}", file.sequence.value));
  }
  for (const Reconfiguration* const reconfiguration :
       {file.reconfiguration(), reconfiguration_at(file.sequence, known)}) {
    if (reconfiguration == nullptr || reconfiguration->root == file.root) continue;
    return std::unexpected(fmt::format("configuration {} began with another state", reconfiguration->next.number));
  }
  // Compare each reconfiguration with the trusted one: leaked keys of an ended configuration could sign another.
  for (const Reconfiguration& reconfiguration : file.reconfigurations) {
    const ChainEntry* const ending = trusted.named(reconfiguration.previous);
    const Reconfiguration* const real = ending == nullptr ? nullptr : trusted.end_of(*ending);
    if (real == nullptr || real->name() == reconfiguration.name()) continue;
    return std::unexpected(
        fmt::format("it carries another end of configuration {} than cluster.toml: old keys have forged it",
                    ending->configuration.number));
  }
  return carried;
}

std::optional<std::string> refusal_of_proof(const ExportFile& file, const Period& period, bool needs_slot) {
  const ProofChecker* const signers = period.signatures.get();
  if (!file.slot.empty()) {
    if (!signers && file.reconfiguration() != nullptr)
      return "it carries a last slot that its reconfiguration does not vouch for";
    const std::optional<StoredSlot> slot = period.replay.format.decode_slot(file.slot);
    if (!slot || slot->sequence != file.sequence) return "its last slot is not the checkpoint's";
    if (signers && !signers->certifies(*slot))
      return "its last slot was not decided under the keys in cluster.toml, which may be an old copy";
  } else if (needs_slot && !signers && file.reconfiguration() == nullptr) {
    return "it lacks its last slot, which is needed to continue the log";
  }
  if (!signers && file.certificate) return "it carries a certificate, but this group signs nothing";
  const Signatory voter{SignerRole::replica, file.replica.value};
  const Statement voted{StatementKind::checkpoint, period.name(), voter, ViewNumber(0), file.sequence, file.root};
  if (file.vote && !(signers && signers->keys().verifies({voted, *file.vote}))) return "its vote is for another state";
  if (!file.certificate) return std::nullopt;
  const Statement& certified = file.certificate->statement;
  if (certified.sequence != file.sequence || certified.digest != file.root)
    return "its certificate is for another state";
  if (!signers->certifies_checkpoint(*file.certificate)) return "its certificate does not hold";
  return std::nullopt;
}

std::optional<std::string> refusal_of_decided(SequenceNumber n, ByteView record, const Period& period) {
  const std::optional<StoredSlot> slot = period.replay.format.decode_slot(record);
  if (!slot || slot->sequence != n) return fmt::format("its slot {} is missing or does not decode", n.value);
  if (period.signatures && !period.signatures->certifies(*slot))
    return fmt::format("the certificate of its slot {} does not hold", n.value);
  return std::nullopt;
}

std::optional<std::string> refusal_of_slots(const ExportFile& file, const AuditedGroup& group) {
  SequenceNumber n = file.sequence;
  for (const Bytes& record : file.decided) {
    n = n.next();
    if (auto refusal = refusal_of_decided(n, record, group.of_slot(n))) return refusal;
  }
  for (const auto& [earlier, record] : file.earlier) {
    if (earlier > file.sequence) return "its slots are out of order";
    if (auto refusal = refusal_of_decided(earlier, record, group.of_slot(earlier))) return refusal;
  }
  for (const auto& [later, record] : file.after_gap) {
    if (later <= n) return "its slots are out of order";
    if (auto refusal = refusal_of_decided(later, record, group.of_slot(later))) return refusal;
  }
  const auto holds = [&](const Bytes& record) {
    return verified_undecided(record, group.of_slot(n.next())).has_value();
  };
  if (!std::ranges::all_of(file.undecided, holds)) return "the proof of an undecided slot does not hold";
  return std::nullopt;
}

// Reads the checkpoint's slot, and its certificate or else this replica's vote.
std::expected<void, StoreError> read_proof(const Store& store, const Chain& chain, ExportFile& file) {
  // The state with which a configuration begins needs no slot or certificate, because the chain vouches for it.
  if (file.sequence <= chain.first_state().slot || reconfiguration_at(file.sequence, chain) != nullptr) return {};
  const auto slot = store.get(Table::archive, sequence_key(file.sequence));
  if (!slot) return std::unexpected(slot.error());
  file.slot = slot->value_or(Bytes{});
  if (!chain.of_slot(file.sequence).configuration.descriptor().signs) return {};
  for (const ChainEntry& other : chain.entries()) {
    if (other.configuration.descriptor().proofs.is_unsigned_slot(file.slot)) file.slot.clear();  // it is void
  }
  const ProofFormat& format = chain.of_slot(file.sequence).configuration.descriptor().proofs;
  const auto stable = stable_certificate(store, format);
  if (!stable) return std::unexpected(stable.error());
  if (*stable && (*stable)->statement.sequence == file.sequence) file.certificate = **stable;
  const auto own = store.get(Table::journal, format.checkpoint_vote_key(file.sequence));
  if (file.certificate || !own || !*own) return {};
  Reader in(**own);
  const Signature vote = decode_signed_statement(in).signature;
  if (in.finished() && vote != Signature{}) file.vote = vote;
  return {};
}

// Reads the slots after the checkpoint. One that is decided between the two reads is still in the journal.
std::expected<void, StoreError> read_slots(const Store& store, const Chain& chain, ExportFile& file) {
  const auto membership = membership_of(store);
  if (!membership) return std::unexpected(membership.error());
  const ChainEntry* const present = chain.named(membership->chain_entry);
  const Reconfiguration* const end = present == nullptr ? nullptr : chain.end_of(*present);
  const auto has_ended = [&] { return end != nullptr && file.last_decided() >= end->slot; };  // later slots are void
  const auto scanned =
      store.scan(Table::archive, sequence_key(file.sequence.next()), [&](ByteView key, ByteView record) {
        if (has_ended() || sequence_of_key(key) != file.last_decided().next()) return false;
        file.decided.emplace_back(record.begin(), record.end());
        return true;
      });
  if (!scanned) return std::unexpected(scanned.error());
  for (const Reconfiguration& reconfiguration : chain.reconfigurations()) {
    if (reconfiguration.slot <= file.last_decided()) file.reconfigurations.push_back(reconfiguration);
  }
  if (present != &chain.of_slot(file.last_decided().next())) return {};
  const ProofFormat& format = present->configuration.descriptor().proofs;
  JournalRecords later;
  const auto read = store.scan(Table::journal, {}, [&](ByteView key, ByteView value) {
    if (format.slot_of_journal_key(key) > file.last_decided())
      later.emplace_back(Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end()));
    return true;
  });
  if (!read) return std::unexpected(read.error());
  if (format.undecided_slots != nullptr) file.undecided = format.undecided_slots(later);
  return {};
}

bool has_small_whole_archive(const Store& store, const Chain& chain) {
  const auto installed = installed_checkpoints(store);
  return installed && installed->empty() && begins_with_the_first_slot(store, chain.first_state().slot) &&
         store.bytes_in(Table::archive) <= kSmallArchiveBytes;
}

// Reads the leaves of `checkpoint`. Leaves change only with the checkpoint, so this fails if the store has a newer one.
std::expected<void, StoreError> read_leaves(Store& store, SequenceNumber checkpoint, ExportFile& file) {
  const StoreError moved_on{fmt::format("{}: its replica made another checkpoint meanwhile; try again", store.where())};
  const auto frozen = store.freeze(Table::leaves);
  if (!frozen) return std::unexpected(frozen.error());
  const auto sequence = checkpoint_of(store);
  if (!sequence) return std::unexpected(sequence.error());
  if (*sequence != checkpoint) return std::unexpected(moved_on);
  if (file.sequence.value == 0 || !file.leaves.empty()) return {};  // it begins with the first state
  const auto scanned = frozen->scan({}, [&](ByteView stored, ByteView value) {
    const ByteView key = leaf_key(stored);
    file.leaves.emplace_back(Bytes(key.begin(), key.end()), Bytes(value.begin(), value.end()));
    return true;
  });
  if (!scanned) return std::unexpected(scanned.error());
  if (!*scanned) return std::unexpected(moved_on);
  return {};
}

// Starts an export from the group's first state, in place of a checkpoint. Returns nothing if that state is unusable.
std::optional<ExportFile> from_first_state(const Store& store, const Chain& chain) {
  std::optional<Leaves> leaves = first_leaves_in(store, chain.first_state());
  if (!leaves) return std::nullopt;
  return ExportFile{.sequence = chain.first_state().slot, .root = {}, .leaves = std::move(*leaves)};
}

// Completes a file that has its `sequence` and its proof.
std::expected<void, StoreError> read_content(Store& store, const Chain& chain, SequenceNumber checkpoint,
                                             ExportFile& file) {
  file.cluster = chain.group();
  file.engine = chain.of_slot(file.sequence).configuration.engine;
  file.replica = store.identity().replica;
  if (auto read = read_slots(store, chain, file); !read) return read;
  if (auto read = read_leaves(store, checkpoint, file); !read) return read;
  file.root = root_of(file.leaves);
  std::ranges::sort(file.leaves);  // the store has them by bucket
  return {};
}

// Where nothing certifies a state, only the store's own root shows that no leaf is missing.
bool has_all_leaves(const ExportFile& file, const Store& store, const Chain& chain) {
  if (file.certificate || file.reconfiguration() != nullptr || file.sequence <= chain.first_state().slot) return true;
  const auto root = store.get(Table::roots, sequence_key(file.sequence));
  return root && *root && Digest::from(**root) == file.root;
}

// Drops the slots whose proof fails, as happens to all slots after a reconfiguration whose record is lost.
void drop_unproven_slots(ExportFile& file, const AuditedGroup& group) {
  for (Bytes& record : std::exchange(file.decided, {})) {
    const SequenceNumber n = file.last_decided().next();
    if (refusal_of_decided(n, record, group.of_slot(n))) break;
    file.decided.push_back(std::move(record));
  }
  std::erase_if(file.reconfigurations, [&](const Reconfiguration& end) { return end.slot > file.last_decided(); });
}

// Drops the undecided slots whose proof fails. A Raft log is cut at its first gap, or it would seem too up to date.
void drop_broken_votes(ExportFile& file, const Period& period) {
  for (Bytes& record : std::exchange(file.undecided, {})) {
    const std::optional<StoredSlot> slot = verified_undecided(record, period);
    const SequenceNumber next = file.last_decided().plus(file.undecided.size() + 1);
    if (slot && (period.replay.format.votes_per_slot || slot->sequence == next))
      file.undecided.push_back(std::move(record));
  }
}

// Reads the slots after a gap, which another export may fill. Skips unsigned slots past the store's configuration.
void read_after_gap(const Store& store, const AuditedGroup& group, ExportFile& file) {
  const Reconfiguration* const ahead = reconfiguration_ahead_of(group, store);
  static_cast<void>(
      store.scan(Table::archive, sequence_key(file.last_decided().next()), [&](ByteView key, ByteView record) {
        const std::optional<SequenceNumber> n = sequence_of_key(key);
        if (!n) return false;
        const Period& period = group.of_slot(*n);
        const bool may_be_void = ahead != nullptr && *n > ahead->slot && !period.signatures;
        if (!may_be_void && !refusal_of_decided(*n, record, period))
          file.after_gap.try_emplace(*n, record.begin(), record.end());
        return true;
      }));

  for (const Reconfiguration& end : group.chain()->reconfigurations()) {
    if (end.slot > file.last_decided() && end.slot <= file.last_held()) file.reconfigurations.push_back(end);
  }
}

Writer encode_unsigned(const ExportFile& file) {
  Writer out;
  out.raw(as_bytes(kExportMagic)).u32(file.format).fixed(file.cluster).text(file.engine);
  out.u64(file.sequence.value).fixed(file.root).u8(file.certificate ? 1 : 0);
  if (file.certificate) encode(out, *file.certificate);
  out.blob(file.slot).u64(file.leaves.size());
  for (const auto& [key, value] : file.leaves) out.blob(key).blob(value);
  if (file.format >= 2) encode(out, std::span<const Reconfiguration>(file.reconfigurations));
  if (file.format < 3) return out;

  out.u32(file.replica.value).u8(file.vote ? 1 : 0);
  if (file.vote) out.fixed(*file.vote);
  for (const std::vector<Bytes>* records : {&file.decided, &file.undecided}) {
    out.u64(records->size());
    for (const Bytes& record : *records) out.blob(record);
  }
  if (!file.has_origin()) return out;

  encode_origin(out, file.origin);
  out.u64(file.earlier.size() + file.after_gap.size());
  for (const auto* records : {&file.earlier, &file.after_gap}) {
    for (const auto& [n, record] : *records) out.u64(n.value).blob(record);
  }
  return out;
}

Digest digest_to_sign(const ExportFile& file) { return hash("export of a member", encode_unsigned(file).bytes()); }

}  // namespace

const Reconfiguration* ExportFile::reconfiguration() const {
  const auto found = std::ranges::find(reconfigurations, sequence, &Reconfiguration::slot);
  return found == reconfigurations.end() ? nullptr : &*found;
}

std::optional<StoredSlot> verified_undecided(ByteView record, const Period& period) {
  return period.signatures ? period.signatures->verify_undecided(record) : period.replay.format.decode_slot(record);
}

Bytes encode(const ExportFile& file) {
  Writer out = encode_unsigned(file);
  if (file.has_origin()) {
    out.u8(file.signature.has_value());
    if (file.signature) out.fixed(*file.signature);
  }
  out.fixed(sum_of(out.bytes()));
  return out.take();
}

void sign_export(ExportFile& file, const SecretKeys& keys) {
  file.signature = SigningKey::from_seed(keys.seed).sign(digest_to_sign(file).view());
}

bool is_signed_by_member(const ExportFile& file, const Configuration& configuration) {
  const Member* const member = configuration.member(file.replica);
  return file.signature && member != nullptr && !member->is_vacant() &&
         verify_ed25519(member->key, digest_to_sign(file).view(), *file.signature);
}

std::expected<ExportFile, std::string> decode_export(ByteView bytes) {
  Reader in(bytes);
  if (as_text(in.raw(kExportMagic.size())) != kExportMagic) return std::unexpected("it is not a Breakwater checkpoint");
  const std::uint32_t format = in.u32();
  if (!in.failed() && (format < 1 || format > kExportFormat)) {
    return std::unexpected(
        fmt::format("it has export format {}, and this program reads formats 1 to {}; use the program that wrote it",
                    format, kExportFormat));
  }
  if (in.remaining() < Digest::kSize ||
      sum_of(bytes.first(bytes.size() - Digest::kSize)) != Digest::from(bytes.last(Digest::kSize))) {
    return std::unexpected("it is damaged or cut short: its checksum does not hold");
  }
  ExportFile file;
  file.format = format;
  file.cluster = in.fixed<Digest>();
  file.engine = in.text(kMaxEngineBytes);
  file.sequence = SequenceNumber(in.u64());
  file.root = in.fixed<Digest>();
  if (in.u8() != 0) file.certificate = decode_certificate(in);
  const auto read_blob = [&] {
    const ByteView blob = in.blob(kMaxBlob);
    return Bytes(blob.begin(), blob.end());
  };
  file.slot = read_blob();
  for (auto left = in.u64(); left > 0 && !in.failed(); --left) file.leaves.push_back({read_blob(), read_blob()});
  if (format >= 2) file.reconfigurations = decode_reconfigurations(in, kMaxEnvelopeBytes);

  if (format >= 3) {
    file.replica = ReplicaId(in.u32());
    if (in.u8() != 0) file.vote = in.fixed<Signature>();
    for (std::vector<Bytes>* records : {&file.decided, &file.undecided}) {
      for (auto left = in.u64(); left > 0 && !in.failed(); --left) records->push_back(read_blob());
    }
  }

  if (file.has_origin()) {
    file.origin = decode_origin(in);
    for (auto left = in.u64(); left > 0 && !in.failed(); --left) {
      const SequenceNumber n(in.u64());
      (n <= file.sequence ? file.earlier : file.after_gap).emplace(n, read_blob());
    }
    if (in.flag()) file.signature = in.fixed<Signature>();
  }
  in.fixed<Digest>();
  if (!in.finished() || !std::ranges::equal(encode(file), bytes)) return std::unexpected("it does not decode");
  return file;
}

std::optional<std::string> refusal_of(const ExportFile& file, const Chain& trusted, Uncertified uncertified) {
  const Digest& cluster = trusted.group();
  if (file.cluster != cluster) {
    return fmt::format("it belongs to cluster {}, but this is cluster {}", to_hex(file.cluster.view()).substr(0, 16),
                       to_hex(cluster.view()).substr(0, 16));
  }
  if (file.sequence.value > INT64_MAX / 4) return "its slot number is impossibly high";
  const auto carried = carried_chain(file, trusted);
  if (!carried) return carried.error();
  const std::string& engine = carried->of_slot(file.sequence).configuration.engine;
  if (file.engine != engine) return fmt::format("it is for engine {}, this cluster's is {}", file.engine, engine);
  const Bytes* before = nullptr;
  for (const auto& [key, value] : file.leaves) {
    if (key.empty() || (before != nullptr && *before >= key)) return "its leaves are out of order";
    before = &key;
  }
  if (root_of(file.leaves) != file.root) return "its leaves do not hash to its root";
  const AuditedGroup group(*carried, {});
  const bool needs_slot = uncertified == Uncertified::refuse || !file.origin.is_incomplete;  // a restore needs none
  if (const FirstState& first = trusted.first_state(); file.sequence <= first.slot) {
    const bool is_first = first.slot.value == 0 ? file.leaves.empty() : first == FirstState{file.sequence, file.root};
    if (!is_first || !file.slot.empty() || file.certificate) return "it is not the state with which this group began";
  } else if (auto refusal = refusal_of_proof(file, group.of_slot(file.sequence), needs_slot)) {
    return refusal;
  }
  if (uncertified == Uncertified::refuse && lacks_certificate(file, chain_with(file, trusted)))
    return "it carries no certificate for its state; only 'group restore' can check it, against other exports";
  return refusal_of_slots(file, group);
}

bool lacks_certificate(const ExportFile& file, const Chain& chain) {
  return chain.of_slot(file.sequence).configuration.descriptor().signs && !file.certificate &&
         file.sequence > chain.first_state().slot && reconfiguration_at(file.sequence, chain) == nullptr;
}

std::expected<ExportFile, StoreError> make_export(Store& store, Chain trusted, Uncertified uncertified) {
  const auto checkpoint = checkpoint_of(store);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  follow_reconfigurations_in(store, trusted);
  ExportFile file{};
  file.sequence = *checkpoint;
  if (auto read = read_proof(store, trusted, file); !read) return std::unexpected(read.error());
  if (lacks_certificate(file, trusted)) {
    if (uncertified == Uncertified::refuse)
      return std::unexpected(
          StoreError{fmt::format("{} has no certificate for checkpoint {}", store.where(), checkpoint->value)});
    if (has_small_whole_archive(store, trusted)) file = from_first_state(store, trusted).value_or(file);
  }
  if (auto read = read_content(store, trusted, *checkpoint, file); !read) return std::unexpected(read.error());
  return file;
}

std::optional<ExportFile> make_incomplete_export(Store& store, Chain trusted) {
  follow_reconfigurations_in(store, trusted);
  const AuditedGroup group(trusted, {});
  const SequenceNumber checkpoint = checkpoint_of(store).value_or(SequenceNumber(0));
  std::vector<ExportFile> beginnings(1);
  beginnings.front().sequence = checkpoint;
  if (!read_proof(store, trusted, beginnings.front())) beginnings.clear();
  if (auto first = from_first_state(store, trusted)) beginnings.push_back(std::move(*first));

  std::optional<ExportFile> best;
  const auto rank = [&](const ExportFile& file) {
    return std::pair(file.last_decided(), !lacks_certificate(file, trusted));
  };
  for (ExportFile& file : beginnings) {
    if (!read_content(store, trusted, checkpoint, file) || !has_all_leaves(file, store, trusted)) continue;
    drop_unproven_slots(file, group);
    drop_broken_votes(file, group.of_slot(file.last_decided().next()));
    read_after_gap(store, group, file);
    file.origin.is_incomplete = true;
    if (!refusal_of(file, trusted, Uncertified::accept) && (!best || rank(file) > rank(*best))) best = std::move(file);
  }
  return best;
}

AgreedTime time_of_last_slot(const ExportFile& file, const Chain& chain) {
  const auto leaf = std::ranges::find(file.leaves, kTimeKey, &Leaves::value_type::first);
  AgreedTime time(leaf == file.leaves.end() ? 0 : Reader(leaf->second).u64());
  SequenceNumber n = file.sequence;
  for (const Bytes& record : file.decided) {
    const auto slot = chain.of_slot(n = n.next()).configuration.descriptor().proofs.decode_slot(record);
    if (slot && slot->batch != nullptr) time = std::max(time, slot->batch->time);
  }
  return time;
}

bool is_time_ahead(const ExportFile& file, const Chain& chain, AgreedTime clock) {
  const std::uint64_t skew_us = std::uint64_t{chain.latest().configuration.protocol.max_clock_skew_ms} * 1000;
  return clock != AgreedTime() && time_of_last_slot(file, chain) > clock.plus(skew_us);
}

std::uint64_t longest_deadline_us(const Chain& chain) {
  std::uint64_t longest = 0;
  for (const ChainEntry& entry : chain.entries()) {
    const ProtocolSettings& protocol = entry.configuration.protocol;
    const std::uint64_t skew_us = std::uint64_t{protocol.max_clock_skew_ms} * 1000;
    longest = std::max(longest, idempotency_window_us(protocol.service) + 2 * skew_us);
  }
  return longest;
}

// Only all slots since slot 1 prove a restore safe. An archive without slot 1 gives just those that a restore needs
// after a single jump. Batches after the correction have the right time again, so an old batch ends that search only
// once it has passed the batch that set agreed time.
void add_earlier_slots(const Store& store, const Chain& trusted, AgreedTime now, ExportFile& file) {
  const Chain chain = chain_with(file, trusted);
  if (!is_time_ahead(file, chain, now)) return;
  const AuditedGroup group(chain, {});
  const AgreedTime agreed_time = time_of_last_slot(file, chain);
  const std::uint64_t longest_record_us = 2 * longest_deadline_us(chain);
  const auto first_slot = store.get(Table::archive, sequence_key(SequenceNumber(1)));
  const bool may_have_all = first_slot && *first_slot;

  bool has_passed_jump = false;
  std::size_t bytes = 0;
  for (SequenceNumber n = file.last_decided(); n > chain.first_state().slot; n = SequenceNumber(n.value - 1)) {
    const auto record = store.get(Table::archive, sequence_key(n));
    if (!record || !*record || refusal_of_decided(n, **record, group.of_slot(n))) return;
    if (n <= file.sequence) {
      bytes += (*record)->size();
      if (bytes > kMaxEarlierBytes) return;
      file.earlier.emplace(n, **record);
    }

    const BatchPtr batch = group.of_slot(n).replay.format.decode_slot(**record).value().batch;
    if (batch == nullptr || may_have_all) continue;
    if (has_passed_jump && batch->time.plus(longest_record_us) <= now) return;
    has_passed_jump |= batch->time == agreed_time;
  }
}

Chain chain_with(const ExportFile& file, Chain trusted) {
  static_cast<void>(trusted.follow(file.reconfigurations));  // where the two chains differ, `trusted` wins
  return trusted;
}

std::expected<void, StoreError> fill(Store& empty, const ExportFile& file, const Chain& trusted, bool votes) {
  const Chain chain = chain_with(file, trusted);
  std::vector<Record> records{checkpoint_record(file.sequence)};
  records.push_back({Table::roots, sequence_key(file.sequence), Bytes(file.root.bytes.begin(), file.root.bytes.end())});
  records.push_back(installed_states_record({{file.sequence, file.root}}));
  if (file.sequence.value == 0) records.clear();  // the empty state is no checkpoint
  const SequenceNumber next = file.sequence.next();
  records.push_back(membership_record({chain.of_slot(next).name, votes, votes ? next : SequenceNumber(0)}));
  for (const Reconfiguration& reconfiguration : chain.reconfigurations())
    records.push_back(reconfiguration_record(reconfiguration));
  // At a reconfiguration, leave out an unsigned slot: nothing proves it, and the next configuration needs no slot.
  const bool is_needed = reconfiguration_at(file.sequence, chain) == nullptr || file.certificate;
  if (!file.slot.empty() && is_needed) records.push_back({Table::archive, sequence_key(file.sequence), file.slot});
  for (const auto& [key, value] : file.leaves) records.push_back({Table::leaves, stored_leaf_key(key), value});
  if (votes) std::ranges::move(first_state_records(file.leaves), std::back_inserter(records));
  const std::span<const Record> all(records);
  for (std::size_t done = 0; done < all.size(); done += kRecordsPerTransaction) {
    const auto part = all.subspan(done, std::min(kRecordsPerTransaction, all.size() - done));
    if (auto written = empty.commit(part); !written) return written;
  }
  return empty.claim();
}

}  // namespace breakwater::audit
