#include "node/core/peer/peer_envelope.h"

#include "schema/msgpack.h"

namespace sedge::node {
namespace {

constexpr std::uint32_t kFirstFields = 7, kEnvelopeFields = 12, kFieldsWithGeneration = 14;
constexpr std::size_t kMaxMeshIdBytes = 32;

bool read_marks(MsgpackReader& reader, PeerEnvelope& envelope) {
    return reader.read_uint(envelope.disk.memory.value) && reader.read_uint(envelope.disk.synced) &&
           reader.read_uint(envelope.yours.memory.value) && reader.read_uint(envelope.yours.synced) && reader.read_uint(envelope.asked_by);
}

}  // namespace

void encode_peer_envelope(const PeerEnvelope& envelope, Buffer& out) {
    MsgpackWriter writer(out);
    const bool has_generation = envelope.generation != Generation{};
    writer.array(has_generation ? kFieldsWithGeneration : kEnvelopeFields);
    writer.uint(envelope.version);
    writer.str(envelope.mesh_id);
    writer.uint(envelope.from.value);
    writer.uint(envelope.from_nonce);
    writer.uint(envelope.to.value);
    writer.uint(static_cast<std::uint64_t>(envelope.kind));
    writer.bin(envelope.payload);
    for (const DiskMark& mark : {envelope.disk, envelope.yours}) {
        writer.uint(mark.memory.value);
        writer.uint(mark.synced);
    }
    writer.uint(envelope.asked_by);
    if (!has_generation) return;
    writer.uint(envelope.generation.count);
    writer.uint(envelope.generation.id);
}

std::optional<PeerEnvelope> decode_peer_envelope(ByteView frame) {
    MsgpackReader reader(frame);
    const auto fields = reader.array();
    if (!fields || *fields < kFirstFields) return std::nullopt;
    const auto version = reader.uint();
    const auto mesh_id = reader.str();
    const auto from = reader.uint();
    const auto from_nonce = reader.uint();
    const auto to = reader.uint();
    const auto kind = reader.uint();
    const auto payload = reader.bin();
    if (!version || !mesh_id || !from || !from_nonce || !to || !kind || !payload) return std::nullopt;
    if (*version > UINT32_MAX || mesh_id->size() > kMaxMeshIdBytes || *kind > UINT8_MAX || *from == 0) return std::nullopt;
    PeerEnvelope envelope{static_cast<std::uint32_t>(*version), *mesh_id, NodeId{*from}, *from_nonce, NodeId{*to},
                          static_cast<PeerKind>(*kind), *payload};
    if (*fields >= kEnvelopeFields && !read_marks(reader, envelope)) return std::nullopt;
    if (*fields < kFieldsWithGeneration) return envelope;
    if (!reader.read_uint(envelope.generation.count) || !reader.read_uint(envelope.generation.id)) return std::nullopt;
    return envelope;
}

}  // namespace sedge::node
