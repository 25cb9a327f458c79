#include "gateway/feed/table_event.hpp"

#include <nlohmann/json.hpp>

#include "sdk/config/user_error.hpp"

namespace breakwater::feed {

namespace {

// Takes the values as the parser finds them. To build a tree of each event would double the time.
class TableEventReader final : public nlohmann::json::json_sax_t {
 public:
  TableEvent event;

  bool key(std::string& name) override {
    field_ = find_member<Field>(name, {{"slot", &event.slot},
                                       {"time", &event.time},
                                       {"type", &event.type},
                                       {"voyage", &event.voyage},
                                       {"class", &event.suite_class},
                                       {"suite", &event.suite},
                                       {"booking", &event.booking},
                                       {"client", &event.client},
                                       {"hold_expires", &event.hold_expires},
                                       {"from_suite", &event.from_suite}});
    list_ = find_member<List>(
        name, {{"voyages", &event.voyages}, {"from_voyages", &event.from_voyages}, {"suites", &event.suites}});
    return true;
  }
  bool string(std::string& text) override {
    if (field_ != nullptr) *field_ = text;
    if (list_ != nullptr) list_->push_back(text);
    return true;
  }
  bool number_unsigned(std::uint64_t number) override {
    if (field_ != nullptr) *field_ = std::to_string(number);
    return true;
  }

  bool null() override { return true; }
  bool start_object(std::size_t) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t) override { return true; }
  bool end_array() override { return true; }

  // No event has these.
  bool boolean(bool) override { return false; }
  bool number_integer(std::int64_t) override { return false; }
  bool number_float(double, const std::string&) override { return false; }
  bool binary(binary_t&) override { return false; }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override { return false; }

 private:
  using Field = std::optional<std::string>;
  using List = std::vector<std::string>;

  template <class Member>
  static Member* find_member(std::string_view name,
                             std::initializer_list<std::pair<std::string_view, Member*>> members) {
    for (const auto& [known, member] : members) {
      if (known == name) return member;
    }
    return nullptr;
  }

  // Where the values of the last key belong, if anywhere.
  Field* field_ = nullptr;
  List* list_ = nullptr;
};

}  // namespace

TableEvent parse_table_event(std::string_view json) {
  TableEventReader reader;
  if (!nlohmann::json::sax_parse(json, &reader) || !reader.event.type || reader.event.voyages.empty())
    throw UserError("the follower's journal is damaged; remove 'followers' from the cluster directory");
  return std::move(reader.event);
}

}  // namespace breakwater::feed
