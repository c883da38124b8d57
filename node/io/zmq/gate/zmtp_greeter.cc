#include "node/io/zmq/gate/zmtp_greeter.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <cassert>
#include <string_view>

namespace sedge::node {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view kSignatureAndMajorVersion = "\xff\0\0\0\0\0\0\0\x01\x7f\x03"sv;
constexpr std::byte kMinorVersion{1};
constexpr std::size_t kWholeGreetingBytes = 64;
constexpr std::size_t kHelloCommandBytes = 200;

// Such a peer sends no mechanism: it speaks ZMTP 1 or 2, or another protocol. A socket with keys serves none of them.
bool is_below_zmtp_3(ByteView start) {
    constexpr std::size_t kSignatureEndAt = 9;
    constexpr std::size_t kMajorVersionAt = 10;
    return start.front() != std::byte{0xFF} ||
           (start.size() > kSignatureEndAt && (start[kSignatureEndAt] & std::byte{1}) == std::byte{0}) ||
           (start.size() > kMajorVersionAt && start[kMajorVersionAt] <= std::byte{1});
}

// A client encrypts a box in its HELLO for the server key that it was given.
bool is_hello_for(ByteView hello, const CurveKey& secret_key) {
    constexpr std::size_t kClientKeyAt = 80;
    constexpr std::size_t kNonceAt = 112;
    constexpr std::size_t kBoxAt = 120;
    constexpr std::string_view kNoncePrefix = "CurveZMQHELLO---";
    std::array<unsigned char, kHelloCommandBytes> command{};
    std::ranges::copy(as_text(hello), command.begin());
    std::array<unsigned char, crypto_box_NONCEBYTES> nonce{};
    std::copy(&command[kNonceAt], &command[kBoxAt], std::ranges::copy(kNoncePrefix, nonce.begin()).out);
    std::array<unsigned char, kHelloCommandBytes - kBoxAt> zeros{};
    return sodium_init() >= 0 && crypto_box_open_easy(zeros.data(), &command[kBoxAt], kHelloCommandBytes - kBoxAt,
                                                      nonce.data(), &command[kClientKeyAt], secret_key.data()) == 0;
}

}  // namespace

ZmtpGreeter::ZmtpGreeter(const SocketSecurity& security)
    : security_(security),
      output_(as_bytes(kSignatureAndMajorVersion).begin(), as_bytes(kSignatureAndMajorVersion).end()),
      wanted_bytes_(kWholeGreetingBytes),
      choice_(security.preferred()) {}

void ZmtpGreeter::on_input(ByteView bytes) {
    assert(!bytes.empty() && bytes.size() <= missing_bytes());
    input_.insert(input_.end(), bytes.begin(), bytes.end());
    if (input_.size() <= kWholeGreetingBytes) {
        read_greeting();
    } else {
        read_hello();
    }
}

void ZmtpGreeter::read_greeting() {
    constexpr std::size_t kMechanismAt = 12;
    constexpr std::size_t kShortFrameHeaderBytes = 2;
    if (is_below_zmtp_3(input_)) {
        wanted_bytes_ = input_.size();
        return;
    }
    if (missing_bytes() != 0) return;
    const bool peer_has_curve = as_text(input_).substr(kMechanismAt).starts_with("CURVE\0"sv);
    if (!peer_has_curve && security_.accepts_plain()) choice_ = Protection::plain;

    const ByteView mechanism = as_bytes(choice_ == Protection::plain ? "NULL"sv : "CURVE"sv);
    output_.push_back(kMinorVersion);
    output_.insert(output_.end(), mechanism.begin(), mechanism.end());
    output_.resize(kWholeGreetingBytes);
    if (peer_has_curve && security_.previous_keys) wanted_bytes_ += kShortFrameHeaderBytes + kHelloCommandBytes;
}

// libzmq checks the frame's size and the command's name.
void ZmtpGreeter::read_hello() {
    constexpr std::byte kLongFrame{2};
    if ((input_[kWholeGreetingBytes] & kLongFrame) != std::byte{0}) wanted_bytes_ = kMaxInputBytes;
    if (missing_bytes() != 0) return;
    const auto& previous = security_.previous_keys;
    if (previous && is_hello_for(input().last(kHelloCommandBytes), previous->secret_key))
        choice_ = Protection::previous_key;
}

}  // namespace sedge::node
