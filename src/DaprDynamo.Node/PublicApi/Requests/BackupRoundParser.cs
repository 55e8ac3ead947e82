using DaprDynamo.Cluster.Backups;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Parses and authorizes a request to <see cref="KeyApi.BackupChangesPath"/>.</summary>
internal static class BackupRoundParser
{
    /// <summary>The query parameters, with their descriptions for the OpenAPI document.</summary>
    internal static readonly (string Name, string Description)[] Parameters =
    [
        (KeyApi.PrefixParameter, "The prefix of the backup's keys. The token must have the right to write all of them"),
        (KeyApi.FromParameter, "The previous round's 'position'. Omit it to get the first one, before you list the keys"),
        (KeyApi.UpToParameter, "While you list the keys: the last page's 'next'. Changes of later keys are skipped"),
        (KeyApi.PauseParameter, "After the listing: 'true' to pause writes briefly and get 'consistentAt', if few changes are left"),
    ];

    /// <returns>Either the request or the problem.</returns>
    internal static (BackupRoundRequest? Request, Problem? Problem) Parse(HttpRequest request)
    {
        if (!ListRequest.TryReadParameters(request.QueryString.Value, out var parameters, out var repeated))
        {
            return (null, Problem.BadRequest($"{OptionProblems.Quote(repeated)} must not be specified more than once."));
        }

        var (parsed, problem) = Parse(parameters);

        // Every round needs the right to pause, so that a caller without it learns that before it has listed all keys.
        problem ??= request.HttpContext.GetRights().CheckPrefix(KeyRight.Write, parsed!.Prefix);
        return problem is null ? (parsed! with { Client = PublicRequest.Of(request.HttpContext).Client?.Name }, null) : (null, problem);
    }

    private static (BackupRoundRequest? Request, Problem? Problem) Parse(Dictionary<string, string> parameters)
    {
        if (!ListRequest.TryReadKey(parameters, KeyApi.PrefixParameter, out var prefix))
        {
            return (null, ListRequest.BadKey(KeyApi.PrefixParameter));
        }

        if (!ListRequest.TryReadKey(parameters, KeyApi.UpToParameter, out var upTo))
        {
            return (null, ListRequest.BadKey(KeyApi.UpToParameter));
        }

        if (!ListRequest.TryReadFlag(parameters, KeyApi.PauseParameter, out var mayPause))
        {
            return (null, ListRequest.BadFlag(KeyApi.PauseParameter));
        }

        BackupPosition? from = null;
        if (parameters.GetValueOrDefault(KeyApi.FromParameter) is { } text && !BackupPosition.TryParse(text, out from))
        {
            return (null, Problem.BadRequest("'from' must be the 'position' of an earlier response."));
        }

        return (mayPause, upTo, from) is (true, not null, _) or (true, _, null) or (_, not null, null)
            ? (null, Problem.BadRequest("'upTo' and 'pause' each need 'from', and exclude each other."))
            : (new(prefix, from, KeyApi.MaxPageSizeBytes) { UpTo = upTo, MayPause = mayPause }, null);
    }
}
