// The action `mutate`: one field of a message gets another value.
#pragma once

#include "crypto/batch.hpp"
#include "faults/adversary/pbft/byzantine_signer.hpp"
#include "faults/adversary/rule.hpp"

namespace breakwater::adversary {

// Offer it each field of a message under its name. It changes the one that the rule names. The rule must outlive it.
class Mutation {
 public:
  Mutation(const Rule& rule, std::string_view field) : rule_(rule), field_(field) {}
  bool has_changed() const { return has_changed_; }

  // Numbers wrap around.
  void apply(std::string_view name, std::uint64_t& number) {
    if (name == field_) set(number, rule_.value.value_or(number + static_cast<std::uint64_t>(rule_.by)));
  }
  void apply(std::string_view name, bool& flag) {
    if (name == field_) set(flag, rule_.value ? *rule_.value != 0 : flag != (rule_.by != 0));
  }
  // The first eight bytes count as a number. A value replaces the whole digest.
  void apply(std::string_view name, Digest& digest) {
    if (name != field_) return;
    std::uint64_t number = Reader(digest.view()).u64();
    apply(name, number);
    Digest changed = rule_.value ? kNullDigest : digest;
    if (rule_.value != 0U) std::ranges::copy(Writer().u64(number).take(), changed.bytes.begin());
    set(digest, changed);
  }
  // A list loses items at its end, or repeats its last item once.
  template <class T>
  void apply(std::string_view name, std::vector<T>& list) {
    if (name != field_ || list.empty()) return;
    const auto size = static_cast<std::int64_t>(list.size());
    const auto wanted = rule_.value.value_or(static_cast<std::uint64_t>(size + std::clamp(rule_.by, -size, size)));
    has_changed_ |= wanted != list.size();
    list.resize(std::min<std::uint64_t>(wanted, list.size() + 1), T(list.back()));
  }
  // The fields "time" and "requests". No message can carry an empty batch, so one without requests becomes null.
  void apply(BatchPtr& batch) {
    if (batch == nullptr) return;
    AgreedTime time = batch->time;
    std::vector<RequestPtr> requests = batch->requests;
    apply("time", time.value);
    apply("requests", requests);
    if (requests.empty()) batch = nullptr;
    else if (time != batch->time || requests != batch->requests) batch = make_batch(time, std::move(requests));
  }

 private:
  template <class T>
  void set(T& field, const T& value) {
    has_changed_ |= field != value;
    field = value;
  }

  const Rule& rule_;
  const std::string_view field_;
  bool has_changed_ = false;
};

// These return a copy of a replica's own message, with the mutation applied. A PBFT message is signed again.
MessagePtr mutate_pbft(const MessagePtr& message, Mutation& mutation, const ByzantineSigner& signer);
MessagePtr mutate_raft(const MessagePtr& message, Mutation& mutation);

}  // namespace breakwater::adversary
