#include "client/cli/ship/engine/state_store.h"

#include <algorithm>

namespace sedge::cli::ship {
namespace {

constexpr std::uint64_t kSaveGrowthAfterMs = 600'000;  // after a crash and a restore, a hub may get later lines twice
constexpr std::uint64_t kUnsavedShare = 8;             // of a file

}  // namespace

StateStore::StateStore(State state, Write write)
    : state_(std::move(state)), write_(std::move(write)), saved_(encode_state(state_)) {}

Status StateStore::save() {
    Buffer bytes = encode_state(state_);
    if (bytes.size() > kMaxStateBytes)
        return {ErrorCode::invalid_config, "the state would exceed 16 MB; follow fewer files with one state file"};
    Status status = bytes == saved_ ? Status{} : write_(bytes);
    saved_ = status.ok() ? std::move(bytes) : Buffer();
    is_due_ = !status.ok();
    unsaved_bytes_.clear();
    return status;
}

// A sketch that is nearly up to date finds a trimmed file after a crash. Such saves write less than the logs did.
void StateStore::on_stored(const Track& track, std::uint64_t bytes, std::uint64_t end, std::uint64_t now_ms) {
    if (unsaved_bytes_.empty()) unsaved_since_ms_ = now_ms;
    const std::uint64_t unsaved = unsaved_bytes_[track.path] += bytes;
    if (unsaved >= std::max<std::uint64_t>(end / kUnsavedShare, saved_.size()) ||
        now_ms >= unsaved_since_ms_ + kSaveGrowthAfterMs)
        is_due_ = true;
}

}  // namespace sedge::cli::ship
