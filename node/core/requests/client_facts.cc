#include "node/core/requests/client_facts.h"

#include <utility>

namespace sedge::node {

bool ClientFacts::add_to(const ConnectionId& from, RequestBody& request) const {
    if (!from.is_client()) return false;
    if (auto* produce = std::get_if<ProduceRequest>(&request)) {
        const Topic* topic = catalogue_.find(produce->topic);
        const bool is_named = topic != nullptr && topic->description.config.stamps_writer;
        const std::string_view writer = is_named ? authorizer_.name_of(from) : std::string_view();
        return std::exchange(produce->writer, writer) != writer;
    }
    auto* fetch = std::get_if<FetchRequest>(&request);
    if (fetch == nullptr) return false;
    std::vector<std::string> permitted = authorizer_.permitted_keys(from, Operation::read, fetch->topic);
    if (permitted == fetch->permitted) return false;
    fetch->permitted = std::move(permitted);
    return true;
}

void ClientFacts::on_topic_altered(Now /*now*/, Topic& topic, const TopicDescription& next) {
    const TopicConfig& config = topic.description.config;
    if (config.stamps_writer != next.config.stamps_writer || config.sync_policy() != next.config.sync_policy())
        ++version_;
}

RewrittenMessage::RewrittenMessage(Request& request, InboundMessage& original)
    : original_(original),
      original_header_bytes_(request.header_bytes),
      has_body_behind_header_(original.bytes(0).size() > request.header_bytes) {
    encode_request(request.correlation_id, request.body, header_);
    request.header_bytes = header_.size();
}

MutableBytes RewrittenMessage::bytes(std::size_t frame) {
    if (frame == 0) return header_;
    if (!has_body_behind_header_) return original_.bytes(frame);
    return original_.bytes(frame - 1).subspan(frame == 1 ? original_header_bytes_ : 0);
}

// A share of the first frame would keep a padded header in memory, which no budget counts.
SharedBytes RewrittenMessage::share(std::size_t frame) {
    if (frame == 0 || (frame == 1 && has_body_behind_header_)) return SharedBytes::copy_of(bytes(frame));
    return original_.share(has_body_behind_header_ ? frame - 1 : frame);
}

}  // namespace sedge::node
