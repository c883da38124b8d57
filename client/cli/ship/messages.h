// Puts the findings of `sedge ship` into words.
#pragma once

#include <map>

#include "client/cli/ship/engine/shipper.h"

namespace sedge::cli::ship {

class Messages final : public Reporter {
  public:
    explicit Messages(bool is_json) : is_json_(is_json) {}

    void report(const std::string& path, const Loss& loss) override;
    // The same words come at most once an hour.
    void note(const Note& note) override;
    // What this process has stored.
    void summarize(const Shipper& shipper) const;
    bool has_reported() const { return has_reported_; }

  private:
    const bool is_json_;
    bool has_reported_ = false;
    std::map<std::string, std::uint64_t> noted_ms_;
};

}  // namespace sedge::cli::ship
