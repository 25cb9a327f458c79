// replay: sends a booking trace to the group.
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <iomanip>
#include <iostream>
#include <set>
#include <utility>

#include "cli/commands.hpp"
#include "cli/output.hpp"
#include "cli/trace_queue.hpp"
#include "harbor/group_status.hpp"
#include "harbor/interrupts.hpp"
#include "node/scheduling.hpp"

namespace breakwater::cli {

namespace {

struct ReplayArguments {
  std::string trace, capacity;
  std::uint32_t desks = 8, bundle = 1, outstanding = 1;
};

struct Tally {
  std::uint64_t commands = 0, accepted = 0, unknown = 0;
  std::map<std::string, std::uint64_t> refused;
  std::vector<std::uint64_t> latencies_us;  // for each command with an outcome, the latency of its bundle

  // Counts sent commands whose answers we no longer wait for.
  void give_up(std::size_t sent) {
    commands += sent;
    unknown += sent;
  }
  void add(const Outcome& outcome, std::size_t sent) {
    commands += sent;
    for (std::size_t i = 0; i < sent; ++i) {
      latencies_us.push_back(static_cast<std::uint64_t>(outcome.latency.count()));
    }
    if (outcome.status != ReplyStatus::executed) {
      unknown += sent;
    } else {
      for (const Bytes& bytes : outcome.results) {
        const auto result = booking::decode_result(bytes);
        if (!result) ++unknown;
        else if (result->accepted) ++accepted;
        else ++refused[std::string(name_of(result->reason))];
      }
    }
  }
};

// "A=60,D=20,default=6"
std::map<std::string, std::uint32_t> parse_capacities(const std::string& text) {
  std::map<std::string, std::uint32_t> out = {{"default", 10}};
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find(',', at), text.size());
    const std::string_view item = std::string_view(text).substr(at, end - at);
    const std::size_t equals = item.rfind('=');
    std::uint32_t value = 0;
    const std::string_view digits = equals == std::string_view::npos ? "" : item.substr(equals + 1);
    const auto [stop, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (digits.empty() || equals == 0 || error != std::errc{} || stop != digits.data() + digits.size() || value == 0 ||
        value > booking::kMaxSuitesPerClass) {
      throw UserError("--capacity: '" + std::string(item) + "' is not CLASS=N with N from 1 to " +
                      std::to_string(booking::kMaxSuitesPerClass));
    }
    out[std::string(item.substr(0, equals))] = value;
    at = end + 1;
  }
  return out;
}

class Replay {
 public:
  Replay(const Harbor& harbor, const GlobalOptions& options, const ReplayArguments& arguments)
      : options_(options), arguments_(arguments), io_(make_client_io()), operator_(harbor, "operator", io_) {
    for (std::uint32_t d = 0; d < arguments.desks; ++d) {
      desks_.push_back(std::make_unique<HarborClient>(harbor, "desk-" + std::to_string(d + 1), io_));
      clients_.push_back(desks_.back().get());
    }
  }

  // Opens every (voyage, class) of the trace. False when an outcome stayed unknown.
  bool open_voyages(const std::vector<TraceEvent>& events) {
    const std::map<std::string, std::uint32_t> capacities = parse_capacities(arguments_.capacity);
    std::set<std::pair<std::string, std::string>> classes;
    for (const TraceEvent& event : events) classes.emplace(event.voyage, event.suite_class);
    std::vector<Bytes> commands;
    std::vector<std::uint64_t> work;  // per command
    for (const auto& [voyage, suite_class] : classes) {
      const auto given = capacities.find(suite_class);
      const std::uint32_t suites = given == capacities.end() ? capacities.at("default") : given->second;
      commands.push_back(booking::encode(booking::Open{voyage, suite_class, suites, {}}));
      work.push_back(suites * booking::kWorkPerSuiteOpened);
    }
    std::map<booking::Reason, std::size_t> refused;
    std::size_t existed = 0;
    bool known = true;
    const std::vector<HarborClient*> clients = {&operator_};
    for (std::size_t at = 0; at < commands.size() && !was_interrupted();) {
      std::size_t end = at;
      for (std::uint64_t left = kMaxExtraWork; end < std::min(at + kOpensPerRequest, commands.size()); ++end) {
        if (work[end] > left) break;
        left -= work[end];
      }
      const std::vector<Bytes> bundle(commands.begin() + static_cast<std::ptrdiff_t>(at),
                                      commands.begin() + static_cast<std::ptrdiff_t>(end));
      operator_.submit(bundle, options_.timeout_or(60), [&](const Outcome& o) {
        known = known && o.status == ReplyStatus::executed;
        for (const Bytes& bytes : o.results) {
          const auto result = booking::decode_result(bytes);
          if (!result || result->accepted) continue;
          if (result->reason == booking::Reason::voyage_exists) ++existed;
          else ++refused[result->reason];
        }
      });
      at = end;
      while (operator_.outstanding() > 0 && !was_interrupted()) pump(clients);
      if (!known) return false;
    }
    for (const auto& [reason, count] : refused) {
      std::cerr << "breakwater: " << count << " classes could not be opened (" << name_of(reason)
                << "), and nobody can book in them; give them fewer suites: --capacity\n";
    }
    if (existed > 0 && !arguments_.capacity.empty()) {
      std::cerr << "breakwater: " << existed << " classes already exist and keep their suites; "
                << "--capacity applies only to new classes\n";
    }
    return true;
  }

