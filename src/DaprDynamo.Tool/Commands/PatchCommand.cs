using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>patch</c> command: changes parts of a key's value.</summary>
internal static class PatchCommand
{
    private const string HelpFooter =
        """
        The write is linearizable. The result of each increment is printed on its own line. If an operation cannot be applied, nothing is
        written and the exit code is 4; the message counts operations from 0. Examples:
          daprdynamo patch cart '[{"op":"add","path":"/items/-","value":"tea"},{"op":"increment","path":"/count","value":1}]'
          daprdynamo patch user '{"city":"Oslo","phone":null}' --merge
        """;

    internal static Command Create(CommandSet set)
    {
        var shared = new PatchArguments();
        var input = new InputArguments("patch", "A JSON Patch (RFC 6902), which may contain increments.");
        var merge = new Option<bool>("--merge") { Description = "Treat the patch as a JSON Merge Patch (RFC 7396)." };
        var create = new Option<bool>("--create") { Description = "Create a missing key, instead of exiting with code 3." };
        var command = new CommandWithHelpFooter("patch", "Changes parts of the value of a key.", HelpFooter)
        {
            shared.Key, input.Text, input.File, merge, create,
        };
        shared.AddOptionsTo(command);
        command.RejectTogether(input.Text, input.File, "Specify either a patch or --file.");
        command.RejectIf(
            result => result.WasSpecified(shared.InitialTtl) && !result.GetValue(create),
            "--initial-ttl applies only to a new key, so it needs --create.");
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            var text = await input.ReadAsync(run, isPlainText: false);
            return await shared.ApplyAsync(run, Parse(text, run.ValueOf(merge)), run.ValueOf(create));
        });
    }

    private static KeyPatch Parse(string text, bool isMergePatch)
    {
        // Remove the byte order mark, which an argument such as "$(cat patch.json)" takes from its file.
        var json = text.TrimStart('\uFEFF');
        var isArray = json.TrimStart() is ['[', ..];
        if (isMergePatch && isArray)
        {
            throw new ToolException(
                "With --merge, this array would replace the whole value. Remove --merge for a JSON Patch, or use 'put'.",
                ExitCodes.BadArguments);
        }

        if (!isMergePatch && !isArray)
        {
            throw new ToolException("A JSON Patch is an array of operations. To merge an object, add --merge.", ExitCodes.BadArguments);
        }

        try
        {
            return isMergePatch ? KeyPatch.FromMergePatch(json) : KeyPatch.FromJsonPatch(json);
        }
        catch (ArgumentException invalid)
        {
            throw new ToolException(invalid.Message, ExitCodes.BadArguments);
        }
    }
}
