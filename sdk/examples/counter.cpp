// Replicated counters. This is a whole program, with every command of breakwater that is not about bookings.
//
//   counter start --detach
//   counter send "add visits 5"
//   counter send "get visits"
#include <breakwater/server.hpp>
#include <sstream>

class Counters final : public breakwater::TextStateMachine {
 public:
  // A cluster records this name, and other programs refuse that cluster.
  static constexpr std::string_view kName = "counter";

  // Makes the commands that the simulator sends.
  static std::string sample_command(std::uint64_t random) {
    const std::string name = "c" + std::to_string(random / 4 % 5);
    if (random % 4 == 0) return "get " + name;
    if (random % 4 == 1) return "reset " + name;
    return "add " + name + " " + std::to_string(random / 20 % 100);
  }

 private:
  // Every replica runs this with the same commands, and must come to the same results.
  std::string run(const std::string& command, const breakwater::CommandContext&) override {
    std::istringstream words(command);
    std::string verb, name;
    std::int32_t amount = 0;
    if (!(words >> verb >> name)) return "malformed";
    const std::int64_t count = std::stoll(get(name).value_or("0"));
    if (verb == "get") return std::to_string(count);
    if (verb == "reset") {
      erase(name);
      return "0";
    }
    if (verb != "add" || !(words >> amount) || !put(name, std::to_string(count + amount))) return "malformed";
    return std::to_string(count + amount);
  }
};

int main(int argc, char** argv) { return breakwater::run(argc, argv, breakwater::program_of<Counters>()); }
