// The clients of a range of ids, gathered while the topic of sessions is read. The range shrinks to fit the limits.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/mqtt/stored_client.h"
#include "schema/record_batch.h"

namespace sedge::mqtt {

class ClientPage {
  public:
    ClientPage(std::string_view first_id, std::size_t max_clients, std::size_t max_bytes = SIZE_MAX)
        : first_(first_id), max_clients_(max_clients), max_bytes_(max_bytes) {}

    void add(const RecordView& record);
    // Takes the response to a fetch at position(). True at the end of the topic, or if there is none.
    Result<bool> read(const ResponseBody& response, const std::vector<SharedBytes>& batches);
    Offset position() const { return position_; }

    // The id at which the next page begins; nothing if there is none.
    const std::optional<std::string>& next() const { return beyond_; }
    std::vector<StoredClient> clients() const;
    const std::vector<Seam>& seams() const { return seams_; }
    // Of all shared subscriptions.
    const SessionRows& slots() const { return slots_; }

  private:
    const std::string first_;
    const std::size_t max_clients_, max_bytes_;
    std::optional<std::string> beyond_;
    std::map<std::string, Visit> visits_;  // has every client of the page
    SessionRows rows_, slots_;
    std::vector<Seam> seams_;
    Offset position_;
};

}  // namespace sedge::mqtt
