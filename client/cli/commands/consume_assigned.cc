// Records of the partitions that the user chose.
#include <algorithm>
#include <tuple>

#include "client/cli/commands/consume_source.h"

namespace sedge::cli {
namespace {

class AssignedSource final : public RecordSource {
  public:
    AssignedSource(const Context& context, StartAt start, ConsumerOptions options, std::vector<std::string> followed)
        : timeout_ms_(context.timeout_ms), start_(start), followed_(std::move(followed)), consumer_(context.connect_options(), std::move(options)) {}

    Status begin(const std::vector<Place>& places) override {
        std::vector<Assignment> assignments;
        for (const auto& [topic, partition] : places) assignments.push_back({topic, PartitionIndex{partition}, start_});
        Status status = consumer_.assign(assignments, timeout_ms_);
        for (const std::string& topic : followed_) consumer_.follow_topic(topic);
        return status;
    }

    Records poll(std::uint32_t timeout_ms) override { return consumer_.poll(timeout_ms); }
    bool has_more() const override { return consumer_.has_more(); }

    void remove_reached(Ends& ends) override {
        std::erase_if(ends, [this](const auto& entry) { return has_reached(entry); });
    }

    bool expects_records(const Ends& ends) const override {
        return !std::all_of(ends.begin(), ends.end(), [this](const auto& entry) { return has_reached(entry); });
    }

    Trouble trouble(const Ends& ends) const override {
        Consumer::Trouble worst = ends.empty() ? consumer_.trouble() : Consumer::Trouble{};
        for (const auto& [place, end] : ends) {
            auto trouble = consumer_.trouble(place.first, PartitionIndex{place.second});
            if (weight(trouble) > weight(worst)) worst = std::move(trouble);
        }
        return {std::move(worst.status), worst.for_ms};
    }

  private:
    // A failure comes before an open transaction, and an older one before a newer one.
    static std::tuple<bool, bool, std::uint64_t> weight(const Consumer::Trouble& trouble) {
        return {!trouble.status.ok(), trouble.status.code != ErrorCode::transaction_pending, trouble.for_ms};
    }

    bool has_reached(const Ends::value_type& end) const { return *consumer_.position(end.first.first, PartitionIndex{end.first.second}) >= end.second; }

    const std::uint32_t timeout_ms_;
    const StartAt start_;
    const std::vector<std::string> followed_;
    Consumer consumer_;
};

}  // namespace

std::unique_ptr<RecordSource> read_assigned(const Context& context, StartAt start, ConsumerOptions options, std::vector<std::string> followed) {
    return std::make_unique<AssignedSource>(context, start, std::move(options), std::move(followed));
}

}  // namespace sedge::cli
