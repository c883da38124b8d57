// GET, PUT and DELETE /topics/{topic}/keys/{key}. The entity tag of a value is its version.
#include <memory>

#include "node/gateway/http/api_call.h"
#include "node/gateway/http/routes.h"
#include "schema/keys/key_writes.h"
#include "schema/keys/last_value_table.h"
#include "schema/mqtt/retained_record.h"
#include "schema/support/format.h"
#include "schema/support/printable.h"
#include "schema/support/quantity.h"
#include "schema/support/text/ascii.h"
#include "schema/support/utf8.h"

namespace sedge::gateway {
namespace {

constexpr int kNotModified = 304;
// The request's header holds a value of up to this size; a larger one needs a batch.
constexpr std::size_t kMaxPlainValueBytes = 64U << 10U;

ByteView key_of(ApiCall& call) { return as_bytes(call.request().path_values.back()); }

std::string entity_tag_of(const KeyVersion& version) { return formatted("\"{}\"", to_string(version)); }

// A proxy that compresses makes the tag weak. A person at a shell leaves out the quotes.
std::optional<KeyVersion> version_of_tag(std::string_view tag) {
    tag = trimmed(tag);
    if (tag.starts_with("W/")) tag.remove_prefix(2);
    if (tag.size() >= 2 && tag.starts_with('"') && tag.ends_with('"')) tag = tag.substr(1, tag.size() - 2);
    return parse_key_version(tag);
}

std::optional<KeyVersion> version_of_value(const GetKeyResponse& found) {
    return found.record && found.record->value ? std::optional(found.record->version()) : std::nullopt;
}

void fail_with_tag(ApiCall& call, const Status& status, const std::optional<KeyVersion>& present) {
    HttpResponse response = error_response(status);
    if (present && status.code == ErrorCode::condition_failed)
        response.fields.emplace_back("ETag", entity_tag_of(*present));
    call.respond(std::move(response));
}

void get_key(ApiCall& call) {
    const bool as_json = call.arguments().choice("format", {"raw", "json"}) == "json";
    call.ask<GetKeyResponse>(GetKeyRequest{call.name(), key_of(call)}, [&call, as_json](const GetKeyResponse& found) {
        if (!found.record || !found.record->value) {
            return call.fail(
                {ErrorCode::unknown_key, "the key '" + printable(excerpt(as_text(key_of(call)))) + "' has no value"});
        }
        const KeyRecord& record = *found.record;
        const Buffer& value = *record.value;
        HttpResponse response{200, "application/json", {}, {{"ETag", entity_tag_of(record.version())}}};
        if (const auto cached = version_of_tag(call.request().if_none_match.value_or(""));
            cached && cached->fits(record.version())) {
            response.status = kNotModified;
        } else if (as_json) {
            response.body =
                record_json(call.name(), record.partition, record.offset, view_of(record), origin_of(record)) + "\n";
        } else {
            response.content_type = is_utf8(value) ? "text/plain; charset=utf-8" : "application/octet-stream";
            response.body = as_text(value);
        }
        call.respond(std::move(response));
    });
}

class KeyChange : public std::enable_shared_from_this<KeyChange> {
  public:
    // Without a value it deletes the key.
    KeyChange(ApiCall& call, std::optional<std::string> value) : call_(call), value_(std::move(value)) {}

    void start();

  private:
    Status read_condition();
    void on_found(const Reply& reply);
    void write(const KeyWrite& plan);
    void fail(const ErrorResponse& error);
    void clear_former(std::vector<PartitionIndex> partitions, const ProduceResponse& place);
    void send(const KeyWrite& plan, RequestChannel::Handler handler);

