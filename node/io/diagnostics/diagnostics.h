// The texts of a `diagnostics` response. They hold no secret and no record: the configuration names key files but not
// their contents, the data directory is only listed, and the environment is left out.
#pragma once

#include <future>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/io/config/config.h"

namespace sedge::node {

// For the event loop's thread. Another thread reads the file system, because a stalled disk is one reason to ask.
class Diagnostics {
  public:
    using Files = std::vector<std::pair<std::string, std::string>>;

    // A longer text is cut, so that all of them fit one frame.
    static constexpr std::size_t kMaxTextBytes = 1U << 20U;

    explicit Diagnostics(const NodeConfig& config) : config_(config) {}

    // nullopt if the file system is slow. The next call then returns what there is.
    std::optional<Files> collect(std::string metrics);

  private:
    const NodeConfig& config_;
    std::future<Files> from_disk_;
    bool has_waited_ = false;
};

}  // namespace sedge::node
