#include "bench/live/attacks/attacker.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <sstream>

#include "app/admin/process/live_group.hpp"
#include "app/admin/process/process.hpp"
#include "bench/live/attacks/attacks.hpp"

namespace breakwater {

namespace {

// The protocol between the two processes: the attacker sends kReady once. The parent sends kGo, and later ends the
// attacker's input. The attacker then sends its figures.
constexpr char kReady = 'r', kGo = 'g';
constexpr auto kStartTimeout = std::chrono::seconds(15);
constexpr auto kExitTimeout = std::chrono::seconds(5);  // how long the attacker may take to exit

bool has_input(int fd, std::chrono::milliseconds wait) {
  pollfd item{fd, POLLIN, 0};
  return ::poll(&item, 1, static_cast<int>(wait.count())) > 0;
}

// Reads one byte. Returns nothing once the other side has ended or hung up.
std::optional<char> read_byte(int fd) {
  char byte = 0;
  return ::read(fd, &byte, 1) == 1 ? std::optional(byte) : std::nullopt;
}

void write_text(int fd, std::string_view text) {
  // The send fails if the other process has ended. That is detected elsewhere.
  [[maybe_unused]] const ssize_t sent = ::send(fd, text.data(), text.size(), MSG_NOSIGNAL);
}

}  // namespace

AttackerProcess::AttackerProcess(const ClusterDir& cluster, const bench::Attack& attack)
    : log_(cluster.dir / "attacker.log") {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    throw UserError("cannot talk to another process; raise this user's limit of open files (ulimit -n)");
  }
  channel_ = ends[0];
  pid_ = spawn_program({"bench", "--dir", cluster.dir.string(), "--attacker", std::string(attack.name)}, log_, ends[1]);
  ::close(ends[1]);
}

AttackerProcess::~AttackerProcess() {
  ::close(channel_);
  if (pid_ > 0) stop_processes({pid_}, kExitTimeout);
}

void AttackerProcess::failed() const {
  std::string line, last;
  for (std::ifstream in(log_); std::getline(in, line);) last = line;
  throw ExperimentFailed("the attacker ended: " + last);
}

bool AttackerProcess::is_ready() {
  if (!has_input(channel_, std::chrono::milliseconds(0))) return false;
  if (read_byte(channel_) != kReady) failed();
  return true;
}

void AttackerProcess::attack() { write_text(channel_, std::string_view(&kGo, 1)); }

bench::FloodFigures AttackerProcess::stop() {
  ::shutdown(channel_, SHUT_WR);
  std::string text;
  while (has_input(channel_, kExitTimeout)) {
    const std::optional<char> next = read_byte(channel_);
    if (!next) break;
    text += *next;
  }
  double requests = 0, bytes = 0, seconds = 0;
  if (!(std::istringstream(text) >> requests >> bytes >> seconds)) failed();
  return {requests / seconds, bytes / seconds};
}

// --- the process itself

namespace {

std::unique_ptr<LiveAttack> make_attack(const ClusterDir& cluster, const bench::Attack& attack) {
  // The last desks attack. The other desks carry the honest load.
  DeskNames names;
  const std::size_t desks = cluster.config.clients.size() - 1;
  for (std::size_t i = desks - attack.desks + 1; i <= desks; ++i) names.push_back(fmt::format("desk-{}", i));
  if (attack.name == "flood-bad") return make_flood(cluster, names, false);
  if (attack.name == "flood-good" || attack.name == "flood-four") return make_flood(cluster, names, true);
  if (attack.name == "questions") return make_status_flood(cluster, names);
  if (attack.name == "impatient") return make_full_windows(cluster, names, {.pause = std::chrono::milliseconds(0)});
  if (attack.name == "greedy-desks") return make_full_windows(cluster, names, {});
  if (attack.name == "great-requests") {
    // 60 MB a second. Sending more would take processor time away from the group.
    const FullWindow window{.body = encode_commands(std::vector<Bytes>(60, Bytes(4090))),
                            .repetition = std::chrono::seconds(10),
                            .broadcasts = true,
                            .gap = std::chrono::milliseconds(16)};
    return make_full_windows(cluster, names, window);
  }
  if (attack.name == "favour") return make_listings(cluster, names);
  if (attack.name == "heavy-requests") return make_heavy_requests(cluster, names);
  if (attack.name == "unread-answers") return make_repeated_request(cluster, names, false);
  if (attack.name == "long-answers") return make_repeated_request(cluster, names, true);
  if (attack.name == "connections") return make_connections(cluster, names);
  if (attack.name == "handshakes") return make_handshakes(cluster);
  if (attack.name == "far-behind") return make_far_behind(cluster, names);
  if (attack.name == "stuffed-view-changes") return make_stuffed_view_changes(cluster);
  throw UserError(fmt::format("there is no attacker process for {}", attack.name));
}

}  // namespace

std::chrono::seconds preparation_timeout(const bench::Attack& attack) {
  return kStartTimeout + (attack.name == "far-behind" ? kLargeRequests : 0) * kLargeRequestTimeout;
}

void run_attacker(const ClusterDir& cluster, const std::string& name) {
  const bench::Attack* attack = bench::find_attack(name);
  if (attack == nullptr || cluster.config.clients.size() <= attack->desks) {
    throw UserError(fmt::format("--attacker {}: no such attack, or too few desks; use 'bench --attack' instead", name));
  }
  const std::unique_ptr<LiveAttack> live_attack = make_attack(cluster, *attack);
  write_text(STDIN_FILENO, std::string_view(&kReady, 1));
  while (!has_input(STDIN_FILENO, std::chrono::milliseconds(0))) live_attack->wait_for_start();
  if (read_byte(STDIN_FILENO) != kGo) return;
  const auto begun = ClientProxy::Clock::now();
  while (!has_input(STDIN_FILENO, std::chrono::milliseconds(0))) live_attack->attack_step();
  const double seconds = std::chrono::duration<double>(ClientProxy::Clock::now() - begun).count();
  write_text(STDIN_FILENO, fmt::format("{} {} {:f}", live_attack->requests(), live_attack->bytes(), seconds));
  ::shutdown(STDIN_FILENO, SHUT_WR);  // disconnecting from the group may take longer
}

}  // namespace breakwater
