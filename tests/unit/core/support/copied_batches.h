// Batches as a link sends them, for tests of the receiving side.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "schema/batch/batch_assembly.h"

namespace sedge::node {

// The step over the offsets [from, to) of partition 0 of the topic "s", in epoch 1, of the mesh `mesh_id`.
inline CursorStep step_over(std::uint64_t from, std::uint64_t to, std::string_view mesh_id = "site") {
    return {mesh_id, "s", TopicId{{7}}, {}, {Offset{from}, Epoch{from == 0 ? 0U : 1U}}, {Offset{to}, Epoch{1}}};
}

// One record for each source offset from `first` to the step's end. Its value is "MESH/OFFSET".
inline Buffer copied_batch(const CursorStep& step, Offset first, std::string_view key = "k") {
    BatchBuilder builder;
    for (Offset offset = first; offset < step.to.next; offset = offset + 1)
        builder.add(1'000, as_bytes(key), as_bytes(std::string(step.mesh_id) + "/" + std::to_string(offset.value)));
    const Buffer plain = builder.finish();
    return assemble_batch(read_batch_header(plain).value(), encode_extension(extension_of_copy({}, first, first, step)),
                          ByteView(plain).subspan(kBatchHeaderBytes));
}

inline Buffer copied_batch(const CursorStep& step) { return copied_batch(step, step.from.next); }

// A batch without records that has this extension.
inline Buffer empty_copy(const BatchExtension& extension, std::uint32_t count = 1) {
    BatchHeader header;
    header.count = count;
    return assemble_batch(header, encode_extension(extension), {});
}

}  // namespace sedge::node
