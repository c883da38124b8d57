// The parts of one fetch_many and what has been found for them, until they become its response.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/core/base/random.h"
#include "node/core/log/partition.h"
#include "schema/request.h"
#include "schema/response.h"

namespace sedge::node {

class GatheredFetch {
  public:
    // The position of a part in the request.
    using Place = std::uint16_t;

    struct Assembled {
        FetchManyResponse response;
        std::vector<SharedBytes> body;
    };

    // A node decompresses and compresses about this much for `cut` in one loop iteration.
    static constexpr std::size_t kCutBytesPerIteration = 16U << 20;

    explicit GatheredFetch(const FetchManyRequest& request);

    // The stored bytes to read for the request. With `cut` they exceed its max_bytes, since they will be compressed.
    static std::size_t bytes_to_read(const FetchManyRequest& request);

    std::size_t size() const { return parts_.size(); }
    Isolation isolation() const { return isolation_; }
    std::string_view topic_of(Place place) const { return topics_[parts_[place].topic]; }
    // The mesh that a link reads for; empty for any other reader.
    std::string_view receiver() const { return skip_mesh_; }
    const std::vector<SharedBytes>& batches_of(Place place) const { return parts_[place].batches; }
    // The keys of the part's topic that the client may read; empty: all.
    const std::vector<std::string>& permitted(Place place) const { return permitted_[parts_[place].topic]; }
    // Replaces them for every topic, by what `keys_of` returns for its name.
    void set_permitted(const std::function<std::vector<std::string>(std::string_view topic)>& keys_of);
    // Without the filter, which only a read needs.
    FetchRequest route_request(Place place) const;
    // The views in these requests live as long as this object. Neither request waits.
    FetchRequest single_request(Place place) const;
    FetchManyRequest request_for(const std::vector<Place>& places) const;

    void set_offsets(Place place, const Partition& partition);
    // Returns the size of the first batch; 0 if there is none.
    std::size_t set_fetched(Place place, const FetchResponse& response, std::vector<SharedBytes> batches);
    // True if the request has `cut`, and the part has batches and should be read on behind them.
    bool wants_more(Place place) const;
    // Takes the response to request_for(places). False if it does not match that request.
    bool set_fetched(const std::vector<Place>& places, FetchManyResponse response,
                     const std::vector<SharedBytes>& body);
    // Replaces all that was found for the part.
    void set_error(Place place, const Status& status, std::optional<Offset> next_offset = std::nullopt);
    // The same for a part that the client may no longer read as it was read.
    void withhold(Place place, const Status& status);

    ErrorCode error_of(Place place) const { return found_[place].error; }
    bool has_failed(Place place) const { return error_of(place) != ErrorCode::ok; }
    bool has_errors() const { return errors_ != 0; }
    std::size_t batch_bytes() const { return batch_bytes_; }

    // Keeps whole batches up to `max_bytes`, and at least one. The parts get their turns in a random order, so that
    // none starves. With `cut`, the batches are cut instead, which adds to `cut_work_bytes`; beyond
    // kCutBytesPerIteration the parts get `busy`. The object is spent afterwards.
    Assembled assemble(std::size_t max_bytes, Random& random, std::size_t& cut_work_bytes);

  private:
    struct Part {
        std::uint32_t topic = 0;  // an index into topics_
        PartitionIndex partition;
        Offset offset;
        std::uint32_t max_bytes = 0;
        Offset until;
        std::vector<SharedBytes> batches{};
        std::optional<Offset> read_to{};  // with `cut`: where `batches` end, as long as the part may be read on
        std::uint32_t reads = 0;
    };

    std::uint32_t bytes_to_read(const Part& part) const;
    void keep(Place place, std::vector<SharedBytes> batches);
    std::vector<Place> turns_of_batches(Random& random) const;
    void trim(std::size_t max_bytes, Random& random);
    void cut_all(Random& random, std::size_t& work_bytes);
    Result<Buffer> cut_part(const Part& part, std::size_t max_bytes, bool is_first, std::size_t& work_bytes) const;

    std::vector<std::string> topics_;
    std::vector<std::vector<std::string>> permitted_;  // for each of topics_
    RecordFilter filter_;
    std::vector<Part> parts_;
    std::vector<FetchedPart> found_;
    Isolation isolation_;
    bool any_replica_;
    bool as_stored_;
    std::optional<Codec> cut_;
    std::string skip_mesh_;
    std::size_t cut_bytes_;
    std::size_t batch_bytes_ = 0;
    std::size_t errors_ = 0;
};

// Puts the places into a random order.
void shuffle(std::vector<GatheredFetch::Place>& places, Random& random);

}  // namespace sedge::node
