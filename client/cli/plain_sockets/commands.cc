// The options and the help of `sedge zmq`.
#include "client/cli/plain_sockets/commands.h"

#include <memory>

#include "client/cli/command_builder.h"

namespace sedge::cli {

void add_zmq_commands(CLI::App& app, Context& context) {
    auto* noun = add(app, "zmq", "Manage the sockets for plain ZeroMQ programs", "sedge zmq list");
    noun->require_subcommand(1);
    const auto arguments = std::make_shared<EntryArguments>();

    auto* adding =
        add(*noun, "add", "Open a socket that fills a topic, or sends its records",
            "sedge zmq add sensors --in --socket rep --bind tcp://127.0.0.1:5555 --topic readings",
            "The mesh stores the entry, and no node restarts. Every node binds it, or one node at a time connects.");
    adding->add_option("name", arguments->name, "The entry's name")->required();
    adding->add_flag("--in", arguments->is_input, "Store the programs' messages in the topic");
    adding->add_flag("--out", arguments->is_output, "Send the topic's records to the programs");
    adding
        ->add_option("--socket", arguments->socket,
                     "The type of the node's socket. In: pull, sub or rep. Out: push, pub, rep or req")
        ->required()
        ->type_name("TYPE");
    adding->add_option("--bind", arguments->bind, "Listen at tcp://HOST:PORT; the host * is every address")
        ->type_name("ADDRESS");
    adding->add_option("--connect", arguments->connect, "Connect to a program at tcp://HOST:PORT")
        ->type_name("ADDRESS");
    adding->add_option("--topic", arguments->topic, "The topic")->required();
    adding->add_option("--node", arguments->nodes, "Use only this node; may be repeated")
        ->allow_extra_args(false)
        ->type_name("NAME");
    adding
        ->add_option(
            "-c,--config", arguments->config,
            "A setting; may be repeated. In: subscribe, value_frame, key_delimiter, reply. Out: keys, group, start, "
            "last_values, retries, dead_letter, job_timeout, stop_reply. Both: max_peers, curve, server_key")
        ->allow_extra_args(false)
        ->type_name("KEY=VALUE");
    adding->add_flag("--replace", arguments->replace, "Replace the entry of this name; its programs reconnect");
    run(adding, context, arguments, entry_add);

    run(add(*noun, "list", "List the entries of the mesh and of the nodes' files", "sedge zmq list --json"), context,
        arguments, entry_list);
    const auto add_verb = [&](const std::string& verb, const char* what, auto work) {
        auto* command = add(*noun, verb, what, "sedge zmq " + verb + " sensors");
        command->add_option("name", arguments->name, "The entry's name")->required();
        run(command, context, arguments, work);
    };
    add_verb("describe", "Show an entry's settings, and its socket at each node", entry_describe);
    add_verb("resume", "Let an entry connect that a restore has paused", entry_resume);
    add_verb("remove", "Close an entry's sockets; its topic and its group stay", entry_remove);
}

}  // namespace sedge::cli
