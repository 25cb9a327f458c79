#include "net/transport/send_buffer.hpp"

#include "core/mutant.hpp"

namespace breakwater {

bool UnreadBytes::has_capacity(std::size_t bytes) const {
  const std::size_t own = own_ + bytes, used = budget_->used + bytes;
  return (own <= budget_->per_receiver && own + used <= budget_->total) || mutant(Mutant::unread_not_counted);
}

bool SendBuffer::takes(std::size_t bytes) {
  const bool has_capacity = unread == nullptr || unread->has_capacity(bytes_.size() + bytes);
  if (!has_capacity) ++counters_.unread_sends;
  return has_capacity;
}

void SendBuffer::add(ByteView frame, std::uint32_t settings_checksum) {
  if (!takes(frame.size())) return;
  append_frame(bytes_, frame, settings_checksum);
  ++frames_;
}

bool SendBuffer::send_refused_write(StreamSocket& socket, StreamSocket::Route route) {
  if (refused_ && socket.send(route, *refused_)) refused_.reset();
  return !refused_;
}

void SendBuffer::flush(Channel& channel, StreamSocket& socket, StreamSocket::Route route) {
  if (frames_ == 0 || !send_refused_write(socket, route)) return drop();
  channel.write(bytes_);
  if (!channel.has_output()) return drop();  // the channel has broken
  Write write(channel.take_output(), unread);
  if (!socket.send(route, write)) refused_ = std::move(write);
  ++counters_.writes;
  counters_.frames_out += frames_;
  counters_.bytes_out += bytes_.size();
  clear();
}

bool SendBuffer::send_output(Channel& channel, StreamSocket& socket, StreamSocket::Route route) {
  if (!channel.has_output()) return true;
  Write write(channel.take_output(), nullptr);
  return send_refused_write(socket, route) && socket.send(route, write);
}

void SendBuffer::drop() {
  counters_.dropped_sends += frames_;
  clear();
}

void SendBuffer::clear() {
  if (is_full()) bytes_ = Bytes();  // a small buffer keeps its memory
  bytes_.clear();
  frames_ = 0;
}

}  // namespace breakwater