  void run(const std::vector<TraceEvent>& events) {
    std::vector<TraceQueue> queues(desks_.size());
    for (const TraceEvent& event : events) queues[event.booking % desks_.size()].push(event);
    started_ = finished_ = Client::Clock::now();
    std::size_t left = events.size();
    // Give up when as many requests time out in a row as can be in flight: later ones would time out too.
    const std::uint64_t hopeless = std::uint64_t{arguments_.outstanding} * desks_.size();
    while (left > 0 && !was_interrupted() && unanswered_ < hopeless) {
      for (std::size_t d = 0; d < desks_.size(); ++d) {
        while (desks_[d]->outstanding() < arguments_.outstanding && send_bundle(*desks_[d], queues[d], left)) {
        }
      }
      pump(clients_);
      finished_ = Client::Clock::now();
      show_progress(events.size(), false);
    }
    show_progress(events.size(), true);
  }

  // Call this after the last send. Commands still in flight may have run, or may still run.
  const Tally& settle() {
    tally_.give_up(std::exchange(under_way_, 0));
    return tally_;
  }
  double seconds() const { return std::chrono::duration<double>(finished_ - started_).count(); }

 private:
  static constexpr std::size_t kOpensPerRequest = 64;

  // Returns false if nothing may be sent now.
  bool send_bundle(HarborClient& desk, TraceQueue& queue, std::size_t& left) {
    TraceQueue::Bundle bundle = queue.take(arguments_.bundle);
    const std::size_t size = bundle.commands.size();
    if (size == 0) return false;
    under_way_ += size;
    std::vector<Bytes> commands = std::move(bundle.commands);
    desk.submit(std::move(commands), options_.timeout_or(60), [=, this, &queue, &left](const Outcome& outcome) {
      if (outcome.number.value != 0) tally_.add(outcome, size);  // number 0 was never sent and does not count
      under_way_ -= size;
      unanswered_ = outcome.status ? 0 : unanswered_ + 1;
      left -= size;
      queue.done_with(bundle);
    });
    return true;
  }

  void show_progress(std::size_t total, bool last) {
    const auto now = Client::Clock::now();
    if (::isatty(STDERR_FILENO) == 0 || (!last && now < next_progress_)) return;
    next_progress_ = now + std::chrono::milliseconds(250);
    std::cerr << "\r" << tally_.commands << " of " << total << " commands" << (last ? "\n" : "") << std::flush;
  }

