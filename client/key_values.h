// The last value of each key in a topic: get, put, delete, list and watch.
//
//     sedge::KeyValues store({.nodes = {"edge-1:7701"}});
//     const auto found = store.get("settings", sedge::as_bytes("boiler/setpoint"));
//     if (found.ok() && *found) use(*(*found)->value, (*found)->offset);
//
// A get is never stale: it sees every write that was acknowledged with acks=all before it began. A compacted topic has
// an index. In any other, a get searches the newest records, and fails with search_incomplete if they lack the key.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/connect_options.h"
#include "client/consumer.h"
#include "schema/key_condition.h"
#include "schema/last_values.h"

namespace sedge {

struct KeyChange {
    // condition_failed: nothing was stored. unconfirmed: the write may have been stored.
    Status status{};
    PartitionIndex partition{};
    // Of the stored record. After condition_failed: of the key's present value, if it has one.
    std::optional<Offset> offset{};
};

struct KeyListing {
    std::vector<KeyRecord> records{};  // by key; each has a value
    // False if there are problems: a key may then have an older value, or be missing.
    bool is_complete = true;
    std::vector<ConsumerProblem> problems{};  // records that are damaged or lost
};

struct KeyUpdates {
    std::vector<KeyRecord> records{};  // one without a value deletes its key
    std::vector<ConsumerProblem> problems{};
};

// The records that follow a listing. After a key has moved to another partition, its older records may be read last;
// those are left out. A key that goes without a tombstone that the watch could read comes as a record without a value,
// with the offset and the timestamp of the value that has gone. One thread at a time may use it.
class KeyChanges {
  public:
    class Impl;
    explicit KeyChanges(std::unique_ptr<Impl> impl);
    ~KeyChanges();
    KeyChanges(const KeyChanges&) = delete;
    KeyChanges& operator=(const KeyChanges&) = delete;

    // As Consumer::poll(). A key that has moved costs one request, which may take two seconds more.
    KeyUpdates poll(std::uint32_t timeout_ms);
    Consumer::Trouble trouble() const;

  private:
    std::unique_ptr<Impl> impl_;
};

struct KeyWatch {
    KeyListing present;
    std::unique_ptr<KeyChanges> changes;
};

// One thread at a time may use it. Every call repeats what may succeed later until `timeout_ms` have passed.
class KeyValues {
  public:
    explicit KeyValues(ConnectOptions connect = {}, std::uint32_t timeout_ms = 10'000);
    ~KeyValues();
    KeyValues(const KeyValues&) = delete;
    KeyValues& operator=(const KeyValues&) = delete;

    // nullopt if the key was never written, or was deleted.
    Result<std::optional<KeyRecord>> get(std::string_view topic, ByteView key);
    // A condition needs a topic with cleanup=compact and partitions_fixed=true. A write that is repeated after a lost
    // response is stored once, and does not fail against itself.
    KeyChange put(std::string_view topic, ByteView key, ByteView value, const KeyCondition& condition = {});
    KeyChange remove(std::string_view topic, ByteView key, const KeyCondition& condition = {});

    // `filters` as in RecordFilter::keys. These two read the topic, and keep the values in memory; `timeout_ms` bounds
    // each pause, not the whole.
    Result<KeyListing> list(std::string_view topic, std::vector<std::string> filters = {});
    Result<KeyWatch> watch(std::string_view topic, std::vector<std::string> filters = {});

    // Who gave the last answer, "host:port"; empty if nobody did.
    std::string last_node() const;

  private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace sedge
