#include "client/cli/definitions/definition_file.h"

#include <array>
#include <optional>
#include <sstream>
#include <utility>

#include "client/cli/output/complaint.h"
#include "schema/support/format.h"
#include "schema/support/join.h"
#include "schema/support/text/toml_library.h"
#include "schema/support/text/toml_text.h"

namespace sedge::cli::definitions {
namespace {

// In the order in which the file has them. A part has either sections or settings.
struct FilePart {
    std::string_view name;
    std::vector<Section> Definitions::* sections = nullptr;
    Settings Definitions::* settings = nullptr;
};
constexpr std::array kFileParts{
    FilePart{"topics", &Definitions::topics}, FilePart{"rules", nullptr, &Definitions::rules},
    FilePart{"users", &Definitions::users},   FilePart{"entries", &Definitions::entries},
    FilePart{"links", &Definitions::links},   FilePart{"expectations", nullptr, &Definitions::expectations}};

std::string toml_quoted(const std::string& text) {
    std::ostringstream out;
    out << toml::toml_formatter(toml::value(text), toml::format_flags::allow_unicode_strings);
    return out.str();
}

std::string toml_key(const std::string& key) {
    constexpr std::string_view kBare = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
    return !key.empty() && key.find_first_not_of(kBare) == std::string::npos ? key : toml_quoted(key);
}

std::optional<std::string> text_of_scalar(const toml::node& node) {
    if (const auto* text = node.as_string()) return text->get();
    if (const auto* number = node.as_integer()) return std::to_string(number->get());
    if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
    return std::nullopt;
}

class FileReader {
  public:
    explicit FileReader(const std::string& path) : path_(path) {}

    Status at(const toml::source_region& place, const std::string& message) const {
        return mistake(formatted("{}:{}: {}", path_, place.begin.line, message));
    }

    Status read_part(const toml::key& key, const toml::node& node, Definitions& out) const {
        const std::string name(key.str());
        if (name == "ticket" || name == "password_file") return read_setting(key, node, false, out.top);
        const auto* const part = std::ranges::find(kFileParts, name, &FilePart::name);
        if (part == kFileParts.end()) {
            std::vector<std::string> known{"ticket", "password_file"};
            for (const FilePart& each : kFileParts) known.emplace_back(each.name);
            const std::string hint = did_you_mean(name, known);
            return at(key.source(), formatted("there is no key '{}'{}", excerpt(name),
                                              hint.empty() ? "; known: " + join(known, ", ") : hint));
        }
        const toml::table* table = node.as_table();
        if (table == nullptr)
            return at(key.source(),
                      formatted("write [{}{}], and its settings below", name, part->sections ? ".NAME" : ""));
        return part->sections ? read_sections(name, *table, out.*part->sections)
                              : read_settings(*table, false, out.*part->settings);
    }

  private:
    Status read_sections(const std::string& kind, const toml::table& table, std::vector<Section>& out) const {
        for (const auto& [key, node] : table) {
            if (!node.is_table()) return at(key.source(), formatted("settings stand below a line [{}.NAME]", kind));
            Section& section = out.emplace_back(Section{std::string(key.str()), {}, key.source().begin.line});
            if (Status status = read_settings(*node.as_table(), true, section.settings); !status.ok()) return status;
        }
        std::ranges::stable_sort(out, {}, &Section::line);
        return {};
    }

    Status read_settings(const toml::table& table, bool takes_lists, Settings& out) const {
        for (const auto& [key, node] : table) {
            if (Status status = read_setting(key, node, takes_lists, out); !status.ok()) return status;
        }
        std::ranges::stable_sort(out, {}, &Setting::line);
        return {};
    }

    Status read_setting(const toml::key& key, const toml::node& node, bool takes_lists, Settings& out) const {
        if (node.is_table())
            return at(key.source(), R"(a name with a dot needs quotes, as in [topics."plant.boiler"])");
        const toml::array* list = takes_lists ? node.as_array() : nullptr;
        Setting setting{std::string(key.str()),
                        {},
                        list != nullptr ? Setting::Form::list : Setting::Form::text,
                        key.source().begin.line};
        for (std::size_t i = 0; i < (list != nullptr ? list->size() : 1); ++i) {
            std::optional<std::string> text = text_of_scalar(list != nullptr ? (*list)[i] : node);
            if (!text)
                return at(key.source(),
                          formatted("the value of '{}' must be text in quotes, a whole number, true or false",
                                    excerpt(setting.key)));
            setting.values.push_back(std::move(*text));
        }
        out.push_back(std::move(setting));
        return {};
    }

    const std::string& path_;
};

std::string settings_lines(const Settings& settings) {
    std::string text;
    for (const Setting& each : settings) {
        std::vector<std::string> values = each.values;
        if (each.form != Setting::Form::literal) std::ranges::transform(values, values.begin(), toml_quoted);
        const std::string joined = join(values, ", ");
        text +=
            formatted("{} = {}\n", toml_key(each.key), each.form == Setting::Form::list ? "[" + joined + "]" : joined);
    }
    return text;
}

}  // namespace

Result<Definitions> parse_definitions(std::string_view bytes, const std::string& path) {
    const Result<std::string_view> text = checked_toml(bytes, path);
    if (!text.ok()) return text.status();
    const FileReader reader(path);
    const auto parsed = toml::parse(*text, std::string_view(path));
    if (!parsed)
        return reader.at(parsed.error().source(), "not valid TOML: " + std::string(parsed.error().description()));
    Definitions definitions{std::filesystem::path(path).parent_path()};
    for (const auto& [key, node] : parsed.table()) {
        if (Status status = reader.read_part(key, node, definitions); !status.ok()) return status;
    }
    return definitions;
}

std::string format_definitions(const Definitions& definitions) {
    std::vector<std::string> blocks;
    for (const FilePart& part : kFileParts) {
        if (part.sections == nullptr) {
            const Settings& settings = definitions.*part.settings;
            if (!settings.empty()) blocks.push_back(formatted("[{}]\n{}", part.name, settings_lines(settings)));
            continue;
        }
        for (const Section& each : definitions.*part.sections)
            blocks.push_back(formatted("[{}.{}]\n{}", part.name, toml_key(each.name), settings_lines(each.settings)));
    }
    return join(blocks, "\n");
}

}  // namespace sedge::cli::definitions
