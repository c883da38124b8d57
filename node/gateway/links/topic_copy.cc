#include "node/gateway/links/topic_copy.h"

#include <algorithm>
#include <cassert>
#include <string_view>

#include "schema/keys/partition_counts.h"
#include "schema/support/format.h"
#include "schema/support/next_multiple.h"
#include "schema/topics/topic_settings.h"

namespace sedge::gateway::link {
namespace {

// True if `source` looks like a name that the link's template has made: "up.t" for "up.{topic}".
bool repeats_template(const LinkRoute& route, const std::string& source) {
    const std::string name = route.target_of("*");
    const std::size_t star = name.find('*');
    return star != std::string::npos && name.size() > 1 && source.find(name.substr(0, star)) != std::string::npos &&
           source.find(name.substr(name.rfind('*') + 1)) != std::string::npos;
}

bool deletes_by_default(const TopicInfo& topic) {
    const auto automatic = parse_automatic(listed_setting(topic, kAutomatic));
    return automatic && automatic->retention && listed_setting(topic, "cleanup") != "compact" &&
           listed_setting(topic, "retention") != "-1";
}

}  // namespace

TopicCopy::TopicCopy(const LinkRoute& route, const ListedTopic& source, std::uint32_t older_partitions)
    : route_(route),
      pair_(std::make_shared<TopicPair>(TopicPair{source.name, source.id, route.target_of(source.name)})),
      look_(route.source.channel),
      pairing_(route.receiver.channel),
      first_record_(route.source.channel),
      look_trouble_(route.tuning),
      pairing_trouble_(route.tuning) {
    pair_->older_partitions = older_partitions;
    on_listed(source);
}

void TopicCopy::on_unlisted(bool was_away) {
    if (!is_unlisted_) was_unwatched_ = was_away;
    is_unlisted_ = true;
    pair_->description_wanted = pair_->descriptions_asked + 1;
}

void TopicCopy::on_listed(const ListedTopic& source) {
    is_unlisted_ = false;
    assert(source.partitions >= pair_->source_partitions);
    pair_->source_partitions = source.partitions;
    for (std::size_t i = 0; i < std::min(partitions_.size(), source.leader_epochs.size()); ++i)
        partitions_[i]->on_leader_epoch(source.leader_epochs[i]);
}

void TopicCopy::on_disconnect(bool is_watched) {
    look_.cancel();
    pairing_.cancel();
    first_record_.cancel();
    for (const auto& copy : partitions_) copy->on_disconnect(is_watched);
}

void TopicCopy::give_way_to(std::uint64_t now_ms, const CursorRival* rival) {
    pair_->has_rival = rival != nullptr;
    if (rival == nullptr || !rival->is_certain) return rival_stall_.reset();
    if (rival_stall_) return;
    rival_stall_ = {
        "cursor_shared",
        "link '" + rival->link->name + "' copies '" + pair_->source +
            "' to the same place under another address or user, and each link would skip records of the other; "
            "give this link another target with --as",
        now_ms};
}

void TopicCopy::poll(Moment& moment, bool is_connected, const Periods& periods) {
    pair_->priority = link_priority(route_.link, pair_->source);
    barrier_.poll(*pair_, partitions_);
    if (!look_.is_pending() && (is_connected || !route_.is_pull()) && moment.has_reached(look_trouble_.due_ms())) {
        // A push knows its lag also while it does not fetch.
        const auto is_idle = [&](const auto& copy) {
            if (route_.is_pull()) return is_gathering(copy->need()) || copy->is_caught_up();
            return copy->is_caught_up() && copy->need() == CopyNeed::long_poll && copy->may_act(moment) &&
                   copy->stage() == PartitionCopy::Stage::records;
        };
        const bool is_watched = is_connected && std::ranges::all_of(partitions_, is_idle);
        if (partitions_.size() < pair_->source_partitions || pair_->description_known < pair_->description_wanted ||
            look_trouble_.is_failing() || is_look_due(moment, is_watched, periods.source_ms))
            describe_source();
    }
    if (!is_connected || partitions_.empty() || pairing_.is_pending() || !may_pair(moment, periods.target_ms)) return;
    if (!waits_for_records()) return describe_target();
    if (route_.is_pull() && !first_record_.is_pending()) await_first_record();
}

// --- The source ---

// Fetches show all changes of an idle source but one: its past may become unknown, and the target must then order keys
// alike. That mostly follows a write, so the pauses grow.
bool TopicCopy::is_look_due(Moment& moment, bool is_watched, std::uint64_t period_ms) {
    if (!is_watched) idle_looks_ = 0;
    if (is_watched && (!pair_->is_source_compacted || pair_->growth.counts().size() < 2)) return false;
    const std::uint64_t pause_ms = std::min(period_ms << idle_looks_, std::max(period_ms, route_.tuning.audit_ms));
    if (!moment.has_reached(route_.is_pull() || is_watched ? looked_ms_ + pause_ms
                                                           : next_multiple(looked_ms_, pause_ms)))
        return false;
    if (pause_ms < route_.tuning.audit_ms) ++idle_looks_;
    return true;
}

void TopicCopy::describe_source() {
    look_.start(DescribeTopicRequest{pair_->source, Operation::read},
                [this, number = ++pair_->descriptions_asked](const Reply& reply) {
                    looked_ms_ = reply.now_ms;
                    look_error_ = reply.status().code;
                    const auto* response = std::get_if<TopicResponse>(&reply.body);
                    if (response != nullptr && response->topic.id == pair_->source_id) {
                        pair_->description_known = number;
                        return on_source(reply.now_ms, response->topic);
                    }
                    pair_->is_source_in_doubt = true;
                    const Status replaced{ErrorCode::unknown_topic, "the topic '" + pair_->source + "' was replaced"};
                    look_trouble_.on_error(reply.now_ms, route_.source.side,
                                           response != nullptr ? replaced : reply.error()->status);
                });
}

void TopicCopy::on_source(std::uint64_t now_ms, const TopicInfo& source) {
    config_.clear();
    for (const TopicSetting& known : kTopicSettings) {
        const auto setting =
            std::ranges::find_if(source.config, [&](const auto& each) { return each.first == known.name; });
        if (known.is_inherited && setting != source.config.end() &&
            setting->second.size() <= limits::kMaxConfigValueBytes)
            config_.push_back(*setting);
    }
    // The target's default is to be automatic too.
    const auto automatic = parse_automatic(listed_setting(source, kAutomatic));
    if (automatic ? automatic->max_batch_bytes : max_batch_bytes_of(source) == limits::kDefaultBatchBytes)
        std::erase_if(config_, [](const auto& each) { return each.first == "max_batch_bytes"; });
    retention_ = listed_setting(source, "retention").substr(0, limits::kMaxConfigValueBytes);
    const auto compacts = [](const auto& each) { return each.first == "cleanup" && each.second != "delete"; };
    pair_->is_source_compacted = std::ranges::any_of(source.config, compacts);
    PartitionHistory counts =
        partition_counts_of(listed_setting(source, kGrownFrom), static_cast<std::uint32_t>(source.partitions.size()));
    if (pair_->is_source_compacted && counts != pair_->growth.counts()) pair_->is_target_in_doubt = true;
    pair_->growth.set_counts(std::move(counts));
    set_ancestors(pair_->source_ancestors, source);
    for (const PartitionInfo& info : source.partitions) {
        is_source_empty_ = is_source_empty_ && info.end == Offset{};
        if (info.partition.value < partitions_.size())
            partitions_[info.partition.value]->on_described(now_ms, info);
        else if (info.partition.value == partitions_.size() && partitions_.size() < pair_->source_partitions)
            partitions_.push_back(std::make_shared<PartitionCopy>(route_, pair_, info));
    }
    if (partitions_.size() == pair_->source_partitions) return look_trouble_.on_success();
    look_trouble_.on_error(
        now_ms, route_.source.side,
        {ErrorCode::unknown_partition, "the new partitions of '" + pair_->source + "' are not there yet"});
}

void TopicCopy::set_ancestors(TopicAncestors& known, const TopicInfo& topic) {
    if (std::exchange(known, ancestors_of(topic)) == known) return;
    for (const auto& copy : partitions_) copy->lose_position();
}

// --- The target ---

bool TopicCopy::may_pair(Moment& moment, std::uint64_t period_ms) {
    const bool is_needed = pair_->target_partitions < partitions_.size() || pair_->is_target_in_doubt ||
                           pairing_trouble_.is_failing() || moment.has_reached(paired_ms_ + period_ms) ||
                           (pair_->is_limit_too_low && moment.has_reached(paired_ms_ + route_.tuning.max_retry_ms / 4));
    if (!is_needed || !moment.has_reached(pairing_trouble_.due_ms())) return false;
    const Status name = check_topic_name(pair_->target);
    if (!name.ok() || pair_->target.starts_with("__")) {
        pairing_trouble_.on_stall(moment.now_ms(), "invalid_topic_name",
                                  "'" + pair_->source + "' cannot be copied to '" +
                                      std::string(excerpt(pair_->target)) +
                                      "': " + (name.ok() ? "names that begin with __ are internal" : name.message));
        return false;
    }
    return true;
}

// Two links with patterns and templates would otherwise create topics for each other without end.
bool TopicCopy::waits_for_records() const { return is_source_empty_ && repeats_template(route_, pair_->source); }

// No partition is fetched without a target, and an idle far side is not described again.
void TopicCopy::await_first_record() {
    const std::uint64_t wait_ms = route_.source.is_watched ? route_.tuning.audit_ms : route_.tuning.long_poll_ms;
    FetchManyRequest request;
    request.max_bytes = 1;
    request.max_wait_ms = pairing_trouble_.is_failing() ? 0 : static_cast<std::uint32_t>(wait_ms);  // ends the stall
    request.as_stored = true;
    request.cut = route_.link.compression;
    for (const auto& copy : partitions_) request.partitions.push_back({pair_->source, copy->index(), Offset{}, 1});
    first_record_.start(request, [this](const Reply& reply) {
        Status status = reply.status();
        if (const auto* response = std::get_if<FetchManyResponse>(&reply.body)) {
            for (const FetchedPart& part : response->partitions) {
                if (part.error != ErrorCode::ok) status = {part.error, part.message};
                is_source_empty_ = is_source_empty_ && part.end == Offset{};
            }
        }
        if (status.ok()) return pairing_trouble_.on_success();
        pair_->description_wanted = pair_->descriptions_asked + 1;
        pairing_trouble_.on_error(reply.now_ms, route_.source.side, status);
    });
}

void TopicCopy::describe_target() {
    pairing_.start(DescribeTopicRequest{pair_->target, Operation::write}, [this](const Reply& reply) {
        if (const auto* response = std::get_if<TopicResponse>(&reply.body))
            set_ancestors(pair_->target_ancestors, response->topic);
        if (reply.status().code == ErrorCode::unknown_topic && route_.receiver.side != Side::system)
            return create_target(true);
        on_topic_reply(reply);
    });
}

void TopicCopy::create_target(bool with_retention) {
    pair_->target_partitions = 0;
    set_ancestors(pair_->target_ancestors, {});
    CreateTopicRequest request{pair_->target, pair_->source_partitions, kDefaultReplicas, {}};
    for (const auto& [key, value] : config_) request.config.emplace_back(key, value);
    // The target keeps its records for as long as the source does, or for its mesh's default if that is longer.
    if (with_retention && !retention_.empty())
        request.config.insert(request.config.end(), {{"retention", retention_}, {kAutomatic, "retention"}});
    pairing_.start(request, [this, with_retention](const Reply& reply) {
        // A node of release 0.4 does not know that key.
        if (with_retention && reply.status().code == ErrorCode::invalid_config) return create_target(false);
        on_topic_reply(reply);
    });
}

void TopicCopy::on_topic_reply(const Reply& reply) {
    paired_ms_ = reply.now_ms;
    const ErrorResponse* error = reply.error();
    if (error == nullptr) return on_target(std::get<TopicResponse>(reply.body).topic);
    pairing_trouble_.on_error(reply.now_ms, route_.receiver.side, error->status);
}

void TopicCopy::on_target(const TopicInfo& target) {
    // Another system finds a place for each partition.
    const auto count = route_.receiver.side == Side::system ? pair_->source_partitions
                                                            : static_cast<std::uint32_t>(target.partitions.size());
    pair_->is_target_compacted = listed_setting(target, "cleanup").find("compact") != std::string_view::npos;
    if (std::exchange(pair_->target_id, target.id) != target.id) {
        does_target_fit_ = false;
        pair_->target_partitions = 0;
        pair_->growth.start_over();
        for (const auto& copy : partitions_) copy->start_over();
    }
    target_grown_from_ = listed_setting(target, kGrownFrom);
    pair_->max_batch_bytes = max_batch_bytes_of(target);
    const std::uint64_t limit = max_lone_bytes_of(target);
    if (std::exchange(pair_->max_lone_bytes, limit) != limit) pair_->is_limit_too_low = false;
    pair_->is_target_in_doubt = false;
    const std::pair<std::string, std::string> only_compacts("cleanup", "compact");
    if (std::ranges::count(config_, only_compacts) != 0 && deletes_by_default(target)) {
        pair_->target_partitions = 0;
        return pairing_trouble_.on_stall(
            paired_ms_, "target_expires",
            "'" + pair_->source + "' keeps each key's last value, but the default retention of '" + pair_->target +
                "' in " + name_of(route_.receiver.side) + " would delete it. Run there: sedge topic alter " +
                pair_->target + " cleanup=compact. Or give that topic a retention of its own");
    }
    // A key with another prefix is not in the partition of its hash.
    const bool changes_keys = !route_.link.key_prefix.empty();
    if (changes_keys && pair_->is_target_compacted && std::max(count, pair_->source_partitions) > 1) {
        pair_->target_partitions = 0;
        return pairing_trouble_.on_stall(paired_ms_, "partitions_differ",
                                         "with a key prefix, the compacted topic '" + pair_->target +
                                             "' and its source may have only one partition");
    }
    if (does_target_fit_ || count == pair_->source_partitions || (changes_keys && count > pair_->source_partitions))
        return adopt_target(count);
    find_earlier_copy(0, count);
}

void TopicCopy::find_earlier_copy(std::uint32_t partition, std::uint32_t target_partitions) {
    const PartitionIndex index{partition};
    pairing_.start(OriginHistoryRequest{pair_->target, index},
                   [this, partition, target_partitions](const Reply& reply) {
                       if (reply.error() != nullptr) return on_topic_reply(reply);
                       if (std::get<OriginHistoryResponse>(reply.body).has_copies)
                           return adopt_target(target_partitions);
                       if (partition + 1 < target_partitions)
                           return find_earlier_copy(partition + 1, target_partitions);
                       pairing_trouble_.on_stall(
                           reply.now_ms, "partitions_differ",
                           formatted("'{}' has {} partition(s) in {}, but '{}' has {} in {}; add partitions to the "
                                     "smaller one with `sedge topic alter`, or choose another target with --as",
                                     pair_->source, pair_->source_partitions, name_of(route_.source.side),
                                     pair_->target, target_partitions, name_of(route_.receiver.side)));
                   });
}

void TopicCopy::adopt_target(std::uint32_t target_partitions) {
    does_target_fit_ = true;
    pair_->target_partitions = target_partitions;
    // A listing may tell of more partitions than `config_` knows the past of.
    const auto described = static_cast<std::uint32_t>(partitions_.size());
    if (target_partitions >= described) return pass_on_growth();
    const std::string wanted = std::to_string(described);
    AlterTopicRequest request{pair_->target, {{"partitions", wanted}}};
    std::string grown_from;
    for (const auto& [key, value] : config_) {
        if (key != kGrownFrom) continue;
        grown_from = merge_grown_from(value, target_grown_from_, described);
        request.config.emplace_back(key, grown_from);
    }
    pairing_.start(request, [this](const Reply& reply) {
        const auto* response = std::get_if<TopicResponse>(&reply.body);
        if (response == nullptr || response->topic.partitions.size() > pair_->target_partitions)
            return on_topic_reply(reply);
        pairing_trouble_.on_error(reply.now_ms, route_.receiver.side,
                                  {ErrorCode::unknown_partition, "'" + pair_->target + "' has not grown yet"});
    });
}

// Both topics order a key's records alike only if the target knows every number of partitions that has placed them.
void TopicCopy::pass_on_growth() {
    pairing_trouble_.on_success();
    if (!pair_->is_source_compacted || route_.receiver.side == Side::system) return;
    searched_partitions_ = std::max(searched_partitions_, pair_->source_partitions);
    if (searched_partitions_ < pair_->target_partitions && !has_lost_growth_) return look_for_lost_growth();
    std::string counts = std::to_string(partitions_.size());
    for (const auto& [key, value] : config_) {
        if (key == kGrownFrom) counts = merge_grown_from(value, counts, pair_->target_partitions);
    }
    counts = merge_grown_from(counts, target_grown_from_, pair_->target_partitions);
    if (has_lost_growth_) counts = kUnknownGrowth;
    if (counts == kNeverGrown || counts == target_grown_from_ || counts == refused_grown_from_) return;
    // No key may arrive before, since the target would take it for a stray one.
    pairing_.start(AlterTopicRequest{pair_->target, {{kGrownFrom, counts}}},
                   [this, counts, partitions = std::exchange(pair_->target_partitions, 0)](const Reply& reply) {
                       pair_->target_partitions = partitions;
                       if (reply.status().code == ErrorCode::not_authorized) refused_grown_from_ = counts;
                   });
}

// With a disk from before a growth, keys return to their former partitions, where they would count as older.
void TopicCopy::look_for_lost_growth() {
    const PartitionIndex index{searched_partitions_};
    pairing_.start(OriginCursorsRequest{pair_->target, index, route_.source.mesh_id, pair_->source},
                   [this, partitions = std::exchange(pair_->target_partitions, 0)](const Reply& reply) {
                       pair_->target_partitions = partitions;
                       if (reply.error() != nullptr) return on_topic_reply(reply);
                       has_lost_growth_ = !std::get<OriginCursorsResponse>(reply.body).origins.empty();
                       ++searched_partitions_;
                       pass_on_growth();
                   });
}

bool TopicCopy::is_caught_up() const {
    return std::ranges::all_of(partitions_, &PartitionCopy::is_caught_up) || waits_for_records();
}

bool TopicCopy::has_finished_round() const {
    if (route_.goes_at_once(pair_->priority)) return is_caught_up();
    return std::ranges::all_of(partitions_, [](const auto& each) { return each->need() == CopyNeed::next_round; }) ||
           waits_for_records();
}

LinkTopicStatus TopicCopy::status(std::uint64_t now_ms, std::uint64_t wall_ms) const {
    LinkTopicStatus status{pair_->source, pair_->target, route_.is_pull(), pair_->source_id};
    for (const auto& copy : partitions_) copy->add_to(status, now_ms, wall_ms);
    // A partition's error is often only a consequence of these.
    if (rival_stall_) status.stall = rival_stall_;
    if (auto stall = pairing_trouble_.stall(now_ms)) status.stall = std::move(stall);
    if (auto stall = look_trouble_.stall(now_ms)) status.stall = std::move(stall);
    if (is_hidden() && status.stall)
        status.stall->message += "; to go on without this topic, pause and resume the link";
    return status;
}

}  // namespace sedge::gateway::link
