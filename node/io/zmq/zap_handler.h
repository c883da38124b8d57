// Answers the authentication requests (ZAP, ZeroMQ RFC 27) of all sockets in one zmq context. Event loop only.
//
// libzmq accepts every key if a context has no handler. The gate does not rely on it: see AdmissionState.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>
#include <zmq.hpp>

#include "node/io/zmq/gate/receive_budget.h"
#include "schema/z85.h"

namespace sedge::node {

class ZapHandler {
  public:
    enum class Verdict : std::uint8_t {
        admitted,     // status 200
        unknown_key,  // 400
        over_quota,   // 500; libzmq would not tell the client of status 300
        undecided,    // no answer yet: each serve() asks again, until the connection has closed
    };
    // A plain connection has no key.
    using Judge = std::function<Verdict(ConnectionNumber connection, const std::optional<CurveKey>& client_key)>;
    using JudgeId = std::uint64_t;

    // `context` must outlive the handler.
    explicit ZapHandler(zmq::context_t& context) : context_(context) {}

    // The handler has a socket only while it has judges: libzmq cannot close a connection while an open ZAP socket is
    // not served. Throws zmq::error_t if the process is out of descriptors.
    JudgeId add(Judge judge);
    void remove(JudgeId judge);
    // The ZMQ_ZAP_DOMAIN that leads a connection's request to its judge.
    static std::string domain_of(JudgeId judge, ConnectionNumber connection);

    // Call serve() when it is readable, and at least once a second. It stays the same while any judge is left.
    int fd() const { return fd_; }
    void serve();

  private:
    using Request = std::vector<std::string>;  // its frames

    // False if the request is undecided.
    bool answer(const Request& request);
    Verdict decide(const Request& request) const;

    zmq::context_t& context_;
    zmq::socket_t socket_;
    int fd_ = -1;
    std::map<JudgeId, Judge> judges_;
    std::vector<Request> undecided_;
    JudgeId last_judge_ = 0;
};

}  // namespace sedge::node
