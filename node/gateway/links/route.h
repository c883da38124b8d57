// What the parts of one direction of a link share. Push and pull are the same copy with the two meshes swapped.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "node/gateway/links/link_tuning.h"
#include "node/gateway/links/trouble.h"
#include "node/gateway/session/request_channel.h"
#include "node/gateway/session/retry.h"
#include "schema/batch/piece_cutting.h"
#include "schema/links.h"
#include "schema/support/loss_report.h"

namespace sedge::gateway::link {

struct MeshEnd {
    RequestChannel& channel;
    Side side;
    std::string mesh_id{};    // empty until the mesh has responded
    bool is_watched = false;  // a TopicWatch tells of its changes
};

// A link that an earlier release has made tests its line twice as often as a new one.
inline std::uint64_t keep_alive_of(const LinkDefinition& link, const LinkTuning& tuning) {
    return link.keep_alive_ms != 0 ? link.keep_alive_ms : tuning.keep_alive_ms * (link.memory.mesh_id.empty() ? 1 : 2);
}

// Whether a connection between the rounds would need a keep-alive.
inline bool has_long_rounds(const LinkDefinition& link, const LinkTuning& tuning) {
    return link.every_ms >= keep_alive_of(link, tuning);
}

inline Loss link_loss(const LinkDefinition& link, std::string topic, std::string reason, std::string message) {
    return {"link_gap", link.name, std::move(topic), "link '" + link.name + "'", std::move(reason), std::move(message)};
}

struct LinkRoute {
    const LinkDefinition& link;
    const LinkTuning& tuning;
    const MeshEnd& source;
    const MeshEnd& receiver;
    const std::uint64_t& round;  // see Rounds

    bool is_pull() const { return source.side != Side::local; }
    // Whether a topic of this priority ignores the rounds.
    bool goes_at_once(std::uint32_t priority) const { return link.every_ms == 0 || priority > link.priority; }
    // Otherwise the pieces are cut without the other keys.
    bool does_source_filter() const { return source.side != Side::system; }
    // Of the partial cursors. Other systems know only the cursor under the topic's own id.
    std::uint32_t cursor_mark() const {
        return remote_kind_of(link) != RemoteKind::sedge ? 0 : is_pull() ? kPullMark : kPushMark;
    }
    // MQTT has no compression, and a piece's size must be that on the line.
    Codec codec() const {
        return remote_kind_of(link) == RemoteKind::mqtt ? Codec::none
                                                        : piece_codec(link.compression).value_or(Codec::zstd);
    }
    // Where the link has begun. Without `from_end`, that is where the partitions started when it first saw them. What
    // they have dropped since is a gap for each later runner too.
    const std::optional<std::vector<CopiedRange>>& starts() const {
        return is_pull() ? link.memory.pull_starts : link.memory.push_starts;
    }
    // Of the source partition with this tag. One that a push has not noted was empty, or is newer than the link. A pull
    // cannot tell, since its user may only now be allowed to see the topic.
    std::optional<EpochEnd> noted_start(std::uint64_t tag) const {
        const auto& all = starts();
        if (!all) return std::nullopt;
        const auto found = std::ranges::find(*all, tag, &CopiedRange::source);
        if (found != all->end()) return EpochEnd{found->epoch, found->end};
        return is_pull() ? std::nullopt : std::optional(EpochEnd{});
    }
    std::string target_of(std::string_view topic) const {
        return link_target_topic(link, topic, source.mesh_id, is_pull());
    }
    std::vector<std::string> keys() const { return link_source_keys(link, is_pull()); }
    Rekeying rekeying() const {
        return is_pull() ? Rekeying{.removed = link.key_prefix} : Rekeying{.added = link.key_prefix};
    }
};

// The time of one poll, and the earliest time at which something waits for another.
class Moment {
  public:
    explicit Moment(std::uint64_t now_ms) : now_ms_(now_ms) {}

    std::uint64_t now_ms() const { return now_ms_; }
    std::uint64_t next_ms() const { return next_ms_; }
    // If not, the next poll happens by then.
    bool has_reached(std::uint64_t time_ms) {
        if (time_ms > now_ms_) wake_at(time_ms);
        return time_ms <= now_ms_;
    }
    void wake_at(std::uint64_t time_ms) { next_ms_ = std::min(next_ms_, time_ms); }

  private:
    std::uint64_t now_ms_;
    std::uint64_t next_ms_ = kNeverMs;
};

}  // namespace sedge::gateway::link
