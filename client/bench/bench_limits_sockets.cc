// The sockets' limits.
#include <algorithm>
#include <cstring>
#include <functional>
#include <thread>
#include <zmq.hpp>

#include "client/bench/bench_driver.h"
#include "client/bench/bench_limits.h"
#include "client/cli/security/new_key_files.h"
#include "schema/batch/crc32c.h"

namespace sedge::cli {
namespace {

constexpr const char* kAnyLoopbackPort = "tcp://127.0.0.1:*";
// Frames that the stream's sender may be ahead; enough that the receiver never waits for it.
constexpr int kStreamAhead = 64;

// One new key pair serves both ends.
std::optional<ClientKeys> keys_for(Wire wire) {
    if (wire == Wire::plain) return std::nullopt;
    const auto pair = make_key_pair();
    if (!pair.ok()) throw zmq::error_t(ENOTSUP);
    return ClientKeys{pair->public_key, pair->public_key, *pair->secret_key};
}

zmq::socket_t make_router(zmq::context_t& context, int ahead, const std::optional<ClientKeys>& keys) {
    zmq::socket_t router(context, zmq::socket_type::router);
    router.set(zmq::sockopt::sndhwm, ahead);
    router.set(zmq::sockopt::rcvhwm, ahead);
    router.set(zmq::sockopt::linger, 0);
    router.set(zmq::sockopt::router_mandatory, true);
    router.set(zmq::sockopt::rcvtimeo, kGiveUpMs);
    if (keys) {
        router.set(zmq::sockopt::curve_server, true);
        router.set(zmq::sockopt::curve_secretkey, zmq::buffer(keys->secret_key));
    }
    router.bind(kAnyLoopbackPort);
    return router;
}

// What is done for the i-th message before it is answered.
using EchoWork = std::function<void(std::uint64_t i)>;

void echo(zmq::socket_t router, std::uint64_t count, const EchoWork& work) {
    zmq::message_t identity, body;
    for (std::uint64_t i = 0; i < count; ++i) {
        if (!router.recv(identity) || !router.recv(body)) return;  // gives up after a while, as the client does
        work(i);
        router.send(identity, zmq::send_flags::sndmore);
        router.send(body, zmq::send_flags::none);
    }
    // The last answers must leave before the socket may be closed.
    (void)router.recv(identity);
}

// A frame of a log ends with the checksum of the rest. It is empty if the file cannot be read.
zmq::message_t read_frame(const WrittenFile& log, std::size_t bytes, std::uint64_t i) {
    zmq::message_t frame(bytes);
    const std::span piece(frame.data<std::byte>(), bytes - sizeof(std::uint32_t));
    if (!log.read(piece, i * bytes)) return {};
    const std::uint32_t checksum = crc32c(piece);
    std::memcpy(piece.data() + piece.size(), &checksum, sizeof checksum);
    return frame;
}

bool is_intact(const zmq::message_t& frame) {
    if (frame.empty()) return false;
    const ByteView piece(frame.data<std::byte>(), frame.size() - sizeof(std::uint32_t));
    const std::uint32_t checksum = crc32c(piece);
    return std::memcmp(piece.data() + piece.size(), &checksum, sizeof checksum) == 0;
}

void stream(zmq::socket_t router, std::uint64_t frames, const std::vector<std::byte>& frame, const WrittenFile* log) {
    zmq::message_t identity, request;
    (void)router.recv(identity);
    (void)router.recv(request);
    const auto keep = [](void*, void*) {};
    for (std::uint64_t i = 0; i < frames; ++i) {
        zmq::message_t to(identity.data(), identity.size());
        // The bytes are lent, not copied, and outlive the context.
        auto body = log != nullptr ? read_frame(*log, frame.size(), i) : zmq::message_t(const_cast<std::byte*>(frame.data()), frame.size(), keep);
        router.send(to, zmq::send_flags::sndmore);
        router.send(body, zmq::send_flags::none);
    }
    (void)router.recv(identity);
}

class EchoLoad : public Load {
  public:
    explicit EchoLoad(std::size_t bytes) : bytes_(bytes) {}
    void send(zmq::socket_t& socket, std::uint64_t) override {
        socket.send(zmq::message_t(bytes_.data(), bytes_.size()), zmq::send_flags::none);
    }
    // A ROUTER answers a DEALER in the order of the questions.
    Result<Answered> answered(const zmq::message_t&) override { return Answered{next_++, 1}; }

