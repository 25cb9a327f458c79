#include "replica/audit/audit.hpp"

namespace breakwater::audit {

const Chain* Report::chain_of(const pbft::Evidence& proof) const {
  for (const std::optional<Chain>* known : {&chain, &abandoned_chain}) {
    if (*known && (*known)->named(proof.first.statement.cluster) != nullptr) return &**known;
  }
  return nullptr;
}

void Report::name_accused() {
  accused.clear();
  accused_before.clear();
  for (const pbft::Evidence& proof : evidence) {
    const bool has_ended = chain && proof.first.statement.cluster != chain->latest().name;
    (has_ended ? accused_before : accused).insert(proof.accused());
  }
}

}  // namespace breakwater::audit
