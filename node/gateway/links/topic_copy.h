// The copy of one source topic: finds, creates or grows its target, and owns the copies of its partitions. Pure.
//
// Partition n is copied to partition n. A target with another number of partitions is rejected, unless it has received
// copies before: then this source or another one has grown, and the target follows the largest.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/gateway/links/cursor_rivals.h"
#include "node/gateway/links/growth_barrier.h"
#include "node/gateway/links/partition/partition_copy.h"
#include "node/gateway/links/route.h"
#include "node/gateway/links/topic_survey.h"

namespace sedge::gateway::link {

class TopicCopy {
  public:
    // How often the link describes a source that it is not fetching, and a target, which may have been deleted.
    struct Periods {
        std::uint64_t source_ms = 0, target_ms = 0;
    };

    // `older_partitions`: those that the topic had when the runner first listed the source's topics.
    TopicCopy(const LinkRoute& route, const ListedTopic& source, std::uint32_t older_partitions);

    const TopicPair& pair() const { return *pair_; }
    const PartitionCopies& partitions() const { return partitions_; }
    // True once after an error that suggests that the source topic has changed.
    bool take_source_doubt() { return std::exchange(pair_->is_source_in_doubt, false); }

    // `source` has this topic's id, and no fewer partitions.
    void on_listed(const ListedTopic& source);
    // The source has not listed it, so the copy asks why. `was_away`: the link has been disconnected since the listing
    // before.
    void on_unlisted(bool was_away);
    bool is_known_deleted() const { return is_unlisted_ && look_error_ == ErrorCode::unknown_topic; }
    bool is_hidden() const { return is_unlisted_ && look_error_ == ErrorCode::not_authorized; }
    // True if nobody can tell what the topic had in the end.
    bool was_unwatched() const { return was_unwatched_; }
    // Starts the next request, if one is due.
    void poll(Moment& moment, bool is_connected, const Periods& periods);
    std::size_t pending_requests() const { return (look_.is_pending() ? 1U : 0U) + (pairing_.is_pending() ? 1U : 0U); }
    void on_disconnect(bool is_watched);
    // The target may have lost records, or be another topic.
    void doubt_target() {
        ++pair_->target_doubts;
        pair_->is_target_in_doubt = true;
    }
    void give_way_to(std::uint64_t now_ms, const CursorRival* rival);

    bool is_caught_up() const;
    bool has_finished_round() const;
    LinkTopicStatus status(std::uint64_t now_ms, std::uint64_t wall_ms) const;

  private:
    bool is_look_due(Moment& moment, bool is_watched, std::uint64_t period_ms);
    void describe_source();
    void on_source(std::uint64_t now_ms, const TopicInfo& source);
    void set_ancestors(TopicAncestors& known, const TopicInfo& topic);
    bool waits_for_records() const;
    void await_first_record();
    bool may_pair(Moment& moment, std::uint64_t period_ms);
    void describe_target();
    void create_target(bool with_retention);
    void on_target(const TopicInfo& target);
    void find_earlier_copy(std::uint32_t partition, std::uint32_t target_partitions);
    void adopt_target(std::uint32_t target_partitions);
    void pass_on_growth();
    void look_for_lost_growth();
    void on_topic_reply(const Reply& reply);

    const LinkRoute& route_;
    const std::shared_ptr<TopicPair> pair_;
    PartitionCopies partitions_;
    GrowthBarrier barrier_;
    std::vector<std::pair<std::string, std::string>> config_;  // that a new target inherits
    bool is_source_empty_ = true;
    bool is_unlisted_ = false, was_unwatched_ = false;
    ErrorCode look_error_ = ErrorCode::ok;  // of the source's last description
    std::uint64_t looked_ms_ = 0, paired_ms_ = 0;

    std::uint32_t idle_looks_ = 0;
    std::string target_grown_from_, refused_grown_from_;
    std::string retention_;  // of the source
    bool does_target_fit_ = false;
    std::uint32_t searched_partitions_ = 0;  // of the target, for cursors of partitions that the source lacks
    bool has_lost_growth_ = false;
    RequestChannel::Call look_, pairing_, first_record_;
    Trouble look_trouble_, pairing_trouble_;
    std::optional<LinkStall> rival_stall_;
};

}  // namespace sedge::gateway::link
