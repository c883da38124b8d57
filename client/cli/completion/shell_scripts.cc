#include "client/cli/completion/shell_scripts.h"

namespace sedge::cli {
namespace {

constexpr std::string_view kBashScript = R"script(# Completion of sedge for bash.
_sedge() {
    # bash splits words at = and : too. Join the pieces that no space separates.
    local line=${COMP_LINE:0:COMP_POINT} words=() piece i
    for ((i = 0; i <= COMP_CWORD; i++)); do
        [[ $i -gt 0 && $line != [[:space:]]* ]] || words+=("")
        line=${line#"${line%%[![:space:]]*}"}
        piece=${COMP_WORDS[i]}
        ((i < COMP_CWORD)) || piece=$line
        line=${line#"$piece"}
        words[${#words[@]} - 1]+=${piece//[\'\"\\]/}
    done

    # bash replaces only $2, the part of the word after the last = or : or opening quote.
    local word=${words[${#words[@]} - 1]} replaced=${2//[\'\"\\]/} source candidate
    COMPREPLY=()
    {
        read -r source
        while IFS=$'\t' read -r candidate _; do
            COMPREPLY+=("${candidate:${#word}-${#replaced}}")
        done
    } < <("${1/#\~\//$HOME/}" __complete "${words[@]:1}" 2>/dev/null </dev/null)
    case $source in
        files) compopt -o default ;;
        directories) compopt -o dirnames ;;
    esac
}
complete -F _sedge sedge
)script";

constexpr std::string_view kZshScript = R"script(#compdef sedge
# Completion of sedge for zsh.
_sedge() {
    local -a lines candidates
    local line program=${(Q)words[1]}
    lines=("${(@f)$("${program/#\~\//$HOME/}" __complete "${(@Q)words[2,CURRENT-1]}" "${(Q)PREFIX}" \
        2>/dev/null </dev/null)}")
    case $lines[1] in
        files) compset -P '--*='; _files; return ;;
        directories) compset -P '--*='; _files -/; return ;;
    esac
    for line in "${(@)lines[2,-1]}"; do
        candidates+=("${${line%%$'\t'*}//:/\\:}${${line#*$'\t'}:+:${line#*$'\t'}}")
    done
    _describe sedge candidates
}
if [[ $funcstack[1] == _sedge ]]; then
    _sedge "$@"  # loaded from $fpath
else
    compdef _sedge sedge
fi
)script";

constexpr std::string_view kFishScript = R"script(# Completion of sedge for fish.
function __sedge_complete
    set -l words (commandline --current-process --cut-at-cursor --tokenize)
    set -l token (commandline --current-token --cut-at-cursor)
    set -l word (string unescape -- "$token")
    set -l program (string replace --regex '^~/' "$HOME/" -- $words[1])
    command --query $program; or return
    set -l lines ($program __complete $words[2..] "$word" 2>/dev/null </dev/null)
    set -l option (string match --regex -- '^--[^=]*=' "$token")
    set -l path (string replace --regex -- '^--[^=]*=' '' "$token")
    switch "$lines[1]"
        case files
            string join \n -- "$option"(__fish_complete_path "$path")
        case directories
            string join \n -- "$option"(__fish_complete_directories "$path")
        case '*'
            string join \n -- $lines[2..]
    end
end
complete --command sedge --erase
complete --command sedge --no-files --arguments '(__sedge_complete)'
)script";

}  // namespace

std::string_view completion_script(std::string_view shell) {
    if (shell == "bash") return kBashScript;
    return shell == "zsh" ? kZshScript : kFishScript;
}

}  // namespace sedge::cli
