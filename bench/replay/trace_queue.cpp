// A client may cause only kMaxExtraWork in one slot, and a stay that exceeds it must not be overtaken by a cheaper one.
// The group starts a call of several commands only if half of that work is left. So the lines of a call need at most
// that half in the worst case, or the call has a single line. If that line runs out of work, none is left for the later
// calls of its request either, and no other request is in flight. It is then sent again before them.
#include "bench/replay/trace_queue.hpp"

#include <algorithm>

#include "booking/limits.hpp"
#include "core/request.hpp"
#include "core/sessions/call.hpp"

namespace breakwater {

TraceQueue::TraceQueue(const Trace& trace, std::vector<std::uint32_t> lines, std::optional<Bookmark> bookmark,
                       Options options, LoadTotals& totals)
    : trace_(trace),
      lines_(std::move(lines)),
      bookmark_(std::move(bookmark)),
      options_(std::move(options)),
      totals_(totals),
      own_(trace, options_.desk) {}

// --- sending

std::optional<TraceQueue::Request> TraceQueue::take() {
  if (is_stopped_ || requests_.size() >= options_.outstanding) return std::nullopt;
  const bool has_unsent = std::ranges::contains(calls_, Call::State::unsent, &Call::state);
  if ((has_unsent || !is_ready()) && !requests_.empty()) return std::nullopt;
  if (has_unsent) return take_unsent_calls();

  if (!is_ready()) {
    std::vector<Bytes> commands = bookmark_->claim();
    commands.insert(commands.begin(), encode(CallHeader{static_cast<std::uint16_t>(commands.size())}));
    return send({}, std::move(commands));
  }
  if (std::optional<Request> request = take_look_ups()) return request;
  add_calls();
  return take_unsent_calls();
}

TraceQueue::Request TraceQueue::send(SentRequest sent, std::vector<Bytes> commands) {
  sent.commands = commands.size();
  const bool has_calls = sent.look_ups.empty();
  requests_.emplace(++request_count_, std::move(sent));
  return {request_count_, std::move(commands), has_calls};
}

// It looks only a little ahead, so that the answers are still true when their lines go.
std::optional<TraceQueue::Request> TraceQueue::take_look_ups() {
  constexpr std::size_t kMinAhead = 2048, kMaxAhead = 4096;
  if (next_look_up_ >= next_ + kMinAhead) return std::nullopt;
  SentRequest sent;
  std::vector<Bytes> commands;
  for (; next_look_up_ < std::min(lines_.size(), next_ + kMaxAhead) && commands.size() < kMaxCommandsPerRequest;
       ++next_look_up_) {
    const std::uint32_t line = lines_[next_look_up_];
    if (!own_.take_look_up(line)) continue;
    sent.look_ups.push_back(line);
    commands.push_back(booking::encode(booking::Show{{}, {}, trace_.booking_of(line)}));
  }
  return commands.empty() ? std::nullopt : std::optional(send(std::move(sent), std::move(commands)));
}

// Makes the calls of one request.
void TraceQueue::add_calls() {
  constexpr std::uint64_t kMaxVoyages = kMaxExtraWork / 4 / booking::kWorkPerVoyage;  // about what one slot takes
  if (std::ranges::any_of(calls_, [](const Call& call) { return call.work > 0; })) return;
  const std::size_t others = 1 + (bookmark_ ? Bookmark::kCommandsToMove : 0);

  std::size_t lines = 0, commands = 0;
  for (std::uint64_t voyages = 0; lines < options_.bundle && commands + others < kMaxCommandsPerRequest &&
                                  voyages < kMaxVoyages && (!bookmark_ || calls_.size() < Bookmark::kMaxOpenCalls);) {
    Call call = make_call(std::min(options_.bundle - lines, kMaxCommandsPerRequest - commands - others), voyages);
    if (call.commands.size() == 1) return count(call);
    lines += call.lines.size();
    commands += call.commands.size();
    calls_.push_back(std::move(call));
    if (!bookmark_ || calls_.back().work == 0) return;
  }
}

// Adds the voyages of its lines, beyond the first of each, to `voyages`.
TraceQueue::Call TraceQueue::make_call(std::size_t max_lines, std::uint64_t& voyages) {
  Call call{{Bytes()}, {}};
  const std::uint64_t sequence = bookmark_ ? 0 : request_count_;
  const booking::Guard guard{bookmark_ ? std::optional(bookmark_->fence()) : std::nullopt};
  const std::size_t first = next_;
  for (; next_ < lines_.size() && call.lines.size() < max_lines; ++next_) {
    const std::uint32_t line = lines_[next_];
    const OwnBookings::Verdict verdict = own_.judge(line, sequence);
    if (verdict == OwnBookings::Verdict::wait) break;
    if (verdict == OwnBookings::Verdict::refuse) {
      ++call.refused;
      continue;
    }

    const TraceEvent event = trace_.event(line, guard);
    const std::uint64_t work = worst_work_of(event);
    if (!call.lines.empty() && call.work + work > kMaxExtraWork / 2) break;
    call.work += work;
    voyages += event.voyages.size() - 1;
    call.commands.push_back(booking::encode(event.command));
    call.lines.push_back(line);
    own_.on_sent(line, sequence);
  }

  // A line that may run out of work counts only with the next call, so that a later run would send it again.
  const bool has_news = next_ > first || (next_ == lines_.size() && noted_ < next_);
  if (has_news) noted_ = bookmark_ && call.may_lack_work() ? call.lines.front() : next_;
  if (bookmark_ && has_news) call.commands.append_range(bookmark_->move({noted_, own_.doubtful_lines()}));
  call.commands.front() = encode(CallHeader{static_cast<std::uint16_t>(call.commands.size() - 1)});
  return call;
}

// The search for a free suite may check each suite on each voyage, and that for a stay that changes suites does so
// twice more.
std::uint64_t TraceQueue::worst_work_of(const TraceEvent& event) const {
  if (event.voyages.size() == 1) return 0;
  const std::uint64_t steps = 3 * std::uint64_t{options_.suites(event.suite_class)};
  return event.voyages.size() *
         (booking::kWorkPerVoyage + booking::kWorkPerSplitVoyage + steps / booking::kSearchStepsPerWork + 1);
}

std::optional<TraceQueue::Request> TraceQueue::take_unsent_calls() {
  SentRequest sent;
  std::vector<Bytes> commands;
  for (Call& call : calls_) {
    if (call.state != Call::State::unsent) continue;
    if (commands.size() + call.commands.size() > kMaxCommandsPerRequest) break;
    call.state = Call::State::sent;
    commands.append_range(call.commands);
    sent.calls.push_back(&call);
  }
  if (commands.empty()) return std::nullopt;
  sent.is_next = sent.calls.front() == &calls_.front();
  return send(std::move(sent), std::move(commands));
}

// --- answers

void TraceQueue::on_answer(std::uint64_t number, const Answer& answer) {
  const SentRequest sent = std::move(requests_.extract(number).mapped());
  if (answer.results.size() != sent.commands) {
    is_stopped_ = true;
    for (Call* const call : sent.calls) call->state = answer.was_sent ? Call::State::sent : Call::State::unsent;
    return;
  }

  if (!sent.calls.empty()) return on_calls(sent, answer);
  if (sent.look_ups.empty()) return on_claim(answer.results);
  for (std::size_t i = 0; i < sent.look_ups.size(); ++i)
    own_.on_look_up(sent.look_ups[i], booking::decode_result(answer.results[i]).value_or(booking::Result{}));
}

static bool has_executed(const Bytes& header_result) {
  return decode_call_result(header_result).value_or(CallResult{}).status == CallStatus::executed;
}

void TraceQueue::on_claim(std::span<const Bytes> results) {
  if (!has_executed(results.front())) return;
  bookmark_->on_claim(results.subspan(1));
  if (!bookmark_->is_claimed()) return;
  next_ = next_look_up_ = noted_ = before().lines;
  if (next_ < lines_.size()) own_.note_earlier(next_, before().doubtful);
}

void TraceQueue::on_calls(const SentRequest& sent, const Answer& answer) {
  bool is_taken_over = false;
  std::span<const Bytes> rest = answer.results;
  for (Call* const call : sent.calls) {
    const std::span<const Bytes> results = rest.first(call->commands.size());
    rest = rest.subspan(results.size());
    const bool has_run = has_executed(results.front());
    const bool is_fenced =
        has_run && call->moves_bookmark() && !Bookmark::has_moved(results.last(Bookmark::kCommandsToMove));
    is_taken_over |= is_fenced && sent.is_next && call == sent.calls.front();

    call->state = has_run && !is_fenced ? Call::State::executed : Call::State::unsent;
    call->results.assign(results.begin() + 1, results.end());
    call->latency = answer.latency;
  }
  settle();
  if (is_taken_over) throw UserError("another replay of this file has taken over, and finishes it");
}

void TraceQueue::settle() {
  while (!calls_.empty() && calls_.front().state == Call::State::executed) {
    Call& call = calls_.front();
    const bool may_lack_work = call.may_lack_work() && call.moves_bookmark();
    const auto result = may_lack_work ? booking::decode_result(call.results.front()) : std::nullopt;
    if (result && result->reason == booking::Reason::too_much_at_once) {
      // Alone in its call, the line gets a slot's whole work. The bookmark has moved, so it needs the next token.
      const booking::Guard guard{Bookmark::fence_after(call.results.back())};
      call.commands = {encode(CallHeader{}), booking::encode(trace_.event(call.lines.front(), guard).command)};
      call.state = Call::State::unsent;
      return;
    }
    count(call);
    calls_.pop_front();
  }
}

void TraceQueue::count(const Call& call) {
  totals_.commands += call.lines.size() + call.refused;
  if (call.refused > 0) totals_.refused[std::string(name_of(booking::Reason::unknown_booking))] += call.refused;
  if (!call.lines.empty()) totals_.latency_us.add(static_cast<std::uint64_t>(call.latency.count()), call.lines.size());
  for (std::size_t i = 0; i < call.lines.size(); ++i) {
    const std::optional<booking::Result> result = booking::decode_result(call.results[i]);
    own_.on_result(call.lines[i], result.value_or(booking::Result{}));
    if (!result) ++totals_.unknown;
    else if (result->accepted) ++totals_.accepted;
    else ++totals_.refused[std::string(name_of(result->reason))];
  }
}

void TraceQueue::give_up() {
  is_stopped_ = true;
  for (Call& call : calls_) {
    if (call.state == Call::State::executed) count(call);
    if (call.state == Call::State::sent) totals_.give_up(call.lines.size());
    call.state = Call::State::unsent;
  }
}

}  // namespace breakwater
