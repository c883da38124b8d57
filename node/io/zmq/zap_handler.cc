#include "node/io/zmq/zap_handler.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "node/io/zmq/zmq_message.h"

namespace sedge::node {
namespace {

constexpr const char* kZapEndpoint = "inproc://zeromq.zap.01";

// The frames of a request for CURVE, as a ROUTER receives it.
enum ZapFrame : std::uint8_t {
    zap_sender,
    zap_delimiter,
    zap_version,
    zap_request_id,
    zap_domain,
    zap_address,
    zap_routing_id,
    zap_mechanism,
    zap_credential,
    zap_frames
};

std::string_view zap_status(ZapHandler::Verdict verdict) {
    switch (verdict) {
        case ZapHandler::Verdict::admitted: return "200";
        case ZapHandler::Verdict::undecided: return "300";
        case ZapHandler::Verdict::over_quota: return "500";
        case ZapHandler::Verdict::unknown_key: break;
    }
    return "400";
}

std::uint64_t leading_number(std::string_view text) {
    std::uint64_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    return number;
}

}  // namespace

ZapHandler::JudgeId ZapHandler::add(Judge judge) {
    if (judges_.empty()) {
        socket_ = zmq::socket_t(context_, zmq::socket_type::router);
        socket_.set(zmq::sockopt::linger, 0);
        socket_.bind(kZapEndpoint);
        fd_ = socket_.get(zmq::sockopt::fd);
        serve();  // arms the descriptor
    }
    judges_.emplace(++last_judge_, std::move(judge));
    return last_judge_;
}

void ZapHandler::remove(JudgeId judge) {
    judges_.erase(judge);
    if (!judges_.empty()) return;
    zmq_unbind(socket_.handle(), kZapEndpoint);  // closing alone frees the endpoint only later
    socket_.close();
    fd_ = -1;
}

std::string ZapHandler::domain_of(JudgeId judge, ConnectionNumber connection) {
    return std::to_string(judge) + "/" + std::to_string(connection);
}

void ZapHandler::serve() {
    ZmqInbound request;
    while (receive_message(socket_, request).frames != 0) {
        const auto frame = [&](ZapFrame at) { return at < request.frames() ? as_text(request.bytes(at)) : ""; };
        const Verdict verdict = decide(frame(zap_domain), frame(zap_mechanism), frame(zap_credential));
        // The status text and the user id stay empty: the judge knows the connection.
        for (const std::string_view part :
             {frame(zap_sender), {}, frame(zap_version), frame(zap_request_id), zap_status(verdict), {}, {}}) {
            socket_.send(zmq::buffer(part), zmq::send_flags::sndmore);
        }
        socket_.send(zmq::message_t(), zmq::send_flags::none);  // no metadata
    }
}

ZapHandler::Verdict ZapHandler::decide(std::string_view domain, std::string_view mechanism,
                                       std::string_view credential) const {
    const auto judge = judges_.find(leading_number(domain));
    if (judge == judges_.end()) return Verdict::unknown_key;
    const ConnectionNumber connection = leading_number(domain.substr(domain.find('/') + 1));
    if (mechanism == "NULL") return judge->second(connection, std::nullopt);
    CurveKey key{};
    if (mechanism != "CURVE" || credential.size() != key.size()) return Verdict::unknown_key;
    std::ranges::copy(credential, key.begin());
    return judge->second(connection, key);
}

}  // namespace sedge::node
