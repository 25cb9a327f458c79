#include "store/damage/verdict.hpp"

#include <fmt/format.h>

#include "core/text/plural.hpp"

namespace breakwater {

std::string Repairable::describe() const {
  return fmt::format("it lacks {}{}", losses.any() ? losses.describe() : "nothing that it needs",
                     dropped == 0 ? "" : ", and has lost " + plural(dropped, "record") + " that only audits read");
}

std::string_view describe(Refused why) {
  switch (why) {
    case Refused::unknown_end: return "it is not known which transaction was its last";
    case Refused::old_copy: return "put the newest data.mdb back, or use 'breakwater group change --replace ID'";
    case Refused::damaged_meta: return "its table meta is not whole";
    case Refused::damaged_journal: return "its journal is not whole";
    case Refused::unknown_last_slot: return "it is not known which slot was its last";
    case Refused::unreadable: break;
  }
  return "its files cannot be inspected, so check the disk";
}

}  // namespace breakwater
