// Makes a failed assertion print its values, whatever their types:
//
//   check rig.refusal(commit) == RejectReason::stale_view has failed [malformed != stale_view]
//
// This header replaces the macros BOOST_TEST, BOOST_TEST_REQUIRE and BOOST_REQUIRE. Boost's own print no values for a
// collection or beside a message, need an operator<< for every type, and are slow to compile. Boost.Test still runs the
// cases and reports the results. After its condition, an assertion takes a message, but none of Boost's manipulators:
//
//   BOOST_TEST(tree.root() == expected, "seed " << seed);
#pragma once

#include <boost/test/unit_test.hpp>
#include <expected>
#include <ostream>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>

#include "core/bytes.hpp"

namespace breakwater::assertions {

template <class T>
void print(std::ostream& out, const T& value);

// A value of any type, with the function that prints it. It must not outlive the value.
class Printable {
 public:
  template <class T>
  Printable(const T& value) : value_(&value), print_(&print_as<T>) {}
  void print_to(std::ostream& out) const { print_(out, value_); }

 private:
  template <class T>
  static void print_as(std::ostream& out, const void* value) {
    print(out, *static_cast<const T*>(value));
  }

  const void* value_;
  void (*print_)(std::ostream&, const void*);
};

void print_type(std::ostream& out, const std::type_info& type);  // without its namespaces
void print_list(std::ostream& out, std::initializer_list<Printable> values);
void print_text(std::ostream& out, std::string_view text);
void print_text(std::ostream& out, const char* text);  // which may be null
void print_hex(std::ostream& out, ByteView bytes);

inline constexpr std::size_t kMaxFields = 16;  // of a larger struct, only the name is printed

// C++23 cannot list the fields of a struct. But a struct has as many fields as the most initializers that it accepts.
struct AnyField {
  template <class T>
  operator T() const;
};
template <class T, class... Fields>
consteval std::size_t count_fields() {
  constexpr bool takes_these = requires { T{Fields{}...}; };
  constexpr bool takes_one_more = requires { T{Fields{}..., AnyField{}}; };
  if constexpr ((takes_these && !takes_one_more) || sizeof...(Fields) > kMaxFields) return sizeof...(Fields);
  else return count_fields<T, Fields..., AnyField>();
}

template <class T>
void print_fields(std::ostream& out, const T& value) {
  constexpr std::size_t count = count_fields<T>();
#define BW_PRINT_FIELDS(size, ...)     \
  if constexpr (count == size) {       \
    const auto& [__VA_ARGS__] = value; \
    print_list(out, {__VA_ARGS__});    \
  }
  BW_PRINT_FIELDS(1, a)
  BW_PRINT_FIELDS(2, a, b)
  BW_PRINT_FIELDS(3, a, b, c)
  BW_PRINT_FIELDS(4, a, b, c, d)
  BW_PRINT_FIELDS(5, a, b, c, d, e)
  BW_PRINT_FIELDS(6, a, b, c, d, e, f)
  BW_PRINT_FIELDS(7, a, b, c, d, e, f, g)
  BW_PRINT_FIELDS(8, a, b, c, d, e, f, g, h)
  BW_PRINT_FIELDS(9, a, b, c, d, e, f, g, h, i)
  BW_PRINT_FIELDS(10, a, b, c, d, e, f, g, h, i, j)
  BW_PRINT_FIELDS(11, a, b, c, d, e, f, g, h, i, j, k)
  BW_PRINT_FIELDS(12, a, b, c, d, e, f, g, h, i, j, k, l)
  BW_PRINT_FIELDS(13, a, b, c, d, e, f, g, h, i, j, k, l, m)
  BW_PRINT_FIELDS(14, a, b, c, d, e, f, g, h, i, j, k, l, m, n)
  BW_PRINT_FIELDS(15, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o)
  BW_PRINT_FIELDS(16, a, b, c, d, e, f, g, h, i, j, k, l, m, n, o, p)
#undef BW_PRINT_FIELDS
}

template <class... Alternatives>
void print_alternative(std::ostream& out, const std::variant<Alternatives...>& value) {
  std::visit([&out](const auto& alternative) { print(out, alternative); }, value);
}

template <class T>
concept CString = std::is_same_v<std::decay_t<T>, const char*> || std::is_same_v<std::decay_t<T>, char*>;

// The first case that fits decides. To print a type in another way, give it an operator<< in the test.
template <class T>
void print(std::ostream& out, const T& value) {
  if constexpr (std::is_arithmetic_v<T>) {
    if constexpr (std::is_same_v<T, bool>) out << (value ? "true" : "false");
    else out << +value;
  } else if constexpr (std::is_enum_v<T>) {
    if constexpr (requires { name_of(value); }) out << name_of(value);
    else if constexpr (requires { out << value; }) out << value;
    else out << +std::to_underlying(value);
  } else if constexpr (std::is_null_pointer_v<T> || std::is_same_v<T, std::nullopt_t>) {
    out << "nothing";
  } else if constexpr (CString<T> || requires { typename T::traits_type; }) {
    print_text(out, value);
  } else if constexpr (requires { value.plus(value.value); }) {  // a StrongId
    out << +value.value;
  } else if constexpr (requires { ByteView(value.bytes.data(), T::kSize); }) {  // FixedBytes
    print_hex(out, value.bytes);
  } else if constexpr (requires { ByteView(value.data(), value.size()); }) {
    print_hex(out, ByteView(value.data(), value.size()));
  } else if constexpr (requires { value.encoded(); }) {
    print(out, value.encoded());
  } else if constexpr (requires { value.has_value(); }) {  // std::optional and std::expected
    if (value.has_value()) {
      if constexpr (!std::is_void_v<typename T::value_type>) print(out, *value);
    } else if constexpr (requires { value.error(); }) {
      print(out << "error ", value.error());
    } else {
      out << "nothing";
    }
  } else if constexpr (requires { value.error(); }) {  // std::unexpected
    print(out << "error ", value.error());
  } else if constexpr (requires { value.valueless_by_exception(); }) {
    print_alternative(out, value);
  } else if constexpr (requires { value.time_since_epoch(); }) {
    print(out, value.time_since_epoch());
  } else if constexpr (requires { typename T::period; }) {
    out << static_cast<double>(value.count()) * T::period::num / T::period::den << " s";
  } else if constexpr (requires { out << value; } && !std::is_array_v<T>) {
    out << value;
  } else if constexpr (requires { std::begin(value); }) {
    const char* separator = "";
    out << '{';
    for (const auto& element : value) print(out << std::exchange(separator, ", "), element);
    out << '}';
  } else if constexpr (requires { std::tuple_size<T>::value; }) {
    std::apply([&out](const auto&... elements) { print_list(out, {elements...}); }, value);
  } else {
    print_type(out, typeid(T));
    if constexpr (std::is_aggregate_v<T>) print_fields(out, value);
    else if constexpr (std::has_unique_object_representations_v<T>)
      print_hex(out << ' ', {reinterpret_cast<const std::uint8_t*>(&value), sizeof(T)});
  }
}

// These add to the report of the assertion that is failing, and return false.
bool explain(Printable left, const char* relation, Printable right);
bool explain(Printable error);
std::ostream& message();
// Returns what they have added, and forgets it.
std::string take_details();

// The left side of a condition. It compares as C++ does, except that it compares two C strings by their characters.
// The comparisons take it as an rvalue. Otherwise the compiler would prefer those of a std::optional on the right side.
template <class Left>
struct Operand {
  const Left& left;

