// Writes the records that a far side will never take into the link's dead-letter topic, which it creates if need be.
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "node/gateway/far_systems/base/refusals.h"
#include "node/gateway/session/call_set.h"

namespace sedge::gateway::link {

class DeadLetters {
  public:
    using Done = std::function<void(const Status&)>;

    DeadLetters(const FarContext& context, Refusals& refusals)
        : context_(context), refusals_(refusals), calls_(context.local) {}

    // Calls `done` once the topic has all of `piece.refused`, perhaps at once.
    void write(const std::shared_ptr<const FarPiece>& piece, Done done);
    // No `done` is called any more. A write that has begun ends before the next, so no letter is stored twice.
    void cancel_all();
    std::uint64_t count() const { return count_; }

  private:
    struct Bundle {
        Buffer batch{};
        std::vector<RecordPlace> places{};
    };
    struct Job {
        std::vector<Bundle> bundles;
        Done done;
        std::size_t next = 0;
        bool has_created = false;
    };

    std::vector<Bundle> bundles_of(const FarPiece& piece) const;
    void finish(const std::shared_ptr<Job>& job, const Status& status);
    void send(const std::shared_ptr<Job>& job);
    void on_reply(const std::shared_ptr<Job>& job, const Reply& reply);

    const FarContext& context_;
    Refusals& refusals_;
    CallSet calls_;
    std::uint64_t count_ = 0;
    std::vector<std::shared_ptr<Job>> running_;
    std::vector<std::pair<std::shared_ptr<const FarPiece>, Done>> waiting_;
};

}  // namespace sedge::gateway::link
