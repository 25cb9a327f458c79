// Verified<T>: a wrapper whose type shows that a value has been authenticated.
#pragma once

#include <utility>

namespace breakwater {

class Authenticator;

// A value whose sender is known: every signature it carries was checked, or the authenticated channel vouches
// for it. It may still be invalid: protocol rules are checked where the value is used.
// Only an Authenticator can make one.
template <class T>
class Verified {
 public:
  const T& operator*() const { return value_; }
  const T* operator->() const { return &value_; }

 private:
  friend class Authenticator;
  explicit Verified(T value) : value_(std::move(value)) {}
  T value_;
};

// Base of everything that may create a Verified<T>: crypto/authenticator.hpp (signatures, and messages of an
// authenticated channel) and the simulator's stand-in. A test lists the classes that derive from it.
class Authenticator {
 protected:
  template <class T>
  static Verified<T> mark_verified(T value) {
    return Verified<T>(std::move(value));
  }
};

}  // namespace breakwater
