#include "bench/replay/replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "admin/interrupts.hpp"
#include "admin/progress.hpp"
#include "booking/limits.hpp"
#include "core/sessions/call.hpp"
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

// Only a coordinator or an operator may move the bookmark.
static std::string name_of_desk(const ClusterDir& cluster, std::uint32_t desk, std::uint32_t desks) {
  std::string name = fmt::format("desk-{}", desk + 1);
  const auto* const client = cluster.config.client_named(name);
  return desks == 1 && client != nullptr && client->second.role == ClientRole::writer ? "operator" : name;
}

TraceReplay::TraceReplay(const ClusterDir& cluster, const ReplayOptions& options, const Trace& trace,
                         Capacities capacities)
    : options_(options),
      trace_(trace),
      capacities_(std::move(capacities)),
      io_(make_client_io()),
      operator_(cluster, "operator", io_) {
  for (std::uint32_t d = 0; d < options.desks; ++d) {
    const std::string name = name_of_desk(cluster, d, options.desks);
    desks_.push_back(std::make_unique<ClusterClient>(cluster, name, io_, std::make_shared<PrivateNumbers>(random_u64)));
    clients_.push_back(desks_.back().get());
    desk_ids_.push_back(cluster.config.client_named(name)->first);
  }
}

std::optional<std::vector<Bytes>> TraceReplay::ask(std::vector<Bytes> commands) {
  commands.insert(commands.begin(), encode(CallHeader{static_cast<std::uint16_t>(commands.size())}));
  const ClientProxy::Clock::time_point end = ClientProxy::Clock::now() + options_.timeout;
  for (auto now = ClientProxy::Clock::now(); now < end; now = ClientProxy::Clock::now()) {
    std::vector<Bytes> results;
    operator_.submit_calls(commands, now, end - now, [&](const RequestOutcome& outcome) { results = outcome.results; });
    while (operator_.outstanding() > 0 && !was_interrupted()) poll_clients({&operator_});
    if (results.size() != commands.size()) break;
    if (decode_call_result(results.front()) == CallResult{}) return std::vector(results.begin() + 1, results.end());
  }
  return std::nullopt;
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

void TraceReplay::make_queues() {
  std::vector<std::vector<std::uint32_t>> shares(desks_.size());
  for (std::uint32_t line = 0; line < trace_.size(); ++line)
    shares[shares.size() == 1 ? 0 : desk_of(trace_.booking_of(line), shares.size())].push_back(line);

  const auto suites = [this](const std::string& suite_class) {
    return has_classes_of_unknown_size_ ? booking::kMaxSuitesPerClass : capacities_.of(suite_class);
  };
  for (std::size_t d = 0; d < shares.size(); ++d) {
    std::optional<Bookmark> bookmark;
    if (shares.size() == 1 && trace_.size() > 0)
      bookmark.emplace("replay-" + trace_.name(), trace_.order(), trace_.size());
    queues_.emplace_back(trace_, std::move(shares[d]), std::move(bookmark),
                         TraceQueue::Options{desk_ids_[d], options_.bundle, options_.outstanding, suites}, totals_);
  }
}

bool TraceReplay::run() {
  make_queues();
  started_ = finished_ = ClientProxy::Clock::now();
  ProgressLine progress("commands", trace_.size());
  while (!was_interrupted() && std::ranges::any_of(queues_, &TraceQueue::is_active)) {
    for (std::size_t d = 0; d < desks_.size(); ++d) {
      send_next(*desks_[d], queues_[d]);
      desks_[d]->transport().set_idle(!queues_[d].is_active());
    }
    poll_clients(clients_);
    finished_ = ClientProxy::Clock::now();
    for (const std::function<void()>& take_answer : std::exchange(answers_, {})) take_answer();
    progress.show(before().lines + totals_.commands);
  }
  return std::ranges::all_of(queues_, &TraceQueue::is_complete);
}

void TraceReplay::send_next(ClusterClient& desk, TraceQueue& queue) {
  while (std::optional<TraceQueue::Request> request = queue.take()) {
    const ClientProxy::Done done = [this, &queue, number = request->number](RequestOutcome outcome) {
      TraceQueue::Answer answer{std::move(outcome.results), outcome.number.value != 0, outcome.latency};
      answers_.emplace_back([&queue, number, answer = std::move(answer)] { queue.on_answer(number, answer); });
    };
    if (request->has_calls)
      desk.submit_calls(std::move(request->commands), ClientProxy::Clock::now(), options_.timeout, done);
    else desk.submit(std::move(request->commands), options_.timeout, done);
  }
}

const LoadTotals& TraceReplay::settle() {
  for (TraceQueue& queue : queues_) queue.give_up();
  return totals_;
}

}  // namespace breakwater
