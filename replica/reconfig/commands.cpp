#include "replica/reconfig/commands.hpp"

#include <fmt/format.h>
#include <array>

#include "crypto/hash/digest.hpp"

namespace breakwater {

namespace {

constexpr std::uint8_t kApprove = 0x82, kReadinessCheck = 0x83, kGroupResult = 0x80;
static_assert(kReconfigureCommand == kReadinessCheck + 1);

constexpr std::array<std::string_view, 14> kReasonNames = {
    "none",      "malformed",  "not_permitted",  "approvals_missing", "configuration_ended", "cannot_start",
    "key_taken", "name_taken", "unknown_client", "too_many_clients",  "too_few_operators",   "superseded",
    "stale",     "not_ready"};
static_assert(kReasonNames.size() == static_cast<std::size_t>(GroupReason::not_ready) + 1);

// One bit for each id.
void write_ids(Writer& out, const std::set<ReplicaId>& ids) {
  std::uint64_t bits = 0;
  for (const ReplicaId id : ids) bits |= std::uint64_t{1} << id.value % kMaxReplicas;
  out.u64(bits);
}

std::set<ReplicaId> read_ids(Reader& in) {
  const std::uint64_t bits = in.u64();
  std::set<ReplicaId> ids;
  for (std::uint32_t id = 0; id < kMaxReplicas; ++id) {
    if ((bits >> id & 1) != 0) ids.emplace(id);
  }
  return ids;
}

std::string read_client_name(Reader& in) {
  std::string name = in.text(kMaxClientNameBytes);
  if (name.empty()) in.fail();
  return name;
}

}  // namespace

bool is_client_name(std::string_view name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  return !name.empty() && name.size() <= kMaxClientNameBytes && name.front() != '-' &&
         name.find_first_not_of(kAllowed) == std::string_view::npos;
}

std::string_view name_of(GroupReason reason) { return kReasonNames[static_cast<std::size_t>(reason)]; }

void encode(Writer& out, const PlannedChange& plan) {
  encode(out.fixed(plan.ends), plan.next);
  write_ids(out, plan.absent);
}

PlannedChange decode_plan(Reader& in) { return {in.fixed<Digest>(), decode_configuration(in), read_ids(in)}; }

Digest PlannedChange::digest() const { return digest_of(Proposal(*this)); }

void encode(Writer& out, const Proposal& proposal) {
  out.u8(static_cast<std::uint8_t>(proposal.index()));
  if (const auto* plan = std::get_if<PlannedChange>(&proposal)) {
    encode(out, *plan);
  } else if (const auto* drop = std::get_if<DropPlan>(&proposal)) {
    out.fixed(drop->plan);
  } else if (const auto* add = std::get_if<AddClient>(&proposal)) {
    encode(out.text(add->name).u8(static_cast<std::uint8_t>(add->role)), add->keys);
  } else if (const auto* rotate = std::get_if<RotateClient>(&proposal)) {
    encode(out.text(rotate->name).u32(rotate->replaces.value), rotate->keys);
  } else {
    out.text(std::get<RevokeClient>(proposal).name);
  }
}

Proposal decode_proposal(Reader& in) {
  switch (in.u8()) {
    case 0: return decode_plan(in);
    case 1: return DropPlan{in.fixed<Digest>()};
    case 2: return AddClient{read_client_name(in), decode_role(in), decode_public_keys(in)};
    case 3: return RotateClient{read_client_name(in), KeyVersion(in.u32()), decode_public_keys(in)};
    case 4: return RevokeClient{read_client_name(in)};
    default: in.fail(); return DropPlan{};
  }
}

Digest digest_of(const Proposal& proposal) {
  Writer out;
  encode(out, proposal);
  return hash("proposal", out.bytes());
}

std::string describe(const Proposal& proposal) {
  if (const auto* plan = std::get_if<PlannedChange>(&proposal)) {
    return fmt::format("configuration {}: {} with {} replicas", plan->next.number, plan->next.engine,
                       plan->next.replicas.size());
  }
  if (const auto* add = std::get_if<AddClient>(&proposal)) {
    return fmt::format("add {} {}", name_of(add->role), add->name);
  }
  if (const auto* rotate = std::get_if<RotateClient>(&proposal)) return fmt::format("new keys for {}", rotate->name);
  if (const auto* revoke = std::get_if<RevokeClient>(&proposal)) return fmt::format("revoke {}", revoke->name);
  return "drop the planned change";
}

Statement ready_statement(const PlannedChange& plan, ReplicaId member, SequenceNumber readiness_check,
                          const Digest& root) {
  const Digest content = hash("ready", plan.digest().view(), root.view());
  return {StatementKind::ready, plan.ends,       {SignerRole::replica, member.value},
          ViewNumber(0),        readiness_check, content};
}

Bytes encode(const GroupCommand& command) {
  Writer out;
  out.u8(static_cast<std::uint8_t>(kApprove + command.index()));
  if (const auto* approve = std::get_if<Approve>(&command)) encode(out, approve->proposal);
  if (const auto* end = std::get_if<Reconfigure>(&command)) {
    encode(out.fixed(end->plan).u64(end->readiness_check.value).fixed(end->root), end->ready);
  }
  return out.take();
}

Bytes encode(const GroupResult& result) {
  Writer out;
  out.u8(kGroupResult).u8(static_cast<std::uint8_t>(result.reason)).u32(result.approvals);
  write_ids(out, result.missing);
  return out.take();
}

bool is_group_command(ByteView command) {
  return !command.empty() && command[0] >= kApprove && command[0] <= kReconfigureCommand;
}

std::optional<GroupCommand> decode_group_command(ByteView bytes) {
  if (!is_group_command(bytes)) return std::nullopt;
  Reader in(bytes.subspan(1));
  GroupCommand command = ReadinessCheck{};
  if (bytes[0] == kApprove) command = Approve{decode_proposal(in)};
  if (bytes[0] == kReconfigureCommand) {
    command = Reconfigure{in.fixed<Digest>(), SequenceNumber(in.u64()), in.fixed<Digest>(), decode_signatures(in)};
  }
  if (!in.finished()) return std::nullopt;
  return command;
}

std::optional<GroupResult> decode_group_result(ByteView bytes) {
  Reader in(bytes);
  if (in.u8() != kGroupResult) return std::nullopt;
  const std::uint8_t reason = in.u8();
  GroupResult result{static_cast<GroupReason>(reason), in.u32(), read_ids(in)};
  if (reason >= kReasonNames.size() || !in.finished()) return std::nullopt;
  return result;
}

}  // namespace breakwater
