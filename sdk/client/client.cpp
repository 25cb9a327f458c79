// Implements Client (breakwater/client.hpp). Calls wait in a queue, and one thread sends them in bundles: several calls
// in one request. A header command before a call's own commands carries its idempotency key and its deadline.
#include "breakwater/client.hpp"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <future>
#include <list>
#include <mutex>
#include <thread>

#include "booking/command_kind.hpp"
#include "booking/results.hpp"
#include "core/sessions/call.hpp"
#include "crypto/transport_key.hpp"
#include "net/transport/transport.hpp"
#include "replica/reconfig/proof_envelope.hpp"
#include "sdk/client/cluster_client.hpp"
#include "sdk/client/congestion_window.hpp"
#include "sdk/client/linger.hpp"
#include "sdk/client/load_shedder.hpp"
#include "sdk/client/private_numbers.hpp"

namespace breakwater {

static_assert(Call::kMaxKeyBytes == kMaxIdempotencyKeyBytes);

namespace {

thread_local bool is_in_callback = false;  // this thread is running a callback of some Client

bool is_booking_read(const Bytes& bytes) {
  if (!booking::peek_names(bytes).booking.empty()) return false;  // the usual writes need no decoding
  const std::optional<booking::Command> command = booking::decode_command(bytes);
  return command && booking::describe_kind(*command).effect == booking::Effect::reads;
}

Bytes header_of(const Call& call, std::size_t commands) {
  CallHeader header{static_cast<std::uint16_t>(commands), {}, call.idempotency_key};
  if (call.deadline) {
    const auto since_epoch = std::chrono::floor<std::chrono::microseconds>(call.deadline->time_since_epoch());
    header.deadline = AgreedTime(static_cast<std::uint64_t>(std::max<std::int64_t>(since_epoch.count(), 1)));
  }
  return encode(header);
}

// Makes random idempotency keys of 90 bits, short enough for a string without an allocation. Any thread.
class RandomKeys {
 public:
  std::string next() {
    constexpr std::string_view kDigits = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._";
    constexpr std::size_t kLength = 15, kKeysAtOnce = 64;
    const std::lock_guard lock(mutex_);
    if (unused_.empty()) unused_ = random_bytes(kLength * kKeysAtOnce);
    std::string key;
    for (; key.size() < kLength; unused_.pop_back()) key += kDigits[unused_.back() % kDigits.size()];
    return key;
  }

 private:
  std::mutex mutex_;
  Bytes unused_;
};

// Turns the results of a call's header and commands into the caller's answer. Returns nothing if it must be resent.
std::optional<Client::Answer> without_header(Client::Answer answer) {
  using enum Client::Status;
  std::optional<CallResult> header = decode_call_result(answer.results.front());
  if (!header) return Client::Answer{unknown, ErrorCode::no_quorum};  // only from a Raft leader that lies
  switch (header->status) {
    case CallStatus::executed: answer.results.erase(answer.results.begin()); return answer;
    case CallStatus::repeated:
    case CallStatus::results_dropped:
      return Client::Answer{executed, ErrorCode::none, header->slot, std::move(header->results), answer.receipt, {},
                            true};
    case CallStatus::deadline_passed: return Client::Answer{not_sent, ErrorCode::deadline_passed};
    case CallStatus::key_reused: return Client::Answer{not_sent, ErrorCode::idempotency_key_reused};
    case CallStatus::table_full: return Client::Answer{not_sent, ErrorCode::idempotency_table_full};
    case CallStatus::deadline_too_far: return Client::Answer{not_sent, ErrorCode::deadline_too_far};
    case CallStatus::too_old: return Client::Answer{unknown, ErrorCode::call_too_old};
    case CallStatus::busy: break;
  }
  return std::nullopt;
}

}  // namespace

class Client::Inner {
 public:
  explicit Inner(ClientOptions options)
      : options_(std::move(options)),
        stamp_(stamp_of(options_.dir / "cluster.toml")),
        cluster_(open_cluster(options_.dir, options_.cluster_id)),
        books_(cluster_.config.service == kBookingService) {
    keys_of_client(cluster_, options_.client);  // throws if the key cannot be used
    id_ = cluster_.config.client_named(options_.client)->first;
    note_window(cluster_.config);
    thread_ = std::thread([this] { work(); });
  }

