// Draws the commands that the clients of a seed's scenario send.
#include <fmt/format.h>

#include "lab/scenario/draw/draft.hpp"
#include "lab/sim/cluster/rosters.hpp"

namespace breakwater::scenario {

namespace {

using sim::kCoordinators, sim::kDesks;

constexpr std::size_t kJobs = 2;  // the jobs that clients lease; few, so that clients compete for each

class CommandDraw {
 public:
  explicit CommandDraw(Random& random) : random_(random) {}

  // Call it in the order of the times.
  Book draw(std::uint64_t ms) {
    at_ms_ = ms;
    const bool controls = random_.percent(15);
    const booking::Command command = controls ? control_command() : booking_command();
    return {ClientId(controls ? controller() : desk_of(command)), command};
  }

 private:
  // Picks the client for a lease or epoch command: usually a coordinator, sometimes any booking client.
  std::uint32_t controller() { return random_.percent(85) ? client_up_to(kCoordinators) : client_up_to(kDesks); }
  // Picks the client for a booking command: usually the same one for the same booking, so that it owns the booking.
  std::uint32_t desk_of(const booking::Command& command) {
    const std::uint64_t number = std::visit(
        [](const auto& c) -> std::uint64_t {
          if constexpr (requires { std::stoull(c.booking); }) return std::stoull(c.booking);
          else return 0;
        },
        command);
    if (number == 0 || random_.percent(20)) return client_up_to(kDesks);
    return static_cast<std::uint32_t>(1 + number % kDesks);
  }
  std::uint32_t client_up_to(std::uint32_t last) { return static_cast<std::uint32_t>(random_.between(1, last)); }

  booking::Command control_command() {
    const std::size_t job = random_.below(kJobs);
    const std::string name = name_of_job(job);
    switch (random_.below(12)) {
      case 0: return booking::Renew{name, token(job), std::nullopt};
      case 1: return booking::Renew{name, token(job), random_.between(1, 5)};
      case 2: return booking::Release{name, token(job)};
      case 3: return booking::CheckFence{name, token(job)};
      case 4:
      case 5: return booking::BumpEpoch{epoch()};
      case 6: return booking::AssignShard{fmt::format("H{}", random_.below(2)), candidate(), epoch()};
      case 7: return booking::ShowJob{name};
      default: return acquire(job);
    }
  }

  // Returns an Acquire, and predicts the job's lease, so that later commands can use both valid and stale tokens.
  booking::Command acquire(std::size_t job) {
    const std::uint64_t seconds = random_.between(1, 5);
    if (!runs(job)) leases_[job] = {leases_[job].token + 1, at_ms_ + seconds * 1000};
    return booking::Acquire{name_of_job(job), candidate(), seconds};
  }

  bool runs(std::size_t job) const { return leases_[job].ends_ms > at_ms_; }
  booking::Token token(std::size_t job) {
    const booking::Token expected = leases_[job].token;
    return random_.percent(60) ? expected : random_.between(0, expected + 1);
  }
  static std::string name_of_job(std::size_t job) { return fmt::format("J{}", job); }
  std::string candidate() { return fmt::format("candidate-{}", random_.below(3)); }
  booking::Epoch epoch() { return random_.below(3); }

  booking::Guard guard() {
    booking::Guard guard;
    if (!random_.percent(15)) return guard;
    std::size_t job = random_.below(kJobs);
    if (!runs(job)) job = (job + 1) % kJobs;
    if (random_.percent(70)) guard.fence = booking::Fence{name_of_job(job), token(job)};
    if (!guard.fence || random_.percent(20)) guard.epoch = epoch();
    return guard;
  }

  booking::Command booking_command() {
    const booking::BookingId id = std::to_string(random_.between(1, 60));
    booking::Target target{{"V"}, std::nullopt, "A"};
    if (random_.percent(40)) target = {{"V"}, fmt::format("A-{}", random_.between(1, 22)), std::nullopt};
    switch (random_.below(8)) {
      case 0: return booking::Confirm{id, guard()};
      case 1:
      case 2: return booking::Cancel{id, guard()};
      case 3: return booking::Hold{target, id, random_.between(1, kLongestHoldSeconds), guard()};
      case 4: return booking::Show{std::nullopt, std::nullopt, id};
      default: return booking::Reserve{target, id, guard()};
    }
  }

