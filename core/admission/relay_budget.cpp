#include "core/admission/relay_budget.hpp"

#include <algorithm>
#include <utility>

#include "core/mutant.hpp"

namespace breakwater {

namespace {

// Relays may use one in this many tokens of the receiver's bucket. The rest is for repeated relays and late votes.
constexpr int kRelayShare = 4;

TokenBuckets::Time price_of_relay(const Request& request) { return InputWork{request.body.size()}.price(); }

}  // namespace

bool RelayBudget::allows(ClientId client) const {
  return sum_ < TokenBuckets::kCapacity / kRelayShare || !debts_.contains(client) || mutant(Mutant::relays_unbounded);
}

void RelayBudget::relayed(const Request& request) {
  debts_[request.client] += price_of_relay(request);
  sum_ += price_of_relay(request);
}

void RelayBudget::executed(const Request& request) {
  if (const auto debt = debts_.find(request.client); debt != debts_.end()) repay(debt, price_of_relay(request));
}

void RelayBudget::tick(TokenBuckets::Time now) {
  const TokenBuckets::Time tokens =
      (now - std::exchange(last_tick_, now)) / (kRelayShare * TokenBuckets::kTimePerToken);
  const TokenBuckets::Time share = tokens / std::max<TokenBuckets::Time>(1, std::ssize(debts_));
  for (auto debt = debts_.begin(); debt != debts_.end();) debt = repay(debt, share);
}

// Returns the next debt.
RelayBudget::Debts::iterator RelayBudget::repay(Debts::iterator debt, TokenBuckets::Time tokens) {
  const TokenBuckets::Time repaid = std::min(debt->second, tokens);
  debt->second -= repaid;
  sum_ -= repaid;
  return debt->second == 0 ? debts_.erase(debt) : std::next(debt);
}

}  // namespace breakwater
