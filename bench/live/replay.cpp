#include "bench/live/replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "admin/interrupts.hpp"
#include "admin/progress.hpp"
#include "booking/limits.hpp"
#include "core/text/plural.hpp"
#include "crypto/transport_key.hpp"
#include "sdk/client/private_numbers.hpp"

namespace breakwater {

// The client, from 0, that sends the events of a booking. For an id of digits, it is that number modulo `desks`.
static std::size_t desk_of(const booking::BookingId& booking, std::size_t desks) {
  std::size_t desk = 0;
  for (const char c : booking)
    desk = (desk * 10 + static_cast<std::size_t>(c >= '0' && c <= '9' ? c - '0' : c)) % desks;
  return desk;
}

void TraceReplay::count(const RequestOutcome& outcome, std::size_t sent) {
  totals_.latency_us.add(static_cast<std::uint64_t>(outcome.latency.count()), sent);
  if (outcome.status != ReplyStatus::executed) return totals_.give_up(sent);
  totals_.commands += sent;
  for (const Bytes& bytes : outcome.results) {
    const auto result = booking::decode_result(bytes);
    if (!result) ++totals_.unknown;
    else if (result->accepted) ++totals_.accepted;
    else ++totals_.refused[std::string(name_of(result->reason))];
  }
}

TraceReplay::TraceReplay(const ClusterDir& cluster, std::chrono::milliseconds timeout, const ReplayArguments& arguments,
                         const Trace& trace, Capacities capacities)
    : timeout_(timeout),
      arguments_(arguments),
      trace_(trace),
      capacities_(std::move(capacities)),
      io_(make_client_io()),
      operator_(cluster, "operator", io_) {
  for (std::uint32_t d = 0; d < arguments.desks; ++d) {
    desks_.push_back(std::make_unique<ClusterClient>(cluster, fmt::format("desk-{}", d + 1), io_,
                                                     std::make_shared<PrivateNumbers>(random_u64)));
    clients_.push_back(desks_.back().get());
  }
}

std::optional<std::vector<Bytes>> TraceReplay::ask(std::vector<Bytes> commands) {
  std::optional<std::vector<Bytes>> results;
  operator_.submit(std::move(commands), timeout_, [&](const RequestOutcome& outcome) {
    if (outcome.status == ReplyStatus::executed) results = outcome.results;
  });
  while (operator_.outstanding() > 0 && !was_interrupted()) poll_clients({&operator_});
  return results;
}

bool TraceReplay::check_capacities(const std::string& voyage, const std::set<std::string>& classes) {
  std::map<std::string, std::uint32_t> suites;
  for (booking::Show show{voyage, {}, {}};;) {
    const auto results = ask({booking::encode(show)});
    const auto result = results ? booking::decode_result(results->front()) : std::nullopt;
    const auto* const page = result ? std::get_if<booking::VoyageView>(&result->view) : nullptr;
    if (page == nullptr) return false;
    for (const booking::SuiteView& suite : page->suites) ++suites[suite.suite_class];
    if (!page->has_more) break;
    show.after = page->suites.back().suite;
  }

  for (const std::string& suite_class : classes) {
    if (suites[suite_class] == capacities_.given(suite_class)) continue;
    throw UserError(
        fmt::format("class {} of voyage {} exists with {}, but --capacity says {}; correct that, or leave it out",
                    suite_class, voyage, plural(suites[suite_class], "suite"), capacities_.of(suite_class)));
  }
  return true;
}

static UserError cannot_open(booking::Reason reason) {
  return UserError(fmt::format("a class could not be opened ({}); {}", name_of(reason),
                               reason == booking::Reason::capacity_reached
                                   ? "raise max_suites with 'group change --set'"
                                   : "use shorter names, or fewer suites (--capacity)"));
}

bool TraceReplay::open_voyages() {
  const std::vector<std::pair<std::string, std::string>> classes = trace_.classes_by_voyage();
  std::map<std::string_view, std::uint64_t> suites_of;  // by voyage; an earlier replay may have opened them all
  for (const auto& [voyage, suite_class] : classes) suites_of[voyage] += capacities_.of(suite_class);

  std::map<std::string, std::set<std::string>> existing;  // by voyage: the classes whose size --capacity names
  std::vector<Bytes> again;  // sent one by one, because a voyage with more classes costs more work
  for (auto next = classes.begin(); (next != classes.end() || !again.empty()) && !was_interrupted();) {
    std::vector<Bytes> bundle;
    if (next == classes.end()) {
      bundle.push_back(std::move(again.back()));
      again.pop_back();
    }
    for (std::uint64_t work = 0; next != classes.end() && bundle.size() < kOpensPerRequest; ++next) {
      const auto& [voyage, suite_class] = *next;
      const std::uint32_t suites = capacities_.of(suite_class);
      work += booking::work_to_open(suites, suites_of[voyage]);
      if (work > kMaxExtraWork) break;
      bundle.push_back(booking::encode(booking::Open{voyage, suite_class, suites, {}}));
    }
    const std::optional<std::vector<Bytes>> results = ask(bundle);
    if (!results) return false;
    for (std::size_t i = 0; i < std::min(results->size(), bundle.size()); ++i) {
      const auto result = booking::decode_result((*results)[i]);
      if (!result || result->accepted || result->reason == booking::Reason::voyage_closed) continue;
      const auto command = booking::decode_command(bundle[i]);
      const auto* const open = command ? std::get_if<booking::Open>(&*command) : nullptr;
      if (result->reason == booking::Reason::too_much_at_once && bundle.size() > 1) again.push_back(bundle[i]);
      else if (result->reason != booking::Reason::voyage_exists || open == nullptr) throw cannot_open(result->reason);
      else if (capacities_.given(open->suite_class)) existing[open->voyage].insert(open->suite_class);
      else has_classes_of_unknown_size_ = true;
    }
  }
  return !was_interrupted() && std::ranges::all_of(existing, [&](const auto& voyage) {
    return check_capacities(voyage.first, voyage.second);
  });
}

void TraceReplay::run() {
  std::vector<Share> shares(desks_.size());
  for (std::uint32_t i = 0; i < trace_.size(); ++i)
    shares[desk_of(trace_.booking_of(i), desks_.size())].unqueued.push_back(i);
  started_ = finished_ = ClientProxy::Clock::now();
  std::size_t left = trace_.size();
  ProgressLine progress("commands", left);
  // Give up after as many timeouts in a row as there can be requests in flight: later requests would time out too.
  const std::uint64_t max_unanswered = std::uint64_t{arguments_.outstanding} * desks_.size();
  while (left > 0 && !was_interrupted() && unanswered_ < max_unanswered) {
    for (std::size_t d = 0; d < desks_.size(); ++d) {
      while (desks_[d]->outstanding() < arguments_.outstanding && send_bundle(*desks_[d], shares[d], left)) {
      }
    }
    poll_clients(clients_);
    finished_ = ClientProxy::Clock::now();
    progress.show(totals_.commands);
  }
}

const LoadTotals& TraceReplay::settle() {
  totals_.give_up(std::exchange(under_way_, 0));
  return totals_;
}

bool TraceReplay::send_bundle(ClusterClient& desk, Share& share, std::size_t& left) {
  TraceQueue& queue = share.queue;
  for (; !share.unqueued.empty() && queue.wants_more(arguments_.bundle); share.unqueued.pop_front()) {
    const TraceEvent event = trace_.event(share.unqueued.front());
    queue.push(event, has_classes_of_unknown_size_ ? booking::kMaxSuitesPerClass : capacities_.of(event.suite_class));
  }

  TraceQueue::Bundle bundle = queue.take(arguments_.bundle);
  const std::size_t size = bundle.size();
  if (size == 0) return false;
  under_way_ += size;
  std::vector<Bytes> commands;
  commands.reserve(size);
  for (TraceQueue::Entry& entry : bundle) commands.push_back(std::move(entry.command));
  desk.submit(std::move(commands), timeout_,
              [this, size, sent = std::move(bundle), &queue, &left](const RequestOutcome& outcome) {
                if (outcome.number.value != 0) count(outcome, size);  // number 0 was never sent and does not count
                under_way_ -= size;
                unanswered_ = outcome.status ? 0 : unanswered_ + 1;
                left -= size;
                queue.done_with(sent);
              });
  return true;
}

}  // namespace breakwater
