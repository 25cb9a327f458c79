#include "bench/live/replay.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "admin/interrupts.hpp"
#include "admin/progress.hpp"
#include "booking/limits.hpp"
#include "core/text/plural.hpp"
#include "core/text/whole_number.hpp"
#include "crypto/transport_key.hpp"
#include "sdk/client/private_numbers.hpp"

namespace breakwater {

std::map<std::string, std::uint32_t> parse_capacities(const std::string& text) {
  std::map<std::string, std::uint32_t> out;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::string_view item = std::string_view(text).substr(at, end - at);
    const std::size_t equals = item.rfind('=');
    const std::string_view digits = equals == std::string_view::npos ? "" : item.substr(equals + 1);
    const std::uint64_t value = whole_number(digits).value_or(0);
    if (equals == 0 || value == 0 || value > booking::kMaxSuitesPerClass) {
      throw UserError(
          fmt::format("--capacity: '{}' is not CLASS=N with N from 1 to {}", item, booking::kMaxSuitesPerClass));
    }
    out[std::string(item.substr(0, equals))] = static_cast<std::uint32_t>(value);
    at = end + 1;
  }
  return out;
}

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

TraceReplay::TraceReplay(const ClusterDir& cluster, std::chrono::milliseconds timeout, const ReplayArguments& arguments)
    : timeout_(timeout),
      arguments_(arguments),
      capacities_(parse_capacities(arguments.capacity)),
      io_(make_client_io()),
      operator_(cluster, "operator", io_) {
  for (std::uint32_t d = 0; d < arguments.desks; ++d) {
    desks_.push_back(std::make_unique<ClusterClient>(cluster, fmt::format("desk-{}", d + 1), io_,
                                                     std::make_shared<PrivateNumbers>(random_u64)));
    clients_.push_back(desks_.back().get());
  }
}

std::optional<std::uint32_t> TraceReplay::given_capacity(const std::string& suite_class) const {
  const auto given = capacities_.find(capacities_.contains(suite_class) ? suite_class : "default");
  return given == capacities_.end() ? std::nullopt : std::optional(given->second);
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
    if (suites[suite_class] == given_capacity(suite_class)) continue;
    throw UserError(
        fmt::format("class {} of voyage {} exists with {}, but --capacity says {}; correct that, or leave it out",
                    suite_class, voyage, plural(suites[suite_class], "suite"), capacity_of(suite_class)));
  }
  return true;
}

static UserError cannot_open(booking::Reason reason) {
  return UserError(fmt::format("a class could not be opened ({}); {}", name_of(reason),
                               reason == booking::Reason::capacity_reached
                                   ? "raise max_suites with 'group change --set'"
                                   : "use shorter names, or fewer suites (--capacity)"));
}

bool TraceReplay::open_voyages(const std::vector<TraceEvent>& events) {
  std::set<std::pair<std::string, std::string>> classes;
  for (const TraceEvent& event : events) {
    for (const std::string& voyage : event.voyages) classes.emplace(voyage, event.suite_class);
  }
  std::map<std::string, std::uint64_t> suites_of;  // by voyage; an earlier replay may have opened them all
  for (const auto& [voyage, suite_class] : classes) suites_of[voyage] += capacity_of(suite_class);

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
      const std::uint32_t suites = capacity_of(suite_class);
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
      else if (given_capacity(open->suite_class)) existing[open->voyage].insert(open->suite_class);
      else has_classes_of_unknown_size_ = true;
    }
  }
  return !was_interrupted() && std::ranges::all_of(existing, [&](const auto& voyage) {
    return check_capacities(voyage.first, voyage.second);
  });
}

void TraceReplay::run(const std::vector<TraceEvent>& events) {
  std::vector<TraceQueue> queues(desks_.size());
  for (const TraceEvent& event : events) {
    const std::uint32_t suites =
        has_classes_of_unknown_size_ ? booking::kMaxSuitesPerClass : capacity_of(event.suite_class);
    queues[desk_of(event.booking, desks_.size())].push(event, suites);
  }
  started_ = finished_ = ClientProxy::Clock::now();
  std::size_t left = events.size();
  ProgressLine progress("commands", left);
  // Give up after as many timeouts in a row as there can be requests in flight: later requests would time out too.
  const std::uint64_t max_unanswered = std::uint64_t{arguments_.outstanding} * desks_.size();
  while (left > 0 && !was_interrupted() && unanswered_ < max_unanswered) {
    for (std::size_t d = 0; d < desks_.size(); ++d) {
      while (desks_[d]->outstanding() < arguments_.outstanding && send_bundle(*desks_[d], queues[d], left)) {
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

bool TraceReplay::send_bundle(ClusterClient& desk, TraceQueue& queue, std::size_t& left) {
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
