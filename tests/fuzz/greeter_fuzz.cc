// Any bytes as the start of a connection: the greeter's choice does not depend on where reads end, and it never chooses
// what is not configured.
#include <algorithm>

#include "node/io/zmq/gate/zmtp_greeter.h"
#include "tests/fuzz/fuzz_input.h"

using namespace sedge;
using namespace sedge::node;

namespace {

ZmtpGreeter greet(const SocketSecurity& security, ByteView bytes, std::size_t read_bytes) {
    ZmtpGreeter greeter(security);
    while (!bytes.empty() && greeter.missing_bytes() != 0) {
        const std::size_t size = std::min({bytes.size(), greeter.missing_bytes(), read_bytes});
        greeter.on_input(bytes.first(size));
        bytes = bytes.subspan(size);
    }
    return greeter;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const CurveKeys keys{{}, {1}};  // the corpus has a HELLO for this secret key
    for (const SocketSecurity& security :
         {SocketSecurity{}, {keys}, {keys, std::nullopt, true}, {CurveKeys{}, keys}, {CurveKeys{}, keys, true}}) {
        const ZmtpGreeter at_once = greet(security, fuzz_bytes(data, size), size);
        const ZmtpGreeter by_bytes = greet(security, fuzz_bytes(data, size), 1);
        fuzz_require(at_once.choice() == by_bytes.choice());
        fuzz_require(std::ranges::equal(at_once.output(), by_bytes.output()));
        fuzz_require((at_once.missing_bytes() == 0) == (by_bytes.missing_bytes() == 0));
        fuzz_require(at_once.input().size() + at_once.missing_bytes() <= ZmtpGreeter::kMaxInputBytes);
        fuzz_require(at_once.choice() == Protection::plain ? security.accepts_plain()
                                                           : security.keys_for(at_once.choice()).has_value());
    }
    return 0;
}
