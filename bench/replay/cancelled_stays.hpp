// Finds the cell in which a line says that its stay was cancelled. An export may list such stays among the others.
#pragma once

#include "lab/csv/csv_reader.hpp"

namespace breakwater {

// It knows the words of English and German exports. A column about terms or earlier stays, such as "cancellation
// policy" or "previous cancellations", says nothing.
class CancelledStays {
 public:
  // Only these columns count.
  CancelledStays(const CsvRecord& header, const std::vector<std::size_t>& columns);

  // Returns the first column that says so.
  std::optional<std::size_t> find(const CsvRecord& line) const;

 private:
  enum class Heading : std::uint8_t {
    terms,         // only the word "cancelled" alone counts
    fact,          // such as "cancelled at": each cell counts that is neither empty nor a "no"
    cancellation,  // that word alone, which may also head terms: a "yes" or a date counts
    status,        // a word that begins like "cancel" counts
    other,         // only a cell such as "cancelled by guest" counts
  };
  static Heading kind_of(std::string_view heading);

  std::vector<std::pair<std::size_t, Heading>> columns_;
};

}  // namespace breakwater
