#include "tests/sim/settings/settings_run.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "schema/keys/write_rank.h"
#include "schema/topics/partitioner.h"
#include "tests/sim/link/linked_sites.h"
#include "tests/sim/violation.h"

namespace sedge::sim {
namespace {

constexpr std::string_view kSettingsTopic = "settings";
constexpr std::uint64_t kSettingKeys = 3;
constexpr std::uint64_t kWritesForUs = 3'000'000, kAgreeWithinUs = 60'000'000, kStillForUs = 1'500'000;
constexpr std::uint64_t kTopicWatchUs = 3'000'000;
// Until then a link may still report that it has caught up with a deleted topic.
constexpr std::uint64_t kLinksNoticeUs = 5'000'000;
constexpr std::int64_t kYearMs = 365LL * 86'400'000;

class SettingsRun {
  public:
    SettingsRun(Timeline& time, SettingsBug bug)
        : time_(time),
          random_(time.random),
          bug_(bug),
          world_(time, kShortLinkTuning,
                 bug == SettingsBug::skip_batch      ? LinkBug::skip_batch
                 : bug == SettingsBug::forget_origin ? LinkBug::forget_origin
                                                     : LinkBug::none) {}

    void run();

  private:
    using Values = std::map<std::string, std::string>;

    void build();
    CreateTopicRequest creation_at(const Site& site) const;
    void recreate_topic(Site& site);
    void link(std::size_t from, std::size_t to, bool pushes, bool pulls);
    Buffer next_write(std::size_t site, const std::string& key, std::optional<std::string> value);
    void write_later(std::size_t site);
    void disturb();
    void grow(Site& site);
    std::uint32_t partitions_at(Site& site) const;
    void put_back_later(Site& site);
    void write_now(std::size_t site, const std::string& key, const std::string& value);
    Values agree();
    std::string disagreement(Values& values, std::uint64_t& ends);
    void check_arrivals();
    std::string missing_write();
    void note_logs();
    std::size_t any_site() { return random_.index(sites_.size()); }
    std::string any_key() { return "k" + std::to_string(random_.below(kSettingKeys)); }