  explicit operator bool() const {
    if constexpr (requires { left.error(); }) return left.has_value() || explain(left.error());
    else return static_cast<bool>(left);
  }

// In a template, the compiler cannot see that the 3 of `size() == 3` is positive.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wsign-compare"
#pragma GCC diagnostic ignored "-Wconversion"
#define BW_COMPARE(op, opposite)                                                                    \
  template <class Right>                                                                            \
  bool operator op(const Right& right)&& {                                                          \
    if constexpr (CString<Left> && CString<Right>) return Operand<std::string_view>{left} op right; \
    else return left op right || explain(left, #opposite, right);                                   \
  }
  BW_COMPARE(==, !=)
  BW_COMPARE(!=, ==)
  BW_COMPARE(<, >=)
  BW_COMPARE(<=, >)
  BW_COMPARE(>, <=)
  BW_COMPARE(>=, <)
#undef BW_COMPARE
#pragma GCC diagnostic pop
};

// In `Start{} <=> a + b == c`, the operator <=> takes `a + b`: it binds weaker than arithmetic, and stronger than ==.
struct Start {
  template <class Left>
  Operand<Left> operator<=>(const Left& left) && {
    return {left};
  }
};

// Tells Boost.Test the line, in case the condition throws or crashes.
Start start(const char* file, int line);
// Passes the result to Boost.Test, which ends the case if a required condition does not hold.
void report(bool holds, bool is_required, const char* condition, const char* file, int line);

}  // namespace breakwater::assertions

// The message is evaluated only if the condition does not hold.
#define BW_TEST(is_required, text, condition, ...)                                         \
  ::breakwater::assertions::report(                                                        \
      static_cast<bool>(::breakwater::assertions::start(__FILE__, __LINE__) <=> condition) \
          __VA_OPT__(|| (::breakwater::assertions::message() << __VA_ARGS__, false)),      \
      is_required, text, __FILE__, __LINE__)

#undef BOOST_TEST
#undef BOOST_TEST_REQUIRE
#undef BOOST_REQUIRE
#define BOOST_TEST(condition, ...) BW_TEST(false, #condition, condition, __VA_ARGS__)
#define BOOST_TEST_REQUIRE(condition, ...) BW_TEST(true, #condition, condition, __VA_ARGS__)
#define BOOST_REQUIRE(condition, ...) BW_TEST(true, #condition, condition, __VA_ARGS__)

// Boost puts five checkpoints into every case, and each builds its text in a string stream. The line says enough.
#undef BOOST_TEST_CHECKPOINT
#define BOOST_TEST_CHECKPOINT(text) ::breakwater::assertions::start(__FILE__, __LINE__)
