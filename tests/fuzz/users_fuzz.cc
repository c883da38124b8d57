// The values of the users' registers, as a node reads them from a peer or from its disk.
#include "node/core/access/user_directory.h"
#include "node/core/access/user_record.h"
#include "tests/fuzz/fuzz_input.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace sedge;
    using namespace sedge::node;
    const ByteView bytes = fuzz_bytes(data, size);
    if (const auto claim = decode_key_claim(bytes)) {
        fuzz_require(decode_key_claim(encode_key_claim(*claim)) == claim, "a claim survives encoding");
    }
    const auto record = decode_user_record(bytes);
    if (!record) return 0;
    fuzz_require(decode_user_record(encode_user_record(*record)) == record, "a record survives encoding");

    const SecurityOptions security{.has_keys = true, .admin_keys = {}, .mesh_keys = {}};
    UserDirectory users(security);
    const PublicKey key = record->user.value_or(User{}).key.value_or(PublicKey{});
    users.update("a", record->user);
    fuzz_require(users.authenticate(key).has_value() == (record->user && record->user->key), "the key authenticates");
    users.update("b", record->user);
    users.update("a", std::nullopt);
    users.update("b", std::nullopt);
    fuzz_require(!users.authenticate(key), "nothing is left of removed users");
    return 0;
}
