// What consoles and newer clients ask at the Kafka port: topics by id, permissions, sizes, and the highest timestamp.
#include "node/gateway/kafka/apis/topic_lookup.h"
#include "tests/unit/gateway/kafka_exchange.h"

namespace sedge::gateway::kafka {
namespace {

TopicId numbered_id(std::uint8_t number) {
    TopicId id;
    id.bytes.back() = number;
    return id;
}

// The topic "t", whose partition 0 is on this node and has 100 bytes, and whose partition 1 is elsewhere.
struct OneTopicNode {
    ResponseBody operator()(const RequestBody& body) {
        asked.emplace_back(api_name(body));
        const TopicInfo topic{
            "t", id, {}, {{{0}, "a", {}, {"a"}, {"a"}, {}, {}, {}, 100}, {{1}, "b", {}, {"b"}, {"b"}, {}, {}, {}, 7}}};
        if (std::holds_alternative<MetadataRequest>(body)) return MetadataResponse{{}, {topic}, {}};
        if (std::holds_alternative<DescribeTopicRequest>(body)) return TopicResponse{topic};
        if (std::holds_alternative<ListUsersRequest>(body))
            return ListUsersResponse{{{"ann", {}, true, {}, permissions}}};
        ResponseBody response = plausible_reply(body);
        if (auto* fetched = std::get_if<FetchManyResponse>(&response)) fetched->partitions.front().topic_id = id;
        return response;
    }

