#include "replica/transfer/state_transfer.hpp"

#include "replica/message_sender.hpp"

namespace breakwater {

std::optional<RejectReason> StateTransfer::admit(const Message& message) const {
  if (const auto* request = dynamic_cast<const StateRequest*>(&message)) return StateSource::admit(*request);
  if (const auto* answer = dynamic_cast<const StateAnswer*>(&message)) return fetcher_.admit(*answer);
  return RejectReason::unexpected_message;
}

std::expected<StateSource::Answer, StoreError> StateTransfer::answer(const StateRequest& request, bool with_parts) {
  auto answer = source_.answer(request, with_parts);
  if (answer) sender_.send(request.sender(), answer->message);
  return answer;
}

void StateTransfer::tick() {
  source_.tick();
  fetcher_.tick();
}

std::expected<void, StoreError> StateTransfer::hold(SequenceNumber sequence, const StateNodes& nodes, bool is_whole) {
  auto frozen = store_.freeze(Table::leaves);
  if (!frozen) return std::unexpected(frozen.error());
  source_.add({sequence, nodes, std::move(*frozen), is_whole});
  return {};
}

std::expected<std::optional<StateTransfer::FetchResult>, StoreError> StateTransfer::run() {
  if (is_over_) return std::nullopt;
  if (fetcher_.has_staged()) {
    std::vector<Record> staged = fetcher_.take_staged();
    if (auto kept = store_.commit(staged); !kept) {
      fetcher_.put_back(std::move(staged));
      return std::unexpected(kept.error());
    }
  }
  const auto state = fetcher_.advance(source_.latest(), store_);
  if (!state) return std::unexpected(state.error());
  for (const StateFetcher::Outgoing& outgoing : fetcher_.take_requests()) sender_.send(outgoing.to, outgoing.request);
  if (*state == StateFetcher::State::working) return std::nullopt;
  is_over_ = true;
  return FetchResult{fetcher_.target()->sequence, *state == StateFetcher::State::complete};
}

void StateTransfer::fetch(const Fetch& target) {
  is_over_ = false;
  fetcher_.start(target);
}

void StateTransfer::installed() {
  source_.clear();
  fetcher_.stop();
  is_over_ = true;
}

}  // namespace breakwater