  private:
    std::vector<std::byte> bytes_;
    std::uint64_t next_ = 0;
};

Result<Figures> measure_answers(Wire wire, std::uint64_t count, std::uint64_t depth, std::size_t bytes, const EchoWork& work) try {
    zmq::context_t server_context, client_context;
    const auto keys = keys_for(wire);
    auto router = make_router(server_context, 0, keys);
    const auto endpoint = router.get(zmq::sockopt::last_endpoint);
    std::jthread server(echo, std::move(router), count + 1, std::cref(work));
    auto dealer = make_dealer(client_context, endpoint, keys);
    EchoLoad first(bytes);
    const auto connected = drive(dealer, first, 1, 1);  // connecting is not part of the measurement
    if (!connected.ok()) return connected;
    EchoLoad load(bytes);
    auto figures = drive(dealer, load, count, depth);
    if (figures.ok()) figures.value().bytes = count * bytes;
    dealer.send(zmq::message_t(), zmq::send_flags::none);
    return figures;
} catch (const zmq::error_t& error) {
    return Status{ErrorCode::unreachable, std::string("echo: ") + error.what()};
}

}  // namespace

Result<Figures> measure_echo(Wire wire, std::uint64_t count, std::uint64_t depth, std::size_t bytes) {
    return measure_answers(wire, count, depth, bytes, [](std::uint64_t) {});
}

Result<Figures> measure_synced_echo(Wire wire, const WrittenFile& file, std::uint64_t count, std::size_t bytes) {
    const std::vector<char> piece(kSyncBytes, 's');
    Status written;  // by the server's thread, which has ended when measure_answers returns
    auto figures = measure_answers(wire, count, 1, bytes, [&](std::uint64_t i) {
        if (written.ok()) written = file.write_synced_piece(piece, i);
    });
    if (!written.ok()) return written;
    return figures;
}

Result<Figures> measure_stream(Wire wire, std::uint64_t total_bytes, std::size_t frame_bytes, const WrittenFile* log) try {
    const std::vector<std::byte> frame(frame_bytes, std::byte{'s'});
    const std::uint64_t frames = std::max<std::uint64_t>(1, total_bytes / frame_bytes);
    zmq::context_t server_context, client_context;
    const auto keys = keys_for(wire);
    auto router = make_router(server_context, kStreamAhead, keys);
    const auto endpoint = router.get(zmq::sockopt::last_endpoint);
    std::jthread server(stream, std::move(router), frames, std::cref(frame), log);
    auto dealer = make_dealer(client_context, endpoint, keys);
    dealer.send(zmq::message_t(), zmq::send_flags::none);

    Figures figures;
    zmq::message_t received;
    (void)dealer.recv(received);  // connecting is not part of the measurement
    const auto start = clock_ns();
    bool is_whole = true;
    for (std::uint64_t i = 1; i < frames && dealer.recv(received); ++i) {
        figures.bytes += received.size();
        is_whole = is_whole && (log == nullptr || is_intact(received));
    }
    figures.seconds = static_cast<double>(clock_ns() - start) / kNsPerSecond;
    figures.records = figures.bytes / frame_bytes;
    dealer.send(zmq::message_t(), zmq::send_flags::none);
    if (!is_whole) return Status{ErrorCode::storage_failed, "stream: a frame could not be read from the file"};
    return figures;
} catch (const zmq::error_t& error) {
    return Status{ErrorCode::unreachable, std::string("stream: ") + error.what()};
}

}  // namespace sedge::cli
