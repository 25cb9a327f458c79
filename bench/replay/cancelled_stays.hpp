// Finds the cell in which a line says that its stay was cancelled. An export may list such stays among the others.
#pragma once

#include "lab/csv/csv_reader.hpp"

namespace breakwater {

// It knows the words of English and German exports. A column about terms or earlier stays, such as "cancellation
// policy" or "previous cancellations", says nothing.
class CancelledStays {
 public:
  explicit CancelledStays(const CsvRecord& header);

  // Returns the first column that says so.
  std::optional<std::size_t> find(const CsvRecord& line) const;

 private:
  enum class Heading : std::uint8_t {
    terms,         // no cell counts
    fact,          // such as "cancelled at": each cell counts that is neither empty nor a "no"
    cancellation,  // that word alone, which may also head terms: a "yes" or a date counts
    status,        // a cell that begins like "cancel" counts
    other,         // only a cell such as "cancelled by guest" counts
  };
  static Heading kind_of(std::string_view heading);

  std::vector<Heading> headings_;
};

}  // namespace breakwater
