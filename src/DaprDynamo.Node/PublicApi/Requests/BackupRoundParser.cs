using DaprDynamo.Cluster.Backups;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Access;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;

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

    internal static OrProblem<BackupRoundRequest> Parse(HttpRequest request)
    {
        var query = new QueryReader(request.QueryString);
        var prefix = query.ReadKey(KeyApi.PrefixParameter);
        var upTo = query.ReadKey(KeyApi.UpToParameter);
        var mayPause = query.ReadFlag(KeyApi.PauseParameter);
        if (query.Problem is { } invalid)
        {
            return invalid;
        }

        BackupPosition? from = null;
        if (query.Find(KeyApi.FromParameter) is { } text && !BackupPosition.TryParse(text, out from))
        {
            return Problem.BadRequest("'from' must be the 'position' of an earlier response.");
        }

        if ((mayPause, upTo, from) is (true, not null, _) or (true, _, null) or (_, not null, null))
        {
            return Problem.BadRequest("'upTo' and 'pause' each need 'from', and exclude each other.");
        }

        // Every round needs the right to pause, so that a caller without it learns that before it has listed all keys.
        var rights = request.HttpContext.GetRights();
        return rights.CheckPrefix(KeyRight.Write, prefix) is { } denial
            ? denial
            : new BackupRoundRequest(prefix, from, KeyApi.MaxPageSizeBytes)
            {
                UpTo = upTo,
                MayPause = mayPause,
                Client = rights.Client?.Name,
            };
    }
}
