using System.CommandLine;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Arguments;

/// <summary>The key, the options and the output that <c>increment</c> and <c>patch</c> share.</summary>
internal sealed class PatchArguments
{
    private readonly Option<int?> _quorum = KeyArguments.CreateQuorumOption();
    private readonly Option<string?> _ifMatch = KeyArguments.CreateIfMatchOption("Write only if the ETag matches (see 'get --json').");
    private readonly Option<TimeSpan?> _ttl = KeyArguments.CreateDurationOption("--ttl", "Time to live. By default, the expiry is kept.");

    private readonly Option<string?> _idempotencyKey = new Option<string?>("--idempotency-key")
    {
        Description = "A unique ID. For ten minutes, repeating the command with it returns the first result, and changes nothing.",
        HelpName = "id",
    }.Require(
        PatchOptions.IsValidIdempotencyKey,
        _ => $"--idempotency-key must have 1 to {KeyApi.MaxIdempotencyKeyLength} printable ASCII characters, and no spaces.");

    internal Argument<string> Key { get; } = KeyArguments.CreateKeyArgument();

    internal Option<TimeSpan?> InitialTtl { get; } =
        KeyArguments.CreateDurationOption("--initial-ttl", "Time to live that applies only if this command creates the key.");

    internal void AddOptionsTo(Command command)
    {
        foreach (var option in new Option[] { _ifMatch, _ttl, InitialTtl, _idempotencyKey, _quorum })
        {
            command.Add(option);
        }

        command.RejectTogether(_ttl, InitialTtl, "Use only one of --ttl and --initial-ttl.");
    }

    /// <summary>Sends the patch, and prints its result.</summary>
    /// <returns>The exit code.</returns>
    internal async Task<int> ApplyAsync(Invocation run, KeyPatch patch, bool createIfMissing)
    {
        var key = run.ValueOf(Key);
        var options = new PatchOptions
        {
            CreateIfMissing = createIfMissing,
            Ttl = run.ValueOf(_ttl),
            InitialTtl = run.ValueOf(InitialTtl),
            ETag = run.ValueOf(_ifMatch),
            IdempotencyKey = run.ValueOf(_idempotencyKey),
            Quorum = run.ValueOf(_quorum),
            ReturnsEveryRejection = true,
        };
        await using var cluster = await run.ConnectAsync();
        var result = await cluster.Keys.PatchAsync(key, patch, options, run.Stopping);
        await run.PrintAsync(ToJson(key, result), result.Incremented);
        if (result is { Applied: true, Incremented: [] } && !run.IsJson)
        {
            await run.Terminal.WriteMessageAsync($"Patched {KeyText.Format(key)}.");
        }

        if (result.Applied)
        {
            return ExitCodes.Success;
        }

        var position = result.PatchOperation is { } index ? $" (operation {index})" : "";
        await run.Terminal.WriteMessageAsync($"Nothing was written to {KeyText.Format(key)}: {Describe(result.Reason)}{position}.");
        return result.Reason == PatchResult.NotFoundReason ? ExitCodes.NotFound : ExitCodes.ConditionNotMet;
    }

    private static object ToJson(string key, PatchResult result) => new
    {
        Written = result.Applied,
        Key = key,
        Incremented = result.Incremented.Select(static number => JsonElement.Parse(number)),
        Values = result.Value is { } value ? new[] { value } : null,
        Etag = result.ETag,
        result.ExpiresAt,
        result.Reason,
        result.PatchOperation,
    };

    private static string Describe(string reason) => reason switch
    {
        PatchResult.NotFoundReason => "the key has no value",
        PatchResult.ConditionFailedReason => "the ETag does not match",
        PatchFailureReasons.TestFailed => "a test found a different value",
        PatchFailureReasons.BelowMin => "the result would be below the minimum",
        PatchFailureReasons.AboveMax => "the result would be above the maximum",
        PatchFailureReasons.MissingPath => "the path or its parent does not exist",
        PatchFailureReasons.WrongType => "the value at the path has the wrong type",
        PatchFailureReasons.Siblings => "the key has concurrent values. Inspect them with 'get', and replace them with 'put'",
        _ => $"the patch was rejected as '{reason}'",
    };
}
