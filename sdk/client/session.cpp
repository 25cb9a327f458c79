#include "sdk/client/session.hpp"

#include <algorithm>

#include "core/sessions/call.hpp"

namespace breakwater {

namespace {
constexpr auto kQuestionPause = std::chrono::milliseconds(250);  // between status queries, which may be lost
constexpr auto kWaitForQuorum = std::chrono::milliseconds(100);  // wait for more answers, as one replica may be behind

bool is_late(const RequestOutcome& outcome) {
  return !outcome.results.empty() &&
         decode_call_result(outcome.results.front()) == CallResult{CallStatus::deadline_passed};
}
}  // namespace

void ClientSession::submit(std::vector<Bytes> commands, Clock::time_point now, Clock::duration timeout,
                           ClientProxy::Done done, std::optional<Clock::duration> grace) {
  ++outstanding_;
  std::uint64_t work = kMinRequestWork + kMaxRequestHeadBytes;
  for (const Bytes& command : commands) work += 4 + command.size();
  waiting_.push_back({std::move(commands), now, now + timeout, std::move(done), std::min(work, kCreditWindow), grace});
}

std::expected<void, std::string> ClientSession::drive(Clock::time_point now) {
  give_up(now, now);
  if (waiting_.empty()) return {};
  if (!spent_) ask_for_spent(now);
  while (spent_ && !waiting_.empty() && work_in_flight_ + waiting_.front().work <= kCreditWindow) {
    const auto number = numbers_.take(*spent_);
    if (!number) {
      give_up(now, Clock::time_point::max());
      return std::unexpected(number.error());
    }
    if (!*number) break;
    Waiting request = std::move(waiting_.front());
    waiting_.pop_front();
    send(**number, std::move(request), now);
  }
  return {};
}

void ClientSession::ask_for_spent(Clock::time_point now) {
  if (is_asking_) spent_ = client_.spent(now >= first_question_ + kWaitForQuorum);
  else first_question_ = now;
  if (spent_) {
    is_asking_ = false;
    answered_at_ = now;
    time_of_answer_ = client_.group_time();
  } else if (!is_asking_ || now >= next_question_) {
    if (is_asking_) client_.announce_again();
    else client_.announce();
    is_asking_ = true;
    next_question_ = now + kQuestionPause;
  }
}

void ClientSession::give_up(Clock::time_point now, Clock::time_point latest_deadline) {
  std::vector<Waiting> late;
  const auto is_overdue = [&](const Waiting& request) { return request.deadline <= latest_deadline; };
  std::ranges::copy_if(waiting_, std::back_inserter(late), is_overdue);
  std::erase_if(waiting_, is_overdue);
  for (const Waiting& request : late) {
    --outstanding_;
    RequestOutcome outcome{};
    outcome.latency = std::chrono::duration_cast<std::chrono::microseconds>(now - request.submitted);
    request.done(outcome);
  }
}

void ClientSession::set_deadlines(Waiting& request, Clock::time_point now) {
  const Clock::time_point end = std::min(request.deadline, now + kLongestDeadline) + *request.grace;
  const AgreedTime deadline = time_of_answer_.plus((end - answered_at_) / std::chrono::microseconds(1));
  latest_deadline_ = std::max(latest_deadline_, deadline);
  for (std::size_t at = 0; at < request.commands.size();) {
    CallHeader header = decode_call_header(request.commands[at]).value();
    header.deadline = deadline;
    request.commands[at] = encode(header);
    at += 1 + header.commands;
  }
}

void ClientSession::send(RequestNumber number, Waiting waiting, Clock::time_point now) {
  if (waiting.grace) set_deadlines(waiting, now);
  const auto request = std::make_shared<const Waiting>(std::move(waiting));
  const auto queued = std::chrono::duration_cast<std::chrono::microseconds>(now - request->submitted);
  work_in_flight_ += request->work;
  client_.submit(number, request->commands, now, request->deadline - now,
                 [this, number, queued, request](RequestOutcome outcome) {
                   outcome.latency += queued;  // latency counts from submit()
                   numbers_.release(number);
                   work_in_flight_ -= request->work;
                   const bool is_reused = outcome.status == ReplyStatus::number_reused;
                   if (is_reused || outcome.status == ReplyStatus::expired) {  // another process has used more numbers
                     numbers_.collided(number);
                     client_.use_session(numbers_.session());
                     spent_.reset();
                   }
                   if (request->grace && is_late(outcome)) spent_.reset();  // so it asks for the group's time again
                   if (is_reused) return waiting_.push_front(*request);
                   --outstanding_;
                   request->done(std::move(outcome));
                 });
}

}  // namespace breakwater
