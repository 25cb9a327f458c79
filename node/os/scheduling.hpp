// Tunes the kernel's scheduling class and the open-file limit of this process.
#pragma once

namespace breakwater {

// Stops this process from preempting the running process on each wake-up. With fewer context switches and fuller
// batches, it handles more small messages. Call this before starting any thread, because threads inherit the setting.
// Does nothing if the system does not allow it.
void prefer_throughput();

// Raises the open-file limit as far as allowed, because each connection takes a descriptor. The usual limit of 1,024 is
// for programs that call select(), which this one does not.
void allow_many_connections();

// Returns to the usual scheduling class, in which a wake-up does not wait for others to use up their time. Applies to
// this thread and to the threads that it starts from now on.
void prefer_latency();

}  // namespace breakwater