    TopicId id = numbered_id(1);
    std::vector<Permission> permissions;
    std::vector<std::string> asked;
};

KafkaCall::Write naming_id(std::uint8_t number, const KafkaCall::Write& rest = [](KafkaWriter&) {}) {
    return [=](KafkaWriter& out) {
        out.array("topics", std::array{number}, [&rest](KafkaWriter& topic, std::uint8_t each) {
            write_topic_id(topic, numbered_id(each));
            rest(topic);
        });
    };
}

std::int64_t bits_of(std::initializer_list<int> operations) {
    std::int64_t bits = 0;
    for (const int each : operations) bits |= std::int64_t{1} << each;
    return bits;
}

}  // namespace

TEST_CASE("Kafka's error codes follow an error's reason, not its wording", "[kafka_admin]") {
    const auto lacking = [](ErrorReason reason) {
        return Status{ErrorCode::not_authorized, "use topic 'a' of group 'b'", reason};
    };
    CHECK(group_error(lacking(ErrorReason::topic_permission)) == KafkaError::topic_authorization_failed);
    CHECK(group_error(lacking(ErrorReason::none)) == KafkaError::group_authorization_failed);
    CHECK(transaction_error(lacking(ErrorReason::group_permission), true) == KafkaError::group_authorization_failed);
    CHECK(transaction_error(lacking(ErrorReason::transaction_permission), true) ==
          KafkaError::transactional_id_authorization_failed);
    CHECK(topic_error({ErrorCode::invalid_config, "", ErrorReason::partition_count}) == KafkaError::invalid_partitions);
    CHECK(topic_error({ErrorCode::invalid_config, "", ErrorReason::replica_count}) ==
          KafkaError::invalid_replication_factor);
    CHECK(topic_error({ErrorCode::invalid_config, "replicas=9"}) == KafkaError::invalid_config);
}

TEST_CASE("Metadata finds a topic by its id beside an empty name", "[kafka_admin]") {
    KafkaRig rig;
    const auto look_up = [&rig](std::uint8_t id) {
        return exchange(rig, ApiKey::metadata, 12, naming_id(id), OneTopicNode()).items("topics").at(0);
    };
    CHECK(look_up(1).text("name") == "t");
    const KafkaFields unknown = look_up(2);
    CHECK(error_of(unknown) == KafkaError::unknown_topic_id);
    CHECK((unknown.is_null("name") && read_topic_id(unknown) == numbered_id(2)));
}

TEST_CASE("A fetch by id never gets the records of a newer topic of that name", "[kafka_admin]") {
    KafkaRig rig;
    OneTopicNode node;
    const auto fetch = [&](std::uint8_t id) {
        const auto partition = [](KafkaWriter& topic) {
            topic.array("partitions", std::array{0}, [](KafkaWriter&, int) {});
        };
        const KafkaFields response = exchange(rig, ApiKey::fetch, 13, naming_id(id, partition), std::ref(node));
        CHECK(read_topic_id(response.items("topics").at(0)) == numbered_id(id));
        const KafkaFields found = first_partition(response);
        CHECK(found.bytes("records").empty() == (error_of(found) != KafkaError::none));
        return error_of(found);
    };
    for (int i = 0; i < 2; ++i) CHECK(fetch(1) == KafkaError::none);
    CHECK(node.asked == std::vector<std::string>{"metadata", "fetch_many", "fetch_many"});
    node.id = numbered_id(2);
    for (int i = 0; i < 2; ++i) CHECK(fetch(1) == KafkaError::unknown_topic_id);
    CHECK(fetch(2) == KafkaError::none);
}

TEST_CASE("A deletion by id spares a newer topic of that name", "[kafka_admin]") {
    KafkaRig rig;
    OneTopicNode node;
    const auto remove = [&](std::uint8_t id) {
        return exchange(rig, ApiKey::delete_topics, 6, naming_id(id), std::ref(node)).items("topics").at(0);
    };
    const KafkaFields removed = remove(1);
    CHECK((error_of(removed) == KafkaError::none && removed.text("name") == "t"));
    node.id = numbered_id(2);
    for (const int id : {1, 3}) {
        const KafkaFields spared = remove(static_cast<std::uint8_t>(id));
        CHECK((error_of(spared) == KafkaError::unknown_topic_id && spared.is_null("name")));
    }
    CHECK(std::ranges::count(node.asked, "delete_topic") == 1);
}

TEST_CASE("DescribeLogDirs gives the node's own replicas, and a proxy all", "[kafka_admin]") {
    KafkaRig rig;
    rig.policy.is_proxy = GENERATE(false, true);
    const auto write = [](KafkaWriter& out) {
        out.array("topics", std::array{"t"}, [](KafkaWriter& topic, const char* name) {
            topic.text("name", name);
            topic.array("partitions", std::array{0, 1, 2},
                        [](KafkaWriter& item, int index) { item.number("index", index); });
        });
    };
    const KafkaFields directory =
        exchange(rig, ApiKey::describe_log_dirs, 3, write, OneTopicNode()).items("directories").at(0);
    std::vector<std::int64_t> sizes;
    for (const KafkaFields& each : directory.items("topics").at(0).items("partitions"))
        sizes.push_back(each.number("bytes"));
    CHECK(sizes == (rig.policy.is_proxy ? std::vector<std::int64_t>{100, 7} : std::vector<std::int64_t>{100}));
}

TEST_CASE("Authorized operations follow the user's permissions", "[kafka_admin]") {
    KafkaRig rig;
    OneTopicNode node;
    const auto of_topic = [&](bool is_wanted = true) {
        const auto write = [is_wanted](KafkaWriter& out) {
            out.array("topics", std::array{"t"},
                      [](KafkaWriter& topic, const char* name) { topic.text("name", name); });
            out.number("topic_operations", is_wanted ? 1 : 0);
        };
        return exchange(rig, ApiKey::metadata, 12, write, std::ref(node)).items("topics").at(0).number("operations");
    };
    const auto of_group = [&] {
        const auto write = [](KafkaWriter& out) {
            out.array("groups", std::array{"g"}, [](KafkaWriter& item, const char* name) { item.text("group", name); });
            out.number("operations", 1);
        };
        return exchange(rig, ApiKey::describe_groups, 5, write, std::ref(node))
            .items("groups")
            .at(0)
            .number("operations");
    };
    const auto of_cluster = [&] {
        const auto write = [](KafkaWriter& out) { out.number("operations", 1); };
        const KafkaFields cluster = exchange(rig, ApiKey::describe_cluster, 0, write, std::ref(node));
        CHECK(cluster.items("brokers").size() == 2);
        return cluster.number("operations");
    };
    CHECK(of_topic(false) == INT32_MIN);
    CHECK(of_topic() == bits_of({3, 4, 5, 6, 7, 8, 10, 11}));
    CHECK(of_group() == bits_of({3, 6, 8}));
    CHECK(of_cluster() == bits_of({5, 7, 8, 9, 10, 11, 12}));

    rig.user = "ann";
    node.permissions = {{Operation::write, ResourceKind::topic, "t*"},
                        {Operation::manage, ResourceKind::topic, "g"},
                        {Operation::read, ResourceKind::group, "g"}};
    CHECK(of_topic() == bits_of({4, 8, 10}));
    CHECK(of_group() == bits_of({3, 8}));
    CHECK(of_cluster() == bits_of({8, 10, 12}));
}

TEST_CASE("The default replication factor is at most the number of nodes that take replicas", "[kafka_admin]") {
    KafkaRig rig;
    rig.policy.default_replicas = GENERATE(1U, 3U);
    const auto write = [](KafkaWriter& out) {
        out.array("resources", std::array{"1"}, [](KafkaWriter& item, const char* name) {
            item.number("type", 4);
            item.text("name", name);
            item.array("keys", std::array{"default.replication.factor"},
                       [](KafkaWriter& key, const char* text) { key.text("key", text); });
        });
    };
    const auto node = [](const RequestBody&) {
        return ClusterInfoResponse{"mesh",
                                   {{"a", "", "alive", "", true, {}},
                                    {"b", "", "dead", "", true, {}},
                                    {"c", "", "alive", "", true, {{"witness", "true"}}}}};
    };
    const KafkaFields broker = exchange(rig, ApiKey::describe_configs, 4, write, node).items("resources").at(0);
    CHECK(broker.items("configs").at(0).text("value") == (rig.policy.default_replicas == 1 ? "1" : "2"));
}

TEST_CASE("ListOffsets finds the first record with the highest timestamp", "[kafka_admin]") {
    using Times = std::vector<std::int64_t>;
    const Times times = GENERATE(Times{}, Times{0}, Times{1}, Times{5, 9, 9, 2},
                                 Times{1'800'000'000'000, 1'800'000'000'001, 3}, Times{7, INT64_MAX, 1});
    KafkaRig rig;
    std::size_t requests = 0;
    const auto node = [&](const RequestBody& body) -> ResponseBody {
        ++requests;
        const auto* const list = std::get_if<ListOffsetsRequest>(&body);
        if (list == nullptr) return FetchResponse{};  // with a batch of the time 1
        if (list->at == ListOffsetsRequest::At::end) return ListOffsetsResponse{{times.size()}};
        const auto found = std::ranges::find_if(
            times, [list](std::int64_t each) { return std::cmp_greater_equal(each, list->timestamp_ms); });
        return ListOffsetsResponse{{static_cast<std::uint64_t>(found - times.begin())}};
    };
    const auto write = [](KafkaWriter& out) {
        write_one_partition(out, [](KafkaWriter& item) { item.number("timestamp", -3); });
    };
    const KafkaFields found = first_partition(exchange(rig, ApiKey::list_offsets, 7, write, node));
    const auto highest = std::ranges::max_element(times);
    CHECK(error_of(found) == KafkaError::none);
    CHECK(found.number("offset") == (times.empty() ? -1 : highest - times.begin()));
    CHECK(found.number("timestamp") == (times.empty() ? -1 : *highest));
    CHECK(requests <= (times == Times{1} ? 4U : 82U));
    CHECK(error_of(first_partition(exchange(rig, ApiKey::list_offsets, 6, write, node))) ==
          KafkaError::unsupported_version);
}

}  // namespace sedge::gateway::kafka
