// Everything that a node needs from the world around it, apart from its store, its keys and its clocks.
#pragma once

#include "crypto/keys.hpp"
#include "net/codec/status.hpp"
#include "net/transport/transport.hpp"
#include "replica/engine_descriptor.hpp"

namespace breakwater {

// There are two: the operating system (node/os/system_environment.hpp) and a host of the simulator. One thread.
class Environment {
 public:
  virtual ~Environment() = default;

  // prepare() makes the node's own transport. open() makes a client's transport, with which a node asks for the chain.
  virtual std::expected<std::unique_ptr<ReplicaTransport>, TransportError> prepare(ReplicaTransportConfig config) = 0;
  virtual std::expected<std::unique_ptr<ClientTransport>, TransportError> open(ClientTransportConfig config) = 0;
  // Whether a listener could bind this address now. Port 0 asks only about the host.
  virtual bool can_listen(const std::string& host, std::uint16_t port) const = 0;

  virtual std::uint64_t random() = 0;
  virtual const SignatureScheme& signature_scheme() const = 0;
  virtual std::unique_ptr<EngineFactory> make_factory(const EngineContext& context) const = 0;
  // How many threads may verify requests, under this value of `verify_threads`.
  virtual std::size_t worker_threads(std::uint32_t setting) const = 0;

  // These add what only the operating system knows: a lack of descriptors; the program's version and its memory.
  virtual void add_problems_to(EngineStatus&) const {}
  virtual void add_figures_to(StatusReport&) const {}
};

}  // namespace breakwater