    Timeline& time_;
    Random& random_;
    const SettingsBug bug_;
    LinkedSites world_;
    std::array<Site*, 3> sites_{};
    std::array<std::int64_t, 3> clock_errors_ms_{};
    std::vector<std::pair<Site*, std::string>> links_;
    std::uint32_t partitions_ = 1;
    std::uint64_t written_ = 0;
    std::set<std::string> acknowledged_;
    std::array<bool, 3> is_silent_{};
    bool has_lost_writes_ = false, compacts_ = false, is_triangle_ = false, is_calm_ = false, grows_ = false;
};

void SettingsRun::run() {
    build();
    grows_ = random_.one_in(4);
    if (grows_) {
        // A target follows its source's partitions only once it has a copy.
        for (std::size_t site = 0; site < sites_.size(); ++site)
            write_now(site, any_key(), "first of " + std::to_string(site));
        agree();
    }
    for (std::size_t site = 0; site < sites_.size(); ++site) write_later(site);
    for (const std::uint64_t end_us = time_.clock.now_us() + kWritesForUs; time_.clock.now_us() < end_us; disturb())
        world_.pass(random_.magnitude(30'000, 700'000));
    time_.note("the faults end");
    is_calm_ = true;
    for (Site* site : sites_) {
        site->heal();
        world_.line(*site).heal();
    }
    const Values agreed = agree();
    // Nothing is written afterwards, so the links alone must notice the loss.
    if (!grows_ && random_.one_in(4)) {
        recreate_topic(*sites_.at(any_site()));
        if (agree() != agreed) violated("a site's new topic has changed the values");
    }
    if (!compacts_ && !has_lost_writes_) check_arrivals();

    // The values may be equal by chance before an idle link has noticed that its source has changed.
    world_.pass(kTopicWatchUs);
    agree();

    // Whatever its clock says, a site can change a value that it has seen. Between partitions, only timestamps order
    // two meshes' writes.
    const std::size_t site = any_site();
    const std::string key = any_key();
    clock_errors_ms_.at(site) = (grows_ ? 2 : -2) * kYearMs;
    write_now(site, key, "the last word");
    if (agree()[key] != "the last word") violated("an older value of " + key + " overrides a write in the calm");
}

// --- The world ---

void SettingsRun::build() {
    world_.ledger().ignore();
    partitions_ = static_cast<std::uint32_t>(random_.between(1, 2));
    compacts_ = random_.one_in(2);
    const std::array names{"alpha", "beta", "centre"};
    for (std::size_t i = 0; i < sites_.size(); ++i) {
        Site& site = *(sites_.at(i) = &world_.add(names.at(i), random_.one_in(12) ? 3 : 1));
        world_.line(site).reshape({random_.magnitude(30'000, 3'000'000), random_.magnitude(2'000, 200'000)});
        world_.ask(site, creation_at(site));
        is_silent_.at(i) = random_.one_in(4);
    }
    switch (random_.below(4)) {
        case 0:
            time_.mark("stars");
            for (const std::size_t site : {0U, 1U}) link(site, 2, true, true);
            break;
        case 1:
            time_.mark("rings");
            for (const std::size_t site : {0U, 1U, 2U})
                random_.one_in(2) ? link(site, (site + 1) % 3, true, false) : link((site + 1) % 3, site, false, true);
            break;
        case 2:
            time_.mark("pairs of one-way links");
            for (const std::size_t site : {0U, 1U}) link(site, 2, true, false);
            for (const std::size_t site : {0U, 1U}) link(2, site, true, false);
            break;
        default:
            time_.mark("triangles");
            is_triangle_ = true;
            for (const std::size_t site : {0U, 1U, 2U}) link(site, (site + 1) % 3, true, true);
    }
}

CreateTopicRequest SettingsRun::creation_at(const Site& site) const {
    const char* cleanup = bug_ == SettingsBug::never_settle ? "delete" : "compact";
    return {kSettingsTopic,
            partitions_,
            static_cast<std::uint32_t>(site.size()),
            {{"cleanup", cleanup}, {"compaction_lag", compacts_ ? "0" : "1h"}}};
}

// A link may create it first.
void SettingsRun::recreate_topic(Site& site) {
    time_.note(site.name() + " gets a new topic");
    time_.mark("new topics");
    has_lost_writes_ = true;
    world_.ask(site, DeleteTopicRequest{kSettingsTopic});
    world_.ask(site, creation_at(site));
    world_.pass(kLinksNoticeUs);
}

void SettingsRun::link(std::size_t from, std::size_t to, bool pushes, bool pulls) {
    LinkDefinition link{"link" + std::to_string(links_.size())};
    link.every_ms = time_.draw_every_ms();
    for (std::size_t i = sites_.at(to)->size(); i > 0; --i)
        link.remotes.push_back(sites_.at(to)->name() + ":" + std::to_string(i));
    if (pushes) link.push = {std::string(kSettingsTopic)};
    if (pulls) link.pull = {std::string(kSettingsTopic)};
    world_.ask(*sites_.at(from), CreateLinkRequest{link});
    links_.emplace_back(sites_.at(from), link.name);
}

Buffer SettingsRun::next_write(std::size_t site, const std::string& key, std::optional<std::string> value) {
    // Coarse times make ties.
    const auto now_ms = static_cast<std::int64_t>(time_.clock.wall_ms() / 500 * 500);
    BatchBuilder batch;
    batch.add(static_cast<std::uint64_t>(now_ms + clock_errors_ms_.at(site)), as_bytes(key),
              value ? std::optional(as_bytes(*value)) : std::nullopt);
    return batch.finish();
}

void SettingsRun::write_now(std::size_t site, const std::string& key, const std::string& value) {
    ProduceRequest request;
    request.topic = kSettingsTopic;
    request.partition = partition_of_key(as_bytes(key), partitions_at(*sites_.at(site)));
    world_.ask(*sites_.at(site), request, next_write(site, key, value));
}

void SettingsRun::write_later(std::size_t site) {
    time_.later(random_.magnitude(5'000, 1'200'000), [this, site] {
        if (is_calm_ || is_silent_.at(site)) return;
        const std::string key = any_key();
        const auto value = random_.one_in(5)
                               ? std::nullopt
                               : std::optional(sites_.at(site)->name() + "#" + std::to_string(++written_));
        time_.note(sites_.at(site)->name() + " writes " + key + " = " + value.value_or("nothing"));
        ProduceRequest request;
        request.topic = kSettingsTopic;
        request.partition = partition_of_key(as_bytes(key), partitions_at(*sites_.at(site)));
        const auto on_response = [this, value](const ResponseBody* response) {
            if (value && std::get_if<ProduceResponse>(response) != nullptr) acknowledged_.insert(*value);
        };
        world_.call(*sites_.at(site), request, on_response, next_write(site, key, value));
        write_later(site);
    });
}

void SettingsRun::disturb() {
    const std::size_t index = any_site();
    Site& site = *sites_.at(index);
    const std::size_t node = random_.index(site.size());
    if (grows_ && random_.one_in(5)) return grow(site);
    switch (random_.below(7)) {
        case 6: return put_back_later(site);
        case 0: return world_.line(site).go_down(random_.magnitude(100'000, 3'000'000));
        case 1: return world_.line(site).reset_connections();
        case 2: site.end(node, random_.one_in(2)); return site.restart_later(node);
        case 3:
            time_.mark("wrong clocks");
            clock_errors_ms_.at(index) =
                std::array<std::int64_t, 4>{-kYearMs, -2'000, 2'000, kYearMs}.at(random_.index(4));
            return;
        default:
            if (!compacts_) return;
            world_.call(
                site,
                CompactRequest{kSettingsTopic, PartitionIndex{static_cast<std::uint32_t>(random_.below(partitions_))}},
                [this](const ResponseBody* response) {
                    if (std::get_if<CompactResponse>(response) != nullptr) time_.mark("compactions");
                });
    }
}

std::uint32_t SettingsRun::partitions_at(Site& site) const {
    const node::Topic* topic =
        site.node(0).running() ? site.node(0).broker().catalogue().find(kSettingsTopic) : nullptr;
    return topic == nullptr ? partitions_ : topic->description.partitions;
}

void SettingsRun::grow(Site& site) {
    const std::string partitions = std::to_string(partitions_ + random_.between(1, 3));
    time_.note(site.name() + " grows to " + partitions + " partitions");
    time_.mark("growths");
    world_.call(site, AlterTopicRequest{kSettingsTopic, {{"partitions", partitions}}},
                [](const ResponseBody* /*response*/) {});
}

void SettingsRun::put_back_later(Site& site) {
    if (has_lost_writes_ || site.size() > 1 || !site.node(0).running() || random_.one_in(2)) return;
    has_lost_writes_ = true;
    time_.later(random_.magnitude(100'000, 2'000'000), [this, &site, image = site.node(0).backup()] {
        if (is_calm_) return;
        site.end(0, true);
        time_.note(site.name() + " gets an older disk");
        time_.mark("old disks");
        site.node(0).put_back(image);
        site.start(0);
    });
}

// --- The calm ---

SettingsRun::Values SettingsRun::agree() {
    Values values;
    std::string why;
    // A link that dials for its rounds may be connecting at every second look.
    std::uint64_t agreed_ends = UINT64_MAX;
    const auto is_still = [&] {
        std::uint64_t ends = 0;
        why = disagreement(values, ends);
        if (why.empty() && std::exchange(agreed_ends, ends) != ends)
            why = "keys keep being stored although nobody writes";
        if (ends > 2'000 * (written_ + 10)) violated("the logs grow without an end");
        return why.empty();
    };
    const bool has_agreed = world_.until(is_still, kAgreeWithinUs, kStillForUs);
    if (time_.is_verbose()) note_logs();
    if (has_agreed) return values;
    violated("long after the last fault, " + why);
}

std::string SettingsRun::disagreement(Values& values, std::uint64_t& ends) {
    ends = 0;
    for (const auto& [site, name] : links_) {
        const LinkStatus status =
            std::get<ListLinksResponse>(world_.ask(*site, ListLinksRequest{name})).links.at(0).status;
        if (!status.divergence.empty()) return name + " says: " + status.divergence;
        // In a triangle the empty batches that move cursors cause further ones, so a link is seldom caught up.
        if (status.stall || (status.state != LinkState::caught_up && !is_triangle_))
            return name + " is not done: " + status.stall.value_or(LinkStall{}).message;
    }
    values.clear();
    for (std::uint64_t number = 0; number < kSettingKeys; ++number) {
        const std::string key = "k" + std::to_string(number);
        for (Site* site : sites_) {
            const auto record =
                std::get<GetKeyResponse>(world_.ask(*site, GetKeyRequest{kSettingsTopic, as_bytes(key)})).record;
            ends += record ? record->offset.value : 0;
            const std::string value(record && record->value ? as_text(*record->value) : "nothing");
            if (values.try_emplace(key, value).first->second != value)
                return key + " is " + values[key] + " at " + sites_.front()->name() + " and " + value + " at " +
                       site->name();
        }
    }
    return {};
}

// As the first node has stored them, before any compaction.
void SettingsRun::note_logs() {
    for (Site* site : sites_) {
        const node::Topic& topic = *site->node(0).broker().catalogue().find(kSettingsTopic);
        time_.note(site->name() + " has grown from " + topic.description.config.grown_from);
        for (const auto& partition : topic.partitions) {
            for (const auto& [base, batch] : site->node(0).disk().log(partition->id)) {
                const BatchExtension extension =
                    read_extension(read_batch_header(batch.view()).value(), batch.view()).value();
                std::string text =
                    site->name() + "/" + std::to_string(partition->id.partition.value) + "@" + std::to_string(base);
                if (extension.step)
                    text += " from " + std::string(extension.step->mesh_id.substr(0, 1)) + " to " +
                            std::to_string(extension.step->to.next.value);
                if (extension.origin) text += " of " + std::string(extension.origin->mesh_id.substr(0, 1));
                (void)for_each_record(batch.view(), [&](Offset /*offset*/, const RecordView& record) {
                    text += ", " + std::string(as_text(*record.key)) + "=" +
                            std::string(as_text(record.value.value_or(ByteView()))) + " at " +
                            (record.headers.empty() ? std::to_string(record.timestamp_ms)
                                                    : std::string(as_text(record.headers.back().value)));
                    return true;
                });
                time_.note(text);
            }
        }
    }
}

void SettingsRun::check_arrivals() {
    std::string why;
    if (!world_.until([&] { return (why = missing_write()).empty(); }, kAgreeWithinUs, kStillForUs)) violated(why);
    time_.mark("runs in which every write arrived");
}

std::string SettingsRun::missing_write() {
    for (Site* site : sites_) {
        std::set<std::string> missing = acknowledged_;
        const auto take = [&](Offset /*offset*/, const RecordView& record) {
            const bool is_repeat = stated_rank(record).has_value();
            if (is_repeat) time_.mark("repeated winners");
            if (!is_repeat) missing.erase(std::string(as_text(record.value.value_or(ByteView()))));
            return true;
        };
        for (std::size_t node = 0; node < site->size(); ++node) {
            const node::Topic* topic = site->node(node).broker().catalogue().find(kSettingsTopic);
            if (topic == nullptr) continue;
            for (const auto& partition : topic->partitions) {
                for (const auto& [base, batch] : site->node(node).disk().log(partition->id))
                    require(for_each_record(batch.view(), take).ok(), "a stored batch can be read");
            }
        }
        if (!missing.empty()) return site->name() + " lacks the write " + *missing.begin();
    }
    return {};
}

}  // namespace

std::span<const SettingsBugName> settings_bugs() {
    static constexpr std::array<SettingsBugName, 3> kAll = {{{SettingsBug::never_settle, "never_settle"},
                                                             {SettingsBug::skip_batch, "skip_batch"},
                                                             {SettingsBug::forget_origin, "forget_origin"}}};
    return kAll;
}

MeshResult run_settings(std::uint64_t seed, SettingsBug bug, bool is_verbose) {
    return run_on_timeline(seed, is_verbose, [bug](Timeline& time) { SettingsRun(time, bug).run(); });
}

std::span<const std::string_view> settings_marks() {
    static constexpr auto kAll = std::to_array<std::string_view>(
        {"stars", "rings", "pairs of one-way links", "triangles", "wrong clocks", "compactions", "power cuts",
         "old disks", "growths", "new topics", "repeated winners", "runs in which every write arrived"});
    return kAll;
}

}  // namespace sedge::sim
