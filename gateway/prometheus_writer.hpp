// Writes metrics in the text format of Prometheus.
#pragma once

#include <fmt/format.h>

#include <charconv>

#include "node/monitoring/metrics.hpp"

namespace breakwater::gateway {

// Formats one label of a series. The caller guarantees printable ASCII.
inline std::string label(std::string_view name, std::string_view value) {
  std::string out = std::string(name) + "=\"";
  for (const char c : value) out += c == '"' || c == '\\' ? std::string{'\\', c} : std::string(1, c);
  return out + '"';
}

inline std::string as_seconds(auto us) {
  char text[64];
  return {text, std::to_chars(text, text + sizeof text, static_cast<double>(us) / 1e6, std::chars_format::fixed).ptr};
}

class PrometheusWriter {
 public:
  explicit PrometheusWriter(std::string prefix) : prefix_(std::move(prefix)) {}

  // Starts a metric. The series that put() adds next belong to it.
  PrometheusWriter& begin(std::string_view name, std::string_view type, std::string_view help) {
    name_ = prefix_ + std::string(name);
    text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", name_, help, type);
    return *this;
  }
  // `labels` are joined by commas, and may be empty. `ending` is for histograms, such as "_bucket".
  template <class Value>
  void put(const std::string& labels, const Value& value, std::string_view ending = "") {
    const std::string braced = labels.empty() ? "" : fmt::format("{{{}}}", labels);
    if constexpr (std::is_same_v<Value, bool>) put(labels, value ? 1 : 0, ending);
    else text_ += fmt::format("{}{}{} {}\n", name_, ending, braced, value);
  }
  // `labels` must not be empty. Buckets that a Histogram lacks are ignored: a Byzantine replica may report any.
  void put_histogram(const std::string& labels, const Durations& durations) {
    std::uint64_t count = 0;
    const auto put_bucket = [&](std::uint64_t us, const std::string& bound) {
      count += std::min(figure_of(durations.counts, us), UINT64_MAX - count);
      put(fmt::format("{},{}", labels, label("le", bound)), count, "_bucket");
    };
    for (const std::uint64_t us : Histogram::kBoundsUs) put_bucket(us, as_seconds(us));
    put_bucket(Durations::kUnbounded, "+Inf");
    put(labels, as_seconds(durations.sum_us), "_sum");
    put(labels, count, "_count");
  }
  const std::string& text() const { return text_; }

 private:
  std::string prefix_, name_, text_;
};

}  // namespace breakwater::gateway
