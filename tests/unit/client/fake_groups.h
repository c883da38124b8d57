// The consumer groups of a mesh of FakeBrokers: a real node's coordinator, with a disk that stores its records at once.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/core/log/catalogue.h"
#include "node/core/groups/group_coordinator.h"
#include "schema/request.h"

namespace sedge::test {

class FakeGroups {
  public:
    void on_request(const std::string& node, const std::string& peer, std::uint64_t id, const RequestBody& asked) {
        keep(coordinator_->on_request(now_ms(), {{node + '/' + peer}, id}, asked, {}));
    }
    // Calls answer(peer, id, response) for those who have asked this node, and are to be answered now.
    template <class Answer>
    void answer_at(const std::string& node, Answer&& answer) {
        keep(coordinator_->on_tick(now_ms(), {}));
        std::erase_if(replies_, [&](const node::GroupCoordinator::Reply& reply) {
            const std::string& to = reply.to.from.id;
            if (!to.starts_with(node + '/')) return false;
            answer(to.substr(node.size() + 1), reply.to.correlation_id, reply.body);
            return true;
        });
    }

    void add_topic(const std::string& name, std::uint32_t partitions) {
        node::TopicDescription topic;
        topic.id.bytes[0] = ++topics_made_;
        topic.name = name;
        topic.partitions = partitions;
        catalogue_.add(std::move(topic));
    }
    void remove_topic(const std::string& name) { catalogue_.remove(catalogue_.find(name)->description.id); }

    // As if the only disk that kept them had been replaced.
    void forget_all() { coordinator_.emplace(catalogue_, kLimits); }

    // The sessions of those who say nothing meanwhile end so much sooner.
    void pass_time(std::uint64_t ms) {
        passed_ms_ += ms;
        keep(coordinator_->on_tick(now_ms(), {}));  // at once: a heartbeat that came before the next tick would renew its session
    }

  private:
    void keep(node::GroupCoordinator::Output output) {
        for (auto& reply : output.replies) replies_.push_back(std::move(reply));
    }
    std::uint64_t now_ms() const {
        const auto since = std::chrono::steady_clock::now().time_since_epoch();
        return passed_ms_ + static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
    }

    node::Catalogue catalogue_;
    static constexpr node::GroupLimits kLimits{.record_bytes = 1u << 20, .groups = 100, .members = 100, .partitions = 1'000, .offsets = 1'000};
    std::optional<node::GroupCoordinator> coordinator_{std::in_place, catalogue_, kLimits};
    std::vector<node::GroupCoordinator::Reply> replies_;
    std::uint8_t topics_made_ = 0;
    std::uint64_t passed_ms_ = 0;
};

}  // namespace sedge::test