  struct Lease {
    booking::Token token = 0;
    std::uint64_t ends_ms = 0;
  };

  Random& random_;
  std::uint64_t at_ms_ = 0;  // of the command that is being drawn
  std::array<Lease, kJobs> leases_;
};

Book site_command(const Book& usual, Random& random) {
  using namespace booking;
  const std::uint64_t number = random.between(1, 24);
  const BookingId id = std::to_string(number), partner = std::to_string(number + kDesks);
  const auto desk = static_cast<std::uint32_t>(1 + number % kDesks);
  const bool is_v_first = random.percent(75);
  const std::string voyage = is_v_first ? "V" : "W", suite = fmt::format("A-{}", random.between(1, 6));
  std::vector<std::string> voyages = {voyage};
  if (random.percent(50)) voyages.emplace_back(is_v_first ? "W" : "V");
  const std::optional<std::uint64_t> ttl = random.percent(50) ? std::optional(random.between(1, 3)) : std::nullopt;
  const auto by = [&](std::uint32_t client, Command command) {
    return Book{random.percent(10) ? usual.client : ClientId(client), std::move(command)};
  };
  switch (random.below(26)) {
    case 0:
    case 1: return by(0, Open{"W", "A", 3, {}});
    case 2: return by(0, Extend{voyage, "A", static_cast<std::uint32_t>(random.between(4, 6)), {}});
    case 3: return by(0, CloseSuite{voyage, suite});
    case 4: return by(0, ReopenSuite{voyage, suite});
    case 5: return by(0, CloseVoyage{random.percent(30) ? "W" : "X"});
    case 6: return by(desk, ChangeSuite{id, voyages, std::nullopt, "A"});
    case 7: return by(desk, ChangeSuite{id, {}, suite, std::nullopt});
    case 8: return by(desk, booking::Party{voyages, {id, partner}, "A", {}, ttl});
    case 9: return by(desk, booking::Party{voyages, {id, partner}, std::nullopt, {suite, "A-7"}, ttl});
    case 10: return by(desk, Reserve{{voyages, std::nullopt, "A"}, id});
    case 11: return by(desk, Hold{{voyages, suite, std::nullopt}, id, ttl.value_or(4)});
    case 12:
    case 13: return by(desk, Prolong{id, ttl.value_or(4)});
    case 14: return by(desk, Show{std::nullopt, std::nullopt, id});
    case 15: return by(desk, Confirm{id});
    case 16:
    case 17:
    case 18:
    case 19:
    case 20: return by(desk, Cancel{id});
    default: return by(desk, booking::Wait{voyage, "A", id});
  }
}

}  // namespace

void draw_commands(Draft& draft, std::uint32_t count) {
  std::multiset<std::uint64_t> times;
  while (times.size() + 1 < count) {
    const std::uint64_t ms = draft.random.below(draft.faults_end_ms);
    times.insert(ms);
    if (draft.is_beyond_bound) times.insert(ms);  // colluders need two requests to make two orders
  }

  draft.commands.push_back(at_ms(0, Book{ClientId(0), booking::Open{"V", "A", 20, {}}}));
  CommandDraw commands(draft.random);
  for (const std::uint64_t ms : times) draft.commands.push_back(at_ms(ms, commands.draw(ms)));
}

void draw_site_commands(Draft& draft) {
  Random& random = draft.random;
  for (Step& step : draft.commands) {
    Book& book = std::get<Book>(step.action);
    if (auto* const open = std::get_if<booking::Open>(&book.command))
      *open = {"V", "A", 0, {"A-1", "A-2", "A-3", "A-7"}};
    else if (random.percent(70)) book = site_command(book, random);
  }
}

void draw_own_commands(Draft& draft, const sim::OwnService& service) {
  Random& random = draft.random;
  draft.options.own_service = service;
  for (Step& step : draft.commands) std::get<Book>(step.action).text = service.sample_command(random.next());
}

}  // namespace breakwater::scenario
