// Reserves a suite of class C on voyage V1:  reserve DIR BOOKING
#include <breakwater/client.hpp>
#include <iostream>

using namespace breakwater;

static int reserve(const char* dir, const booking::BookingId& id) {
  Client client({.dir = dir, .client = "desk-1"});
  // The client repeats the request until enough replicas agree, or 30 seconds have passed. It executes at most once.
  const Client::Answer answer = client.execute(booking::Reserve{{.voyages = {"V1"}, .suite_class = "C"}, id});
  if (answer.status != Client::Status::executed) {
    std::cout << (answer.status == Client::Status::unknown ? "it may have happened: " : "nothing has happened: ")
              << name_of(answer.error) << "\n";
    return 3;
  }
  const std::optional<booking::Result> result = answer.result();
  if (!result) throw std::runtime_error("this cluster does not run the booking service");
  if (!result->accepted) {
    std::cout << "refused: " << name_of(result->reason) << "\n";
    return 1;
  }
  std::cout << "suite " << std::get<booking::BookingView>(result->view).suite << " in slot " << answer.slot.value
            << "\n";
  return 0;
}

int main(int argc, char** argv) {
  try {
    if (argc == 3) return reserve(argv[1], argv[2]);
    std::cerr << "usage: reserve DIR BOOKING\n";
  } catch (const std::exception& error) {
    std::cerr << error.what() << "\n";
  }
  return 2;
}
