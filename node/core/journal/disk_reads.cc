#include "node/core/journal/disk_reads.h"

#include <utility>
#include <variant>

namespace sedge::node {

std::uint64_t DiskReads::start(ReadEffect read, ReadOwner& owner) {
    const std::uint64_t id = ++last_id_;
    std::visit([id](auto& each) { each.read_id = id; }, read);
    effects_.push_back(std::move(read));
    owners_.emplace(id, &owner);
    return id;
}

void DiskReads::on_read(Now now, std::uint64_t read_id, ReadResult& result) {
    const auto read = owners_.extract(read_id);
    if (!read.empty()) read.mapped()->on_read(now, read_id, result);
}

}  // namespace sedge::node
