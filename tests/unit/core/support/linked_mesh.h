// A mesh with links, in which the test plays the runner.
#pragma once

#include "node/core/links/link_board.h"
#include "tests/unit/core/support/secured_mesh.h"

namespace sedge::node {

inline constexpr CurveKey kLinkSecret{0x51, 0x52, 0x53, 0x54, 0x55, 0x56, 0x57, 0x58};

// Seals by XOR with the mesh's key. A secret key's public half is its reverse.
class XorSealer final : public SecretSealer {
  public:
    explicit XorSealer(std::vector<CurveKey> mesh_keys) : mesh_keys_(std::move(mesh_keys)) {}

    std::optional<Buffer> seal(const CurveKey& mesh_key, const CurveKey& secret) const override {
        if (std::ranges::count(mesh_keys_, mesh_key) == 0) return std::nullopt;
        Buffer sealed;
        for (const std::uint8_t each : secret) sealed.push_back(std::byte{each} ^ std::byte{mesh_key[0]});
        return sealed;
    }
    std::optional<CurveKey> unseal(const CurveKey& mesh_key, ByteView sealed) const override {
        if (std::ranges::count(mesh_keys_, mesh_key) == 0) return std::nullopt;
        CurveKey secret{};
        std::ranges::transform(sealed, secret.begin(), [&](std::byte each) {
            return std::to_integer<std::uint8_t>(each ^ std::byte{mesh_key[0]});
        });
        return secret;
    }
    std::optional<CurveKey> public_key_of(const CurveKey& secret) const override {
        CurveKey reversed = secret;
        std::ranges::reverse(reversed);
        return reversed;
    }
    std::optional<CurveKey> draw_secret() const override { return CurveKey{++drawn_, 7}; }
    std::optional<Buffer> lock(const CurveKey& secret, ByteView plain) const override {
        Buffer locked;
        for (const std::byte each : plain) locked.push_back(each ^ std::byte{secret[0]});
        return locked;
    }
    std::optional<Buffer> unlock(const CurveKey& secret, ByteView locked) const override {
        return lock(secret, locked);
    }

  private:
    std::vector<CurveKey> mesh_keys_;
    mutable std::uint8_t drawn_ = 0;
};

inline LinkDefinition plain_link(std::string name) {
    return {.name = std::move(name), .remotes = {"hub:7701"}, .push = {"plant.*"}};
}

inline CreateLinkRequest link_with_identity(std::string name) {
    static const std::string secret = to_z85(kLinkSecret);
    LinkDefinition link = plain_link(std::move(name));
    link.remote_mesh_key = to_z85(CurveKey{0xFA});
    link.public_key = to_z85(XorSealer({}).public_key_of(kLinkSecret).value_or(CurveKey{}));
    return {std::move(link), secret};
}

class LinkedMesh : public SecuredMesh {
  public:
    explicit LinkedMesh(std::size_t count, std::vector<CurveKey> mesh_keys = {kTestMeshKey})
        : SecuredMesh(count, 0), nodes_in_all_(count) {
        use_keys(std::move(mesh_keys));
        before_start = [this](Broker& started) {
            started.links().use_sealer(std::make_unique<XorSealer>(security.mesh_keys));
        };
        for (std::size_t i = 0; i < count; ++i) start(i);
        wait_for_voters(static_cast<std::uint32_t>(count - (1 - count % 2)));
        const RequestBody probe = DeleteLinkRequest{"none"};
        for (std::size_t i = 0; i < count; ++i) {
            REQUIRE(until([&] { return error(ask(i, probe)) == ErrorCode::unknown_link; }));
        }
    }

    // For the nodes that start from now on; the current key first.
    void use_keys(std::vector<CurveKey> mesh_keys, bool allows_plain = false) {
        security.has_keys = !mesh_keys.empty();
        security.allows_plain = allows_plain;
        security.mesh_keys = std::move(mesh_keys);
    }
    std::vector<LinkInfo> links_at(std::size_t at, std::string_view name = {}) {
        return body_of<ListLinksResponse>(ask_as(kAdminPrincipal, at, ListLinksRequest{name})).links;
    }
    // The names of the nodes that run links: "a", or "ac".
    std::string runners() {
        std::string names;
        for (std::size_t i = 0; i < nodes_in_all_; ++i) {
            if (runs(i) && !broker(i).links().assigned().empty()) names += node(i).name;
        }
        return names;
    }
    // Reports for the first link of that node.
    void report(std::size_t at, LinkStatus status) {
        status.id = broker(at).links().assigned().at(0).definition.id;
        broker(at).links().report(now, std::move(status));
    }
    std::optional<HealthProblem> problem(std::size_t at, std::string_view kind) {
        for (HealthProblem& each : broker(at).health(now)) {
            if (each.kind == kind) return std::move(each);
        }
        return std::nullopt;
    }

  private:
    std::size_t nodes_in_all_;
};

}  // namespace sedge::node
