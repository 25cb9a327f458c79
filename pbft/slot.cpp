#include "pbft/slot.hpp"

#include "core/mutant.hpp"
namespace breakwater::pbft {

namespace {

bool counts_each_voter_once() { return !mutant(Mutant::duplicate_signers); }
bool votes_must_match_view() { return !mutant(Mutant::match_ignores_view); }
bool votes_must_match_digest() { return !mutant(Mutant::match_ignores_digest); }

}  // namespace

void keep_vote(Slot::Votes& votes, const SignedStatement& vote) {
  ReplicaId voter(vote.statement.signer.id);
  while (!counts_each_voter_once() && votes.contains(voter)) voter = ReplicaId(voter.value + kMaxSigners);
  votes[voter] = vote;
}

std::vector<Certificate::Entry> matching(const Slot::Votes& votes, ViewNumber view, const Digest& digest) {
  std::vector<Certificate::Entry> entries;
  for (const auto& [voter, vote] : votes) {
    if (vote.statement.view != view && votes_must_match_view()) continue;
    if (vote.statement.digest != digest && votes_must_match_digest()) continue;
    entries.push_back({ReplicaId(vote.statement.signer.id), vote.signature});
  }
  return entries;
}

std::size_t prepares_needed(const Config& config) {
  return config.quorums.quorum - (mutant(Mutant::prepared_early) ? 2 : 1);
}

bool may_prepare(ReplicaId replica, ViewNumber view, const Config& config) {
  return replica != config.primary_of(view) || mutant(Mutant::primary_prepare_counted);
}

std::size_t commits_needed(const Config& config) {
  return config.quorums.quorum - (mutant(Mutant::commit_at_2f) ? 1 : 0);
}

std::optional<Certificate> commit_certificate(const Slot::Votes& commits, Statement subject, const Config& config) {
  std::vector<Certificate::Entry> votes = matching(commits, subject.view, subject.digest);
  if (votes.size() < commits_needed(config)) return std::nullopt;
  votes.resize(commits_needed(config));
  subject.kind = StatementKind::commit;
  return Certificate{without_signer(subject), std::move(votes)};
}

std::size_t checkpoints_needed(const Config& config) {
  return mutant(Mutant::stable_at_f_plus_1) ? config.quorums.weak : config.quorums.quorum;
}

bool has_voted(const Slot::Votes& votes, const StatementMessage& vote) {
  const auto held = votes.find(vote.sender());
  return held != votes.end() && held->second.statement.view == vote.view() && counts_each_voter_once();
}

bool follows_in_order(SequenceNumber n, SequenceNumber last) {
  return n == last.next() || mutant(Mutant::out_of_order);
}

}  // namespace breakwater::pbft
