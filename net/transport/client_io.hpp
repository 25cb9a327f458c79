// Lets another thread end the wait of a client's transport.
#pragma once

namespace breakwater {

class ClientIo;  // see transport.hpp

// Makes the current ClientTransport::wait_any() on `io` return, or else the next one. Never blocks; any thread.
void interrupt_wait(ClientIo& io);

}  // namespace breakwater
