// Reports, as health problems, the files with possibly committed records that a truncation has set aside.
//
// The problem lasts as long as its file does: it survives a restart, and ends when the operator removes the file.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <set>
#include <string>
#include <thread>

#include "node/io/os/health_board.h"

namespace sedge::node {

// Any thread may call it. Its own thread exists only once there has been such a file.
class SetAsideWatch {
  public:
    // `directory` is that of the CutOffStore. `on_change` is called after the board has changed, on any thread.
    SetAsideWatch(std::string directory, HealthBoard& health, std::function<void()> on_change);
    ~SetAsideWatch();
    SetAsideWatch(const SetAsideWatch&) = delete;
    SetAsideWatch& operator=(const SetAsideWatch&) = delete;

    // Lists the directory. Call it at startup and after a file was added.
    void look();

  private:
    void update_board();
    void watch_for_removal();

    const std::string directory_;
    HealthBoard& health_;
    const std::function<void()> on_change_;
    std::mutex mutex_;
    std::condition_variable wake_;
    std::set<std::string> reported_;
    bool is_stopping_ = false;
    std::thread thread_;
};

}  // namespace sedge::node