    ApiCall& call_;
    const std::optional<std::string> value_;
    const bool retains_ = call_.arguments().flag("retain");
    KeyCondition condition_;
    bool must_exist_ = false;  // If-Match: *
    std::uint64_t timestamp_ms_ = call_.request().wall_ms;
};

Status KeyChange::read_condition() {
    const ApiRequest& request = call_.request();
    if (request.if_none_match && (trimmed(*request.if_none_match) != "*" || request.if_match))
        return {ErrorCode::bad_request, "a write takes If-None-Match only as *, and not together with If-Match"};
    condition_.if_absent = request.if_none_match.has_value();
    must_exist_ = request.if_match && trimmed(*request.if_match) == "*";
    if (!request.if_match || must_exist_) return {};
    const auto version = version_of_tag(*request.if_match);
    if (!version) return {ErrorCode::bad_request, "If-Match must be * or one ETag of this key, such as \"12.345\""};
    condition_ = KeyCondition::if_version(*version);
    return {};
}

void KeyChange::start() {
    if (const Status status = read_condition(); !status.ok()) return call_.fail(status);
    if (value_ && value_->size() <= kMaxPlainValueBytes && condition_.empty() && !must_exist_) return write({});
    call_.send(GetKeyRequest{call_.name(), key_of(call_)},
               [self = shared_from_this()](const Reply& reply) { self->on_found(reply); });
}

void KeyChange::on_found(const Reply& reply) {
    if (const ErrorResponse* error = reply.error()) {
        if (must_exist_ || !can_write_without_lookup(error->status.code, condition_)) return call_.fail(error->status);
        return call_.ask<TopicResponse>(
            DescribeTopicRequest{call_.name(), Operation::write},
            [this, self = shared_from_this()](const TopicResponse& described) {
                const auto partitions = static_cast<std::uint32_t>(described.topic.partitions.size());
                write(*plan_key_write(key_of(call_), condition_, {std::nullopt, {}, partitions}));
            });
    }
    const auto& found = std::get<GetKeyResponse>(reply.body);
    const std::optional<KeyVersion> present = version_of_value(found);
    if (must_exist_ && !present) return call_.fail(failed_condition(std::nullopt));
    if (must_exist_) condition_ = KeyCondition::if_version(*present);
    const Result<KeyWrite> plan = plan_key_write(key_of(call_), condition_, found);
    plan.ok() ? write(*plan) : fail_with_tag(call_, plan.status(), present);
}

void KeyChange::send(const KeyWrite& plan, RequestChannel::Handler handler) {
    ProduceRequest request;
    request.topic = call_.name();
    request.partition = plan.partition;
    request.condition = plan.condition;
    request.min_offset = plan.min_offset;
    request.is_put = value_.has_value();
    const std::optional<ByteView> value = value_ ? std::optional(as_bytes(*value_)) : std::nullopt;
    if (retains_ || (value && value->size() > kMaxPlainValueBytes)) {
        std::vector<RecordHeader> headers;
        if (retains_) headers.push_back({sedge::mqtt::kRetainHeader, as_bytes("1")});
        BatchBuilder batch;
        batch.add(timestamp_ms_, key_of(call_), value, headers);
        return call_.send(request, std::move(handler), batch.finish());
    }
    request.key = key_of(call_);
    request.value = value;
    request.timestamp_ms = timestamp_ms_;
    call_.send(request, std::move(handler));
}

void KeyChange::write(const KeyWrite& plan) {
    timestamp_ms_ = std::max(timestamp_ms_, plan.least_timestamp_ms);
    auto former = value_ ? std::vector<PartitionIndex>() : plan.former;
    send(plan, [this, self = shared_from_this(), former](const Reply& reply) {
        if (const ErrorResponse* error = reply.error()) return fail(*error);
        clear_former(former, std::get<ProduceResponse>(reply.body));
    });
}

// The leader's refusal has the offset of the present value, but not its version.
void KeyChange::fail(const ErrorResponse& error) {
    if (error.status.code != ErrorCode::condition_failed || !error.next_offset) return call_.fail(error.status);
    call_.send(GetKeyRequest{call_.name(), key_of(call_)},
               [this, self = shared_from_this(), status = error.status](const Reply& reply) {
                   const auto* found = std::get_if<GetKeyResponse>(&reply.body);
                   fail_with_tag(call_, status, found != nullptr ? version_of_value(*found) : std::nullopt);
               });
}

void KeyChange::clear_former(std::vector<PartitionIndex> partitions, const ProduceResponse& place) {
    if (partitions.empty()) {
        const std::optional<ProduceResponse> stored = place;
        HttpResponse response = produced_response(call_.name(), {&stored, 1}, {}, {});
        if (value_) response.fields.emplace_back("ETag", entity_tag_of({place.offset, place.epoch}));
        return call_.respond(std::move(response));
    }
    const PartitionIndex partition = partitions.back();
    partitions.pop_back();
    send({partition}, [this, self = shared_from_this(), partitions, place](const Reply& reply) {
        const ErrorResponse* error = reply.error();
        error == nullptr ? clear_former(partitions, place) : call_.fail(unfinished_delete(error->status));
    });
}

void put_key(ApiCall& call) { std::make_shared<KeyChange>(call, std::exchange(call.request().body, {}))->start(); }

void delete_key(ApiCall& call) { std::make_shared<KeyChange>(call, std::nullopt)->start(); }

constexpr Route kKeyRoutes[] = {
    {"GET", "/topics/{topic}/keys/{key}", get_key},
    {"PUT", "/topics/{topic}/keys/{key}", put_key, Route::Kind::with_records},
    {"DELETE", "/topics/{topic}/keys/{key}", delete_key},
};

}  // namespace

std::span<const Route> key_routes() { return kKeyRoutes; }

}  // namespace sedge::gateway
