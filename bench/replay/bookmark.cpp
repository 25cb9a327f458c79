#include "bench/replay/bookmark.hpp"

#include <fmt/format.h>

#include "core/text/whole_number.hpp"
#include "sdk/config/user_error.hpp"

namespace breakwater {

namespace {

constexpr std::string_view kLookAlike = " and a look-alike";
// A claim skips this many tokens, so that no call of an earlier run can act any more.
constexpr std::size_t kTokensSkipped = 3 * Bookmark::kMaxOpenCalls;

// Returns nothing for a refusal.
std::optional<booking::JobView> job_in(const Bytes& bytes) {
  const std::optional<booking::Result> result = booking::decode_result(bytes);
  const auto* const job = result && result->accepted ? std::get_if<booking::JobView>(&result->view) : nullptr;
  return job == nullptr ? std::nullopt : std::optional(*job);
}

UserError cannot_go_on(std::string_view why) {
  return UserError(fmt::format("this file was replayed here before, but {}; to book it again, give --id-prefix", why));
}

}  // namespace

std::vector<Bytes> Bookmark::claim() const {
  std::vector<Bytes> commands{booking::encode(booking::ShowJob{job_})};
  const std::size_t moves = state_ == State::unread ? 0 : token_ == 0 ? 1 : kTokensSkipped;
  for (std::size_t i = 0; i < moves; ++i) commands.append_range(move_from(token_ + i, std::to_string(lines_before_)));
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
    throw UserError("the group has no room for another job, in which `replay` notes its progress; give --desks 2");
  const bool is_finished = !has_moved && token_ > 0 && lines_before_ == all_lines_;
  state_ = is_as_read || is_finished ? State::claimed : State::read;
}

void Bookmark::read(const booking::JobView& job) {
  token_ = job.token;
  if (token_ == 0) return;
  if (!job.lease) throw cannot_go_on("a restore, or a year's time, has ended the group's note of how far");

  const std::string_view note = job.lease->candidate;
  const std::optional<std::uint64_t> lines = whole_number(note.substr(0, note.find(' ')));
  if (!lines || *lines > all_lines_) throw cannot_go_on(fmt::format("somebody else has taken the job {}", job_));
  lines_before_ = *lines;
  if (note.ends_with(kLookAlike) && lines_before_ < all_lines_)
    throw cannot_go_on("the group had bookings like the file's already, and they cannot be told apart any more");
}

std::vector<Bytes> Bookmark::move_from(booking::Token token, const std::string& note) const {
  return {booking::encode(booking::Release{job_, token}),
          booking::encode(booking::Acquire{job_, note, booking::kMaxTtlSeconds})};
}

std::vector<Bytes> Bookmark::move(std::size_t lines, bool has_look_alike) {
  return move_from(token_++, fmt::format("{}{}", lines, has_look_alike ? kLookAlike : ""));
}

bool Bookmark::has_moved(std::span<const Bytes> results) { return job_in(results.front()).has_value(); }

booking::Fence Bookmark::fence_after(const Bytes& result) {
  const booking::JobView job = job_in(result).value_or(booking::JobView{});
  return {job.job, job.token};
}

}  // namespace breakwater