  void stop() {
    {
      const std::lock_guard lock(mutex_);
      is_stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
  }

  std::chrono::milliseconds timeout() const { return options_.timeout; }

  Call new_call(std::chrono::milliseconds timeout) {
    return {random_keys_.next(), std::chrono::system_clock::now() + std::min(timeout, longest_deadline_.load())};
  }

  // Fetches all pages of a Show. A client that wants receipts gets one page, because a receipt covers one request.
  Answer with_all_pages(const booking::Command& command, const std::function<Answer(Bytes)>& execute) const {
    const auto* const show = std::get_if<booking::Show>(&command);
    if (show == nullptr || !books_ || options_.wants_receipts) return execute(booking::encode(command));
    Answer answer{};
    const std::optional<booking::Result> all = booking::show_all_pages(*show, [&](const booking::Show& page) {
      answer = execute(booking::encode(page));
      return answer.result();
    });
    if (all) answer.results = {booking::encode(*all)};
    return answer;
  }

  void send(std::vector<Bytes> commands, Call call, Done done) {
    std::size_t bytes = 0;
    for (const Bytes& command : commands)
      bytes += command.size() > kMaxCommandBytes ? kMaxRequestBodyBytes : command.size();
    Attempt attempt{std::move(commands), std::move(call), std::move(done), Clock::now()};
    if (attempt.commands.empty() || attempt.commands.size() >= kMaxCommandsPerRequest ||
        bytes > kMaxRequestBodyBytes / 2 || attempt.call.idempotency_key.size() > Call::kMaxKeyBytes)
      return attempt.complete({Status::not_sent, ErrorCode::malformed});  // the replicas would refuse its whole bundle
    attempt.time_limit = time_limit_of(attempt.call);

    std::unique_lock lock(mutex_);
    if (is_stopping_ || !shedder_.admits(waiting_.size(), attempt.time_limit) || waiting_.size() >= kMaxWaiting) {
      if (is_in_callback && !is_stopping_) {  // a callback that retries must not call itself without end
        refused_.push_back(std::move(attempt));
        return wake_.notify_one();
      }
      const ErrorCode error = is_stopping_ ? ErrorCode::stopping : ErrorCode::overloaded;
      lock.unlock();
      return attempt.complete({Status::not_sent, error});
    }

    // The header is added only now, because under overload most calls are refused above. A read needs no header: it may
    // be repeated freely, and without one an engine may answer it without a slot.
    attempt.has_header = !books_ || !std::ranges::all_of(attempt.commands, is_booking_read);
    if (attempt.has_header)
      attempt.commands.insert(attempt.commands.begin(), header_of(attempt.call, attempt.commands.size()));
    const Clock::time_point was_due = bundle_due();
    waiting_.push_back(std::move(attempt));
    if (waiting_.size() > 1 && bundle_due() == was_due) return;  // the thread takes this call with the others
    // Wake the client's thread, which waits on `wake_` if nothing is in flight, and otherwise on its sockets.
    if (io_ && !is_idle_) interrupt_wait(*io_);
    lock.unlock();
    wake_.notify_one();
  }

  // Takes an outcome that this process's own learner has seen. An idle client ignores it, as it has nothing in flight.
  void report_execution(OwnExecution execution) {
    const std::lock_guard lock(mutex_);
    if (is_idle_ || execution.client != id_ || io_ == nullptr) return;
    executions_.push_back(std::move(execution));
    if (executions_.size() == 1) interrupt_wait(*io_);
  }

 private:
  using Clock = ClientProxy::Clock;
  // One call, as send() was given it.
  struct Attempt {
    std::vector<Bytes> commands;  // its header comes first, if it has one
    Call call;
    Done done;
    Clock::time_point since;
    Clock::duration time_limit{};  // from `since`
    bool has_header = false;

    void complete(Answer answer) const {
      answer.call = call;
      const bool was_in_callback = std::exchange(is_in_callback, true);
      done(std::move(answer));
      is_in_callback = was_in_callback;
    }
  };
  using Bundle = std::vector<Attempt>;
  static constexpr std::chrono::milliseconds kMaxSleep{10}, kOpenLinks{100}, kProbeInterval{500};
  static constexpr std::chrono::seconds kReconnect{3};
  static constexpr std::size_t kBundleBytes = std::size_t{32} * 1024;

  // How long a call may take. One whose deadline has passed only asks for its outcome, and gets the full timeout.
  Clock::duration time_limit_of(const Call& call) const {
    const auto now = std::chrono::system_clock::now();
    if (!call.deadline || *call.deadline <= now) return options_.timeout;
    return std::min<Clock::duration>(*call.deadline - now, options_.timeout);
  }

  // Keeps deadlines within half the time for which the group remembers a call. The other half allows for clock skew.
  void note_window(const Configuration& latest) {
    longest_deadline_ = std::chrono::milliseconds(latest.protocol.service.get(kIdempotencyWindow) * 1000 / 2);
  }

  void work() {
    while (await_work()) {
      try {
        if (!client_) connect();
        poll_clients({&*client_}, sleep_time());
        for (const OwnExecution& execution : take_executions()) client_->proxy().on_execution(execution, Clock::now());
        note_window(client_->chain().latest().configuration);
        if (has_quorum()) had_quorum_at_ = Clock::now();
        if (!reaches_quorum()) probe_through_relay();
        while (has_quorum() && submit_next()) client_->drive(Clock::now());
        refuse_late_calls();
        if (Clock::now() > had_quorum_at_ + kReconnect) check_for_new_key();
      } catch (const std::runtime_error& error) {  // the cluster's files are unusable; the next request tries again
        if (std::exchange(last_error_, error.what()) != error.what() && options_.on_error)
          options_.on_error(Error(ErrorCode::no_key, last_error_));
        end_all(ErrorCode::no_key);
      }
    }
    end_all(ErrorCode::stopping);
  }

  // Waits for work; false if the client is stopping. An idle client wakes now and then, to follow reconfigurations.
  bool await_work() {
    std::unique_lock lock(mutex_);
    const auto has_work = [&] { return is_stopping_ || !waiting_.empty() || !refused_.empty() || !in_flight_.empty(); };
    is_idle_ = true;
    if (client_) wake_.wait_for(lock, idle_pause(), has_work);
    else wake_.wait(lock, has_work);
    is_idle_ = false;
    return !is_stopping_;
  }

  // How long an idle client sleeps. Briefly while a link is not open, as a handshake needs several turns of the loop.
  std::chrono::milliseconds idle_pause() {
    const bool is_connected = client_->links().open_links().count() >= client_->quorums().n;
    return std::chrono::milliseconds(is_connected ? 500 : 50);
  }

  std::vector<OwnExecution> take_executions() {
    const std::lock_guard lock(mutex_);
    return std::exchange(executions_, {});
  }

  // Reads cluster.toml again if it has changed. Throws UserError.
  const ClusterDir& current_cluster() {
    if (const FileStamp stamp = stamp_of(cluster_.cluster_file()); stamp != stamp_) {
      cluster_ = open_again(cluster_);
      stamp_ = stamp;
    }
    return cluster_;
  }

  std::shared_ptr<ClientIo> new_io() {
    const std::lock_guard lock(mutex_);
    return io_ = make_client_io();
  }

  void connect() {
    const ClusterDir& cluster = current_cluster();
    keys_ = keys_of_client(cluster, options_.client);
    client_.emplace(cluster, options_.client, new_io(), numbers_);
    if (options_.wants_receipts) client_->want_receipts(std::chrono::seconds(3));
    had_quorum_at_ = Clock::now();
  }

  // Reconnects if the client's key was replaced, because requests under the old key would never get an answer.
  void check_for_new_key() {
    had_quorum_at_ = Clock::now();
    if (in_flight_.empty() || keys_of_client(current_cluster(), options_.client) != keys_)
      disconnect(ErrorCode::no_quorum);
  }

  // Without a quorum, requests are not sent at all. Their callers then know for sure that nothing has happened.
  bool has_quorum() { return reaches_quorum() || Clock::now() < probe_answered_at_ + 2 * kProbeInterval; }
  bool reaches_quorum() { return client_->links().open_links().count() >= client_->quorums().quorum; }

  // Under Raft, one replica is enough if it relays to a quorum. A request without effect tests whether it does.
  void probe_through_relay() {
    const Clock::time_point now = Clock::now();
    if (now < next_probe_ || (!has_quorum() && now < had_quorum_at_ + kOpenLinks)) return;
    if (client_->links().open_links().count() == 0 || client_->quorums().weak > 1) return;
    if (const std::lock_guard lock(mutex_); waiting_.empty()) return;
    next_probe_ = now + kProbeInterval;
    std::vector<Bytes> probe{booking::encode(booking::ShowEpoch{})};
    // The probe is a booking command. Any other service must not run it, so it gets a deadline that has passed.
    if (!books_) probe.insert(probe.begin(), encode(CallHeader{1, AgreedTime(1), ""}));
    client_->submit(std::move(probe), kReconnect, [this](const RequestOutcome& outcome) {
      if (outcome.status == ReplyStatus::executed) probe_answered_at_ = Clock::now();
    });
  }

  bool bundles() const { return options_.bundling && !options_.wants_receipts; }

  // When to send the next bundle, whose size it estimates from the first call. The caller holds the mutex.
  Clock::time_point bundle_due() const {
    if (waiting_.empty()) return Clock::time_point::max();
    const Attempt& first = waiting_.front();
    const bool is_full = !bundles() || waiting_.size() * first.commands.size() >= kMaxCommandsPerRequest;
    return is_full ? first.since : linger_.due(waiting_.size(), first.since);
  }

  // The time until the next bundle is due, or kMaxSleep if none can go. The caller holds the mutex.
  std::chrono::milliseconds time_to_bundle() const {
    if (window_.is_full() || waiting_.empty()) return kMaxSleep;
    return std::chrono::round<std::chrono::milliseconds>(bundle_due() - Clock::now());
  }

  // How long the client's thread may sleep, unless input or send() wakes it. An idle one sleeps in await_work().
  std::chrono::milliseconds sleep_time() {
    if (!has_quorum()) return std::chrono::milliseconds(1);
    const std::lock_guard lock(mutex_);
    if (waiting_.empty() && in_flight_.empty()) return {};
    return std::clamp(time_to_bundle(), {}, kMaxSleep);
  }

  Bundle take_bundle() {
    const std::lock_guard lock(mutex_);
    if (time_to_bundle().count() > 0) return {};
    Bundle bundle;
    for (std::size_t commands = 0, bytes = 0; !waiting_.empty() && bytes < kBundleBytes; waiting_.pop_front()) {
      commands += waiting_.front().commands.size();
      if (!bundle.empty() && (!bundles() || commands > window_.max_commands_of_request())) break;
      for (const Bytes& command : waiting_.front().commands) bytes += command.size();
      bundle.push_back(std::move(waiting_.front()));
    }
    linger_.sent(bundle.size());
    return bundle;
  }

  bool submit_next() {
    Bundle bundle = take_bundle();
    if (bundle.empty()) return false;
    std::vector<Bytes> commands;
    for (const Attempt& attempt : bundle)
      commands.insert(commands.end(), attempt.commands.begin(), attempt.commands.end());
    // The group may have evicted an idle session meanwhile.
    if (in_flight_.empty() && Clock::now() > last_sent_ + std::chrono::seconds(1)) client_->forget_spent();
    last_sent_ = Clock::now();
    const Clock::duration left = bundle.back().since + options_.timeout - last_sent_;
    const auto entry = in_flight_.insert(in_flight_.end(), std::move(bundle));
    const CongestionWindow::Sent sent = window_.sent(commands.size(), last_sent_);
    client_->submit(std::move(commands), left, [this, entry, sent](RequestOutcome outcome) {
      if (outcome.status) note_answer(sent, entry->size());
      else window_.lost(sent, Clock::now());
      answer(*entry, outcome);
      in_flight_.erase(entry);
    });
    return true;
  }

  void note_answer(const CongestionWindow::Sent& sent, std::size_t calls) {
    using enum LoadShedder::Queue;
    const bool was_full = window_.is_full();
    last_answered_ = Clock::now();
    window_.answered(sent, last_answered_);

    const std::lock_guard lock(mutex_);
    LoadShedder::Queue queue = flows;
    if (was_full && !waiting_.empty()) queue = window_.is_in_slow_start() ? slow_start : stands;
    shedder_.answered(calls, sent.at, queue, last_answered_);
    if (waiting_.empty() && in_flight_.size() == 1) shedder_ = {};  // the client becomes idle
  }

  // Gives each call of the bundle its answer. It moves the results out of `outcome`.
  void answer(const Bundle& bundle, RequestOutcome& outcome) {
    std::size_t commands = 0;
    for (const Attempt& attempt : bundle) commands += attempt.commands.size();
    std::unique_lock lock(mutex_);
    linger_.answered(bundle.size(), outcome.latency, Clock::now());
    lock.unlock();
    if (outcome.status == ReplyStatus::key_refused) return complete_all(bundle, {Status::not_sent, ErrorCode::no_key});
    if (outcome.status != ReplyStatus::executed || outcome.results.size() != commands)
      return complete_all(bundle,
                          {outcome.number.value == 0 ? Status::not_sent : Status::unknown, ErrorCode::no_quorum});
    const Chain& chain = client_->chain();
    const Bytes receipt = outcome.receipt
                              ? with_reconfigurations(chain, chain.of_slot(outcome.sequence), encode(*outcome.receipt))
                              : Bytes();
    auto next = std::make_move_iterator(outcome.results.begin());
    Bundle busy;
    for (const Attempt& attempt : bundle) {
      const auto first = std::exchange(next, next + std::ssize(attempt.commands));
      std::optional<Answer> own = Answer{Status::executed, ErrorCode::none, outcome.sequence, {first, next}, receipt};
      if (attempt.has_header) own = without_header(std::move(*own));
      if (own) attempt.complete(std::move(*own));
      else busy.push_back(attempt);
    }
    lock.lock();
    waiting_.insert(waiting_.begin(), busy.begin(), busy.end());
  }

  static void complete_all(const Bundle& bundle, const Answer& answer) {
    for (const Attempt& attempt : bundle) attempt.complete(answer);
  }

  // Refuses the calls that were queued too long. It must look at every call, so it runs only once in kMaxSleep.
  void refuse_late_calls() {
    const Clock::time_point now = Clock::now();
    if (now < next_refusals_) return;
    next_refusals_ = now + kMaxSleep;

    std::unique_lock lock(mutex_);
    const auto is_late = [&](const Attempt& attempt) {
      return now - attempt.since > (window_.is_full() ? shedder_.longest_wait(attempt.time_limit) : options_.timeout);
    };
    Bundle late;
    std::ranges::copy_if(waiting_, std::back_inserter(late), is_late);
    std::erase_if(waiting_, is_late);
    const Bundle refused = std::exchange(refused_, {});
    lock.unlock();

    complete_all(refused, {Status::not_sent, ErrorCode::overloaded});
    for (const Attempt& attempt : late) {
      const bool group_answers = has_quorum() && last_answered_ > attempt.since;
      attempt.complete({Status::not_sent, group_answers ? ErrorCode::overloaded : ErrorCode::no_quorum});
    }
  }

  void disconnect(ErrorCode why) {
    client_.reset();
    numbers_->release_all();
    for (const Bundle& bundle : std::exchange(in_flight_, {})) complete_all(bundle, {Status::unknown, why});
    window_ = {bundles(), options_.timeout};
    const std::lock_guard lock(mutex_);
    executions_.clear();
    linger_ = {};
    shedder_ = {};
  }

  void end_all(ErrorCode why) {
    disconnect(why);
    std::unique_lock lock(mutex_);
    Bundle unsent = std::exchange(refused_, {});
    std::ranges::move(std::exchange(waiting_, {}), std::back_inserter(unsent));
    lock.unlock();
    complete_all(unsent, {Status::not_sent, why});
  }

  const ClientOptions options_;
  FileStamp stamp_;  // of cluster.toml, from just before `cluster_` was read
  ClusterDir cluster_;
  const bool books_;  // the cluster runs the booking service
  ClientId id_;
  RandomKeys random_keys_;
  std::atomic<std::chrono::milliseconds> longest_deadline_;
  std::mutex mutex_;  // guards the next seven fields
  std::deque<Attempt> waiting_;
  Bundle refused_;  // calls that a callback made under overload; refuse_late_calls() answers them
  Linger linger_;
  LoadShedder shedder_;
  std::vector<OwnExecution> executions_;
  bool is_stopping_ = false, is_idle_ = false;
  std::shared_ptr<ClientIo> io_;  // of `client_`
  std::condition_variable wake_;
  std::list<Bundle> in_flight_;
  CongestionWindow window_{bundles(), options_.timeout};
  // The session outlives `client_`. Otherwise each outage would leave one more session in the state of every replica.
  const std::shared_ptr<PrivateNumbers> numbers_ = std::make_shared<PrivateNumbers>(random_u64);
  std::optional<ClusterClient> client_;
  std::string last_error_;  // the last message for `on_error`
  SecretKeys keys_;         // the keys that `client_` uses
  Clock::time_point had_quorum_at_, last_sent_, last_answered_, next_refusals_, next_probe_, probe_answered_at_;
  std::thread thread_;
};

std::optional<booking::Result> Client::Answer::result(std::size_t command) const {
  return command < results.size() ? booking::decode_result(results[command]) : std::nullopt;
}

Client::Client(ClientOptions options) {
  if (const auto failure = start_crypto()) throw *failure;
  options.timeout = std::min(options.timeout, kMaxTimeout);
  try {
    inner_ = std::make_unique<Inner>(std::move(options));
  } catch (const std::filesystem::filesystem_error& error) {
    throw Error(ErrorCode::environment, error.what());
  }
}

Client::~Client() { inner_->stop(); }  // while `inner_` is still set, because callbacks may call send()

void report_execution(Client& client, OwnExecution execution) { client.inner_->report_execution(std::move(execution)); }

void Client::send(std::vector<Bytes> commands, Done done) {
  send(std::move(commands), inner_->new_call(inner_->timeout()), std::move(done));
}

void Client::send(std::vector<Bytes> commands, Call call, Done done) {
  inner_->send(std::move(commands), std::move(call), std::move(done));
}

namespace {
std::future<Client::Answer> answer_of(Client& client, std::vector<Bytes> commands, Call call) {
  const auto answer = std::make_shared<std::promise<Client::Answer>>();
  std::future<Client::Answer> later = answer->get_future();
  client.send(std::move(commands), std::move(call),
              [answer](Client::Answer given) { answer->set_value(std::move(given)); });
  return later;
}
}  // namespace

Client::Answer Client::execute(std::vector<Bytes> commands) {
  return execute(std::move(commands), inner_->new_call(inner_->timeout()));
}

Client::Answer Client::execute(std::vector<Bytes> commands, Call call) {
  return answer_of(*this, std::move(commands), std::move(call)).get();
}

Client::Answer Client::execute(const booking::Command& command) {
  return execute(command, inner_->new_call(inner_->timeout()));
}

Client::Answer Client::execute(const booking::Command& command, const Call& call) {
  return inner_->with_all_pages(command, [&](Bytes bytes) { return execute({std::move(bytes)}, call); });
}

Client::Answer Client::execute(const booking::Command& command, std::chrono::milliseconds timeout) {
  timeout = std::min(timeout, inner_->timeout());
  const Call call = inner_->new_call(timeout);
  const auto end = std::chrono::steady_clock::now() + timeout;
  return inner_->with_all_pages(command, [&](Bytes bytes) {
    std::future<Answer> later = answer_of(*this, {std::move(bytes)}, call);
    if (later.wait_until(end) == std::future_status::ready) return later.get();
    return Answer{.status = Status::unknown, .error = ErrorCode::no_quorum, .call = call};
  });
}

}  // namespace breakwater
