#include "node/io/zmq/reply_envelope.h"

#include "schema/request.h"

namespace sedge::node {
namespace {

// An id with an envelope is this marker, then each frame behind a length byte. No routing id of
// ListeningSocket begins with it.
constexpr char kEnvelopeMarker = '\xff';

void append_address_frame(std::string& id, std::string_view frame) {
    id += static_cast<char>(frame.size());
    id += frame;
}

bool has_correlation_id(const std::variant<Request, RequestError>& decoded) {
    const auto* error = std::get_if<RequestError>(&decoded);
    return error == nullptr || error->correlation_id.has_value();
}

// The number of frames in the envelope; 0 if there is none.
std::size_t count_envelope_frames(ZmqInbound& message) {
    constexpr std::size_t kRequestIdBytes = 4;  // shorter than any request header
    for (std::size_t i = 0; i + 1 < message.frames() && i < kMaxEnvelopeFrames; ++i) {
        if (message.bytes(i).size() > kMaxEnvelopeFrameBytes) return 0;
        if (!message.bytes(i).empty()) continue;
        const ByteView first = message.bytes(0);
        return first.size() > kRequestIdBytes && has_correlation_id(decode_request(first)) ? 0 : i + 1;
    }
    return 0;
}

// Null unless the request stores records.
Acks* acks_of(RequestBody& request) {
    if (auto* produce = std::get_if<ProduceRequest>(&request)) return &produce->acks;
    if (auto* many = std::get_if<ProduceManyRequest>(&request)) return &many->acks;
    return nullptr;
}

void require_response(Request& request, ZmqInbound& message) {
    Acks* acks = acks_of(request.body);
    if (acks == nullptr || *acks != Acks::none) return;
    *acks = Acks::leader;
    Buffer frame;
    encode_request(request.correlation_id, request.body, frame);
    const ByteView body = message.bytes(0).subspan(request.header_bytes);
    frame.insert(frame.end(), body.begin(), body.end());
    message.replace(0, frame);
}

}  // namespace

bool open_envelope(std::string_view routing_id, ZmqInbound& message, ConnectionId& from) {
    const std::size_t frames = count_envelope_frames(message);
    if (frames == 0 && !routing_id.starts_with(kEnvelopeMarker)) {
        from.id.assign(routing_id);
        return true;
    }
    from.id.assign(1, kEnvelopeMarker);
    append_address_frame(from.id, routing_id);
    if (frames == 0) return true;
    for (std::size_t i = 0; i < frames; ++i) append_address_frame(from.id, as_text(message.bytes(i)));
    const bool is_req_socket = message.is_from_req_socket();
    const bool waits_for_response = is_req_socket || frames > 1;  // a proxy hides the type of the original socket
    message.drop_front(frames);
    auto decoded = decode_request(message.bytes(0));
    auto* request = std::get_if<Request>(&decoded);
    if (waits_for_response && request != nullptr) require_response(*request, message);
    return !is_req_socket || has_correlation_id(decoded);
}

bool has_envelope(const ConnectionId& connection) { return connection.id.starts_with(kEnvelopeMarker); }

std::vector<std::string_view> address_frames(const ConnectionId& connection) {
    std::vector<std::string_view> frames;
    for (std::string_view rest = std::string_view(connection.id).substr(1); !rest.empty();) {
        frames.push_back(rest.substr(1, static_cast<unsigned char>(rest.front())));
        rest.remove_prefix(1 + frames.back().size());
    }
    return frames;
}

}  // namespace sedge::node
