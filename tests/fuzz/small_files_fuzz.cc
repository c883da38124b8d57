// Any bytes as the small files that a start reads: the configuration, the node's identity, the durable mark. Each is understood or refused.
#include <fcntl.h>

#include "node/io/config/config_file.h"
#include "node/io/config/config_options.h"
#include "node/io/storage/durable_mark.h"
#include "node/io/os/file.h"
#include "node/io/storage/node_identity.h"
#include "tests/fuzz/fuzz_input.h"
#include "tests/temporary_directory.h"

using namespace sedge;

namespace {

void take_as_configuration(ByteView bytes) {
    const auto file = node::parse_config(std::string(as_text(bytes)), "sedge.toml");
    if (!file.ok()) return fuzz_require(file.status().message.starts_with("sedge.toml:"), "a refusal names the file");
    node::NodeConfig config;
    for (const auto& [key, values] : *file) {
        const node::ConfigOption& option = *node::find_config_option(key);
        for (const node::ConfigValue& value : values)
            if (!option.set(config, value.text).ok()) return;
        static_cast<void>(option.show(config));
    }
    static_cast<void>(node::find_conflict(config));
}

void take_as_data_directory(ByteView bytes) {
    static const test::TemporaryDirectory directory;
    for (const char* name : {"identity", node::kDurableMarkName}) {
        const std::string path = directory.path() + "/" + name;
        std::filesystem::remove(path);  // ext4 would write one that was truncated to the disk
        fuzz_require(node::File::open(path, O_WRONLY | O_CREAT).write_at(0, bytes) == 0);
    }
    static_cast<void>(node::read_identity(directory.path(), "node"));
    static_cast<void>(node::read_durable_mark(directory.path()));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    take_as_configuration(fuzz_bytes(data, size));
    take_as_data_directory(fuzz_bytes(data, size));
    return 0;
}