  const GlobalOptions& options_;
  const ReplayArguments& arguments_;
  std::shared_ptr<ClientIo> io_;
  HarborClient operator_;
  std::vector<std::unique_ptr<HarborClient>> desks_;
  std::vector<HarborClient*> clients_;
  Tally tally_;
  std::uint64_t unanswered_ = 0;  // requests in a row
  std::size_t under_way_ = 0;     // commands
  Client::Clock::time_point started_{}, finished_{}, next_progress_{};
};

void print_summary(const Tally& tally, double seconds, bool json) {
  std::vector<std::uint64_t> sorted = tally.latencies_us;
  std::ranges::sort(sorted);
  const auto percentile = [&](double p) {
    return sorted.empty()
               ? 0
               : sorted[std::min(sorted.size() - 1, static_cast<std::size_t>(p * static_cast<double>(sorted.size())))];
  };
  const std::uint64_t commands = tally.commands;
  const double rate = seconds > 0 ? static_cast<double>(commands) / seconds : 0;
  std::uint64_t refused = 0;
  for (const auto& [reason, count] : tally.refused) refused += count;
  if (json) {
    print_json({{"commands", commands},
                {"accepted", tally.accepted},
                {"refused", tally.refused},
                {"unknown", tally.unknown},
                {"seconds", seconds},
                {"throughput_per_s", rate},
                {"latency_us",
                 {{"p50", percentile(0.5)},
                  {"p95", percentile(0.95)},
                  {"p99", percentile(0.99)},
                  {"max", sorted.empty() ? 0 : sorted.back()}}}});
    return;
  }
  std::cout << std::fixed << std::setprecision(1) << commands << " commands in " << seconds << " s: " << rate
            << " per second\n  accepted " << tally.accepted << "\n  refused  " << refused << "\n";
  for (const auto& [reason, count] : tally.refused) std::cout << "    " << reason << " " << count << "\n";
  std::cout << "  unknown  " << tally.unknown << "\n  latency  p50 " << static_cast<double>(percentile(0.5)) / 1000
            << " ms, p95 " << static_cast<double>(percentile(0.95)) / 1000 << " ms, p99 "
            << static_cast<double>(percentile(0.99)) / 1000 << " ms\n";
}

int replay(const GlobalOptions& options, const ReplayArguments& arguments) {
  const std::vector<TraceEvent> events = read_trace(arguments.trace);
  parse_capacities(arguments.capacity);  // report a mistake before anything is sent
  const Harbor harbor = open_harbor(options.harbor());
  std::uint32_t desks = 0;
  for (const auto& [id, client] : harbor.config.clients) desks += client.role != ClientRole::operator_role;
  if (arguments.desks > desks) {
    throw UserError("--desks " + std::to_string(arguments.desks) + ": this harbor has " + std::to_string(desks) +
                    " desks; create a larger one with 'breakwater init --desks N'");
  }
  catch_interrupts();
  if (is_stopped(harbor)) {
    std::cerr << "breakwater: no replica runs; start them with: " << start_command(harbor) << "\n";
    print_summary({}, 0, options.json);
    return kUnknown;
  }
  prefer_throughput();
  Replay run(harbor, options, arguments);
  const std::string status = command_for(harbor.dir, "status");
  bool can_go_on = true;
  if (run.open_voyages(events)) {
    try {
      run.run(events);
    } catch (const UserError& error) {  // one desk cannot continue; still report the results so far
      std::cerr << "breakwater: " << error.what() << "; unsent commands are left out\n";
      can_go_on = false;
    }
  } else if (!was_interrupted()) {
    std::cerr << "breakwater: the group did not answer in time when the voyages were opened; see: " << status << "\n";
    can_go_on = false;
  }
  const Tally& tally = run.settle();
  if (tally.commands < events.size() && !was_interrupted() && can_go_on) {
    std::cerr << "breakwater: the group has stopped answering; unsent commands are left out; see: " << status << "\n";
  }
  print_summary(tally, run.seconds(), options.json);
  return tally.commands < events.size() || tally.unknown > 0 ? kUnknown : kDone;
}

}  // namespace

void add_replay_command(Subcommand app, const GlobalOptions& options) {
  Subcommand command = app.add_subcommand("replay", "send a booking trace to the group");
  const auto a = std::make_shared<ReplayArguments>();
  command.add_option("trace", a->trace, "a CSV file: date,action,voyage,class,booking").required();
  command.add_option("--desks", a->desks, "how many clients send the trace").range(1, 100000).show_default();
  command.add_option("--bundle", a->bundle, "commands in one request").range(1u, kMaxCommandsPerRequest).show_default();
  command.add_option("--outstanding", a->outstanding, "requests in flight per desk").range(1, 128).show_default();
  command.add_option("--capacity", a->capacity, "suites per class: CLASS=N,...,default=N (10)");
  command.runs([&options, a] { return replay(options, *a); });
}

}  // namespace breakwater::cli
