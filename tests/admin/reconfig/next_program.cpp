// Plays the next release: this program with one more protocol version. Under it, nobody may book under the id 13.
#include "booking/booking_machine.hpp"
#include "breakwater/server.hpp"

namespace {

using namespace breakwater;

class WithOneRuleMore final : public StateMachine {
 public:
  Applied apply(ByteView command, const CommandContext& context) override {
    const std::optional<booking::Command> decoded = booking::decode_command(command);
    const auto* const reserve = decoded ? std::get_if<booking::Reserve>(&*decoded) : nullptr;
    const bool is_refused =
        context.protocol_version > kLatestProtocolVersion && reserve != nullptr && reserve->booking == "13";
    return machine_.apply(is_refused ? ByteView() : command, context);
  }
  std::uint64_t extra_work(ByteView command, const CommandContext& context) const override {
    return machine_.extra_work(command, context);
  }
  bool only_reads(ByteView command) const override { return machine_.only_reads(command); }
  Applied read(ByteView command, const CommandContext& context) const override {
    return machine_.read(command, context);
  }
  std::vector<Bytes> take_changed() override { return machine_.take_changed(); }
  std::optional<Bytes> leaf(ByteView key) const override { return machine_.leaf(key); }
  bool load_leaf(ByteView key, ByteView value) override { return machine_.load_leaf(key, value); }
  bool finish_loading() override { return machine_.finish_loading(); }
  void clear() override { machine_.clear(); }

 private:
  booking::BookingMachine machine_;
};

std::unique_ptr<StateMachine> make_service() { return std::make_unique<WithOneRuleMore>(); }

}  // namespace

int main(int argc, char** argv) { return run(argc, argv, {kBookingService, kLatestProtocolVersion + 1, make_service}); }
