#include "bench/replay/bookmark.hpp"

#include <fmt/format.h>

#include <sstream>

#include "sdk/config/user_error.hpp"

namespace breakwater {

namespace {

// A claim skips this many tokens, so that no call of an earlier run can act any more. That run may have gone on for
// two more windows of calls since the bookmark was read.
constexpr std::size_t kTokensSkipped = 3 * Bookmark::kMaxOpenCalls;

// Returns nothing for a refusal.
std::optional<booking::JobView> job_in(const Bytes& bytes) {
  const std::optional<booking::Result> result = booking::decode_result(bytes);
  const auto* const job = result && result->accepted ? std::get_if<booking::JobView>(&result->view) : nullptr;
  return job == nullptr ? std::nullopt : std::optional(*job);
}

UserError cannot_go_on(std::string_view why) {
  return UserError(
      fmt::format("this file was replayed here before, but {}; to book it again, give a new --id-prefix", why));
}

}  // namespace

std::vector<Bytes> Bookmark::claim() const {
  std::vector<Bytes> commands{booking::encode(booking::ShowJob{job_})};
  if (state_ == State::unread) return commands;
  const std::size_t moves = token_ == 0 ? 1 : kTokensSkipped;  // the first run has no other to fence
  for (std::size_t i = 0; i < moves; ++i) commands.append_range(move_from(token_ + i, before_));
  return commands;
}

// If an earlier run has moved the bookmark since it was read, the claim may have written an old number. So it repeats.
void Bookmark::on_claim(std::span<const Bytes> results) {
  const booking::JobView before = job_in(results.front()).value_or(booking::JobView{});
  const bool is_as_read = state_ == State::read && before.token == token_;
  if (!is_as_read) read(before);

  bool has_moved = false;
  for (std::size_t at = kCommandsToMove; at < results.size(); at += kCommandsToMove) {
    const std::optional<booking::JobView> acquired = job_in(results[at]);
    if (acquired) token_ = acquired->token;
    has_moved |= acquired.has_value();
  }
  if (is_as_read && !has_moved)
    throw UserError(
        "the group has no room for another job, in which `replay` notes its progress; --desks 2 needs none, but keeps "
        "no order");
  const bool is_finished = !has_moved && token_ > 0 && before_.lines == all_lines_;
  state_ = is_as_read || is_finished ? State::claimed : State::read;
}

void Bookmark::read(const booking::JobView& job) {
  token_ = job.token;
  if (token_ == 0) return;
  if (!job.lease) throw cannot_go_on("the note of its progress has expired, after a restore or a year");

  std::istringstream note(job.lease->candidate);
  std::string order;
  if (!(note >> before_.lines >> before_.doubtful >> order) || before_.lines > all_lines_)
    throw cannot_go_on(fmt::format("somebody else has taken the job {}", job_));
  before_.had_other_order = order != order_ && before_.lines > 0;
  if (before_.had_other_order && before_.lines < all_lines_)
    throw UserError("a run of these lines in another order is not finished; replay the file as it was then");
}

std::vector<Bytes> Bookmark::move_from(booking::Token token, const Progress& progress) const {
  const std::string note = fmt::format("{} {} {}", progress.lines, progress.doubtful, order_);
  return {booking::encode(booking::Release{job_, token}),
          booking::encode(booking::Acquire{job_, note, booking::kMaxTtlSeconds})};
}

bool Bookmark::has_moved(std::span<const Bytes> results) { return job_in(results.front()).has_value(); }

booking::Fence Bookmark::fence_after(const Bytes& result) {
  const booking::JobView job = job_in(result).value_or(booking::JobView{});
  return {job.job, job.token};
}

}  // namespace breakwater
