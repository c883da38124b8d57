#include "client/cli/backup/verification.h"

#include <algorithm>

#include "client/cli/backup/commands.h"
#include "client/cli/backup/mesh_calls.h"
#include "client/cli/backup/parallel_work.h"
#include "client/cli/backup/patterns.h"
#include "client/cli/backup/record_files.h"
#include "client/cli/backup/report.h"
#include "schema/support/counted.h"

namespace sedge::cli::backup {

std::vector<PartitionPlace> places_of(const Manifest& manifest, const std::vector<std::size_t>& copies) {
    std::vector<PartitionPlace> places;
    for (const std::size_t copy : copies) {
        for (std::uint32_t index = 0; index < manifest.copies[copy].partitions.size(); ++index)
            places.push_back({copy, {index}});
    }
    return places;
}

Verification verify_copies(const Context& context, const Directory& directory, const Manifest& manifest,
                           const std::vector<std::size_t>& copies) {
    Verification result;
    for (const std::size_t copy : copies) result.bytes += manifest.copies[copy].bytes();
    const std::vector<PartitionPlace> places = places_of(manifest, copies);
    std::vector<Status> statuses(places.size());
    std::vector<std::uint64_t> largest(places.size());
    ParallelWork work(context, "verifying", "partitions", result.bytes);
    work.run(places.size(), [&](std::size_t i) {
        const PartitionCopy& partition = manifest.copies[places[i].copy].partitions[places[i].partition.value];
        statuses[i] = verify_partition(directory, places[i], partition, [&](std::size_t bytes) {
            largest[i] = std::max<std::uint64_t>(largest[i], bytes);
            work.add_done(bytes);
        });
    });
    for (std::size_t i = 0; i < places.size(); ++i) {
        std::uint64_t& of_copy = result.largest_batch_bytes[places[i].copy];
        of_copy = std::max(of_copy, largest[i]);
        const PartitionAddress address{manifest.copies[places[i].copy].name, places[i].partition};
        if (!statuses[i].ok()) result.damage.push_back(address.text() + ": " + statuses[i].message);
    }
    return result;
}

std::vector<std::string> gap_notes(const TopicCopy& copy) {
    std::vector<std::string> notes;
    for (std::uint32_t index = 0; index < copy.partitions.size(); ++index) {
        const std::vector<Gap>& gaps = copy.partitions[index].gaps;
        if (gaps.empty()) continue;
        notes.push_back(PartitionAddress{copy.name, {index}}.text() + ": the backup has no records for " +
                        offsets_text(gaps.front()) +
                        (gaps.size() > 1 ? " and " + counted(gaps.size() - 1, "later range") : ""));
    }
    return notes;
}

int verify(const Context& context, const Arguments& arguments) {
    Directory directory;
    const auto manifest = directory.open(arguments.directory, Directory::Access::read);
    if (!manifest.ok()) return refuse("verify the backup", manifest.status());
    Summary summary{"verified", arguments.directory, {}, manifest->users.size()};
    std::vector<std::string> names;
    for (const TopicCopy& copy : manifest->copies) {
        if (matches_any(arguments.topics, copy.name)) summary.copies.push_back(names.size());
        names.push_back(copy.name);
    }
    if (Status status = check_patterns(arguments.topics, names, "the backup"); !status.ok())
        return refuse("verify the backup", status);

    Report report;
    Verification result = verify_copies(context, directory, *manifest, summary.copies);
    for (std::string& line : result.damage) report.problem(std::move(line));
    for (const std::size_t index : summary.copies) {
        const TopicCopy& copy = manifest->copies[index];
        for (std::string& line : gap_notes(copy)) report.note(std::move(line));
        if (copy.state == CopyState::current && copy.finished_ms == 0)
            report.problem("the backup of topic '" + copy.name + "' is unfinished; run `sedge backup` again");
    }
    summary.copied_bytes = result.bytes;
    return report.print(context, *manifest, summary, kRefused);
}

}  // namespace sedge::cli::backup
