using System.CommandLine;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>completion</c> command: prints a shell's tab-completion script.</summary>
internal static class CompletionCommand
{
    private const string HelpFooter =
        """
        To enable completion, add the matching line to your shell's startup file:
          ~/.bashrc                      eval "$(daprdynamo completion bash)"
          ~/.zshrc, after 'compinit'     eval "$(daprdynamo completion zsh)"
          $PROFILE                       daprdynamo completion pwsh | Out-String | Invoke-Expression
        """;

    // Bash splits words at colons, which settings such as --Dynamo:NodeId contain. The script therefore removes the part up to the last
    // colon from each suggestion.
    private const string BashScript =
        """
        _daprdynamo() {
            local line=${COMP_LINE:0:COMP_POINT} IFS=$'\n'
            local word=${line##* }
            local before=${word%"${word##*:}"}
            COMPREPLY=($(compgen -W "$(daprdynamo "[suggest:${#line}]" "$line" 2>/dev/null)" -- "$word"))
            COMPREPLY=("${COMPREPLY[@]#"$before"}")
        }
        complete -o default -F _daprdynamo daprdynamo
        """;

    private const string ZshScript =
        """
        _daprdynamo() {
            local line="${BUFFER[1,CURSOR]}"
            local -a words_found
            words_found=("${(@f)$(daprdynamo "[suggest:${#line}]" "$line" 2>/dev/null)}")
            compadd -a -- words_found || _files
        }
        compdef _daprdynamo daprdynamo
        """;

    private const string PowerShellScript =
        """
        Register-ArgumentCompleter -Native -CommandName daprdynamo -ScriptBlock {
            param($word, $tree, $cursor)
            $line = $tree.ToString().PadRight($cursor).Substring(0, $cursor)
            daprdynamo "[suggest:$cursor]" "$line" | ForEach-Object {
                [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_)
            }
        }
        """;

    private static readonly Dictionary<string, string> Scripts =
        new(StringComparer.Ordinal) { ["bash"] = BashScript, ["zsh"] = ZshScript, ["pwsh"] = PowerShellScript };

    internal static Command Create(CommandSet set)
    {
        var shell = new Argument<string>("shell") { Description = "The shell." }.AcceptOnlyFromAmong([.. Scripts.Keys]);
        var command = new CommandWithHelpFooter("completion", "Prints a tab-completion script for a shell.", HelpFooter) { shell };
        command.SetAction(async (parsed, cancellationToken) =>
        {
            await set.Terminal.Out.WriteLineAsync(Scripts[parsed.GetValue(shell)!].ReplaceLineEndings("\n"), cancellationToken);
            return ExitCodes.Success;
        });
        return command;
    }
}
