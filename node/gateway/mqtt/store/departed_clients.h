// The clients that have records of a visit but no session, and which of them to forget at their limit. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace sedge::gateway::mqtt {

class DepartedClients {
  public:
    // `user` is an owner_hash().
    void add(std::string_view client_id, std::uint64_t user) {
        remove(client_id);
        by_user_[user].emplace(last_number_ + 1,
                               places_.emplace(client_id, Place{user, last_number_ + 1}).first->first);
        ++last_number_;
    }
    void remove(std::string_view client_id) {
        const auto found = places_.find(client_id);
        if (found == places_.end()) return;
        const auto user = by_user_.find(found->second.user);
        user->second.erase(found->second.number);
        if (user->second.empty()) by_user_.erase(user);
        places_.erase(found);
    }

    std::size_t size() const { return places_.size(); }
    // Up to `count` of the oldest clients of the user that has the most. So a device that invents an id for each
    // connection pushes out only its own.
    std::vector<std::string_view> oldest(std::size_t count) const {
        std::vector<std::string_view> ids;
        if (count == 0 || by_user_.empty()) return ids;
        const auto weight = [](const auto& user) { return std::pair(user.second.size(), ~user.second.begin()->first); };
        const auto& own = std::ranges::max_element(by_user_, {}, weight)->second;
        for (auto each = own.begin(); each != own.end() && ids.size() < count; ++each) ids.push_back(each->second);
        return ids;
    }

  private:
    struct Place {
        std::uint64_t user = 0, number = 0;
    };

    std::map<std::string, Place, std::less<>> places_;
    std::map<std::uint64_t, std::map<std::uint64_t, std::string_view>> by_user_;  // and by number
    std::uint64_t last_number_ = 0;
};

}  // namespace sedge::gateway::mqtt
