// Limits how much of a mapped file counts towards the resident memory of a process.
#pragma once

#include <cstddef>

namespace breakwater {

// A mapped page counts as resident after its first use, although it belongs to the shared page cache. So a process that
// reads all of a large store looks as large as the store. If this process has mapped more than `max_bytes` of files,
// this function releases every shared page of `file`, an open descriptor. The next access maps the page again. No data
// changes, and pages that are still cached are not read from the disk again.
void limit_mapped_pages(int file, std::size_t max_bytes);

}  // namespace breakwater
