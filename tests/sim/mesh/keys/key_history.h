// What clients asked and were told about a few keys, and the check that it is linearizable.
//
// The committed log gives the order of a key's writes, so the check needs no search: each operation must fit a place in
// that order which lies between its call and its return.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "schema/key_condition.h"
#include "tests/sim/mesh/mesh_disk.h"

namespace sedge::sim {

class KeyHistory {
  public:
    // The time between a call and its return.
    struct Span {
        std::uint64_t called_us = 0, returned_us = 0;
    };

    void on_write_called(const std::string& label, const KeyCondition& condition, std::uint64_t now_us);
    void on_stored(const std::string& key, const std::string& label, Offset offset, Span span);
    // The writer was told that this write will never be stored.
    void on_refused_for_good(const std::string& label) { writes_.at(label).is_refused = true; }
    // A get or a refusal has shown the offset of the key's value, or that it has none. A refusal shows no label.
    void on_seen(const std::string& key, std::optional<Offset> value, const std::string& label, Span span);
    // A fetch with this key as its filter has covered [from, to), and has returned these offsets.
    void on_fetched(const std::string& key, Offset from, Offset to, std::vector<Offset> offsets);

    // `log`: the committed batches of the key's partition, as they were produced. Throws Violation.
    void check(const std::string& key, const MeshLog& log) const;

  private:
    struct Write {
        KeyCondition condition;
        std::uint64_t called_us = 0;
        bool is_refused = false;
    };
    struct Operation {
        Span span;
        std::optional<Offset> offset;  // absent: the key had no value
        std::string label;
        bool is_write = false;
    };
    struct Fetch {
        Offset from, to;
        std::vector<Offset> offsets;
    };
    // The key after one of its writes, or before the first.
    struct State {
        Offset offset;
        std::string label;
        bool has_value = false;
    };

    std::vector<State> states_of(const std::string& key, const MeshLog& log) const;
    void check_order(const std::string& key, const std::vector<State>& states) const;
    void check_fetches(const std::string& key, const std::vector<State>& states) const;

    std::map<std::string, Write> writes_;                       // by label
    std::map<std::string, std::vector<Operation>> operations_;  // by key, in the order of their returns
    std::map<std::string, std::vector<Fetch>> fetches_;
};

}  // namespace sedge::sim
