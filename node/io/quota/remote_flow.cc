#include "node/io/quota/remote_flow.h"

#include <utility>

#include "node/io/quota/throttle.h"

namespace sedge::node {

// Network thread only.
struct RemoteFlow::Account {
    explicit Account(NetworkThread& thread) : home(thread) {}

    void settle() {
        while (owed_bytes != 0) {
            const std::size_t bytes = flow.allowance(owed_bytes);
            if (bytes == 0) return;
            flow.on_transferred(bytes);
            owed_bytes -= bytes;
        }
        if (done) home.post(std::exchange(done, nullptr));
    }

    NetworkThread& home;
    ThrottledFlow flow;
    std::size_t owed_bytes = 0;
    std::function<void()> done;
};

RemoteFlow::RemoteFlow(NetworkThread& network, NetworkThread& home, std::shared_ptr<Throttle> throttle)
    : network_(network), account_(std::make_shared<Account>(home)) {
    network_.post([account = account_, throttle = std::move(throttle)] {
        account->flow.attach(throttle, [attached = account.get()] { attached->settle(); });
    });
}

RemoteFlow::~RemoteFlow() {
    network_.post([account = account_] { account->flow.detach(); });
}

void RemoteFlow::charge(std::size_t bytes, std::function<void()> done) {
    network_.post([account = account_, bytes, done = std::move(done)] {
        account->owed_bytes = bytes;
        account->done = done;
        account->settle();
    });
}

}  // namespace sedge::node
