using OptionTable = System.Collections.Generic.Dictionary<string, DaprDynamo.HostTests.Tool.Options.OptionSpec>;

namespace DaprDynamo.HostTests.Tool.Options;

/// <content>The commands that change a value in place.</content>
internal static partial class CommandSpecs
{
    private static CommandSpec Increment() => new(
        ForPatches(new()
        {
            ["--path"] = new(_ => "/n", t => t.After.Value.GetProperty("n").GetInt32() == 4711),

            // A bound that holds has no effect. PatchCommandTests covers those that do not.
            ["--min"] = new(_ => "4711", t => t.Prints("4711")),
            ["--max"] = new(_ => "4711", t => t.Prints("4711")),
            ["--no-create"] = Flag(t => !t.SentQuery("create=true")),
        }),
        new CommandForm(t => [t.Key], t => t.Prints("4711")))
    {
        StoredValue = t => t.Has("--path") ? """{"n":4710}""" : "4710",
        Exclusive = [["--ttl", "--initial-ttl"], ["--no-create", "--initial-ttl"]],
    };

    private static CommandSpec Patch() => new(
        ForPatches(new()
        {
            ["--file"] = new(t => t.File, IsWritten),
            ["--merge"] = Flag(IsWritten),
            ["--create"] = Flag(t => t.SentQuery("create=true")),
        }),
        new CommandForm(t => [t.Key, $$"""[{"op":"replace","path":"","value":{{Trial.NewValue}}}]"""], IsWritten)
        {
            Rejects = ["--file", "--initial-ttl"],
            Omits = ["--merge", "--create"],
        },
        new CommandForm(t => [t.Key], IsWritten) { Always = ["--merge", "--create"], Omits = ["--if-match"] })
    {
        Exclusive = [["--ttl", "--initial-ttl"]],
    };

    private static OptionTable ForPatches(OptionTable own) => ForKeys(new(own)
    {
        ["--if-match"] = new(_ => "*", t => t.KeyRequests.All(request => request.Header("If-Match") == "*")),
        ["--ttl"] = new(_ => "1h", t => t.SentQuery("ttl=3600") && t.After.ExpiresAt is not null),
        ["--initial-ttl"] = new(_ => "1h", t => t.SentQuery("initialTtl=3600")),
        ["--idempotency-key"] = new(_ => "id", t => t.KeyRequests.All(request => request.Header("Idempotency-Key") == "id")),
        ["--quorum"] = Quorum,
    });
}
