using System.Security.Claims;
using DaprDynamo.Backup.Text;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Audit;

/// <summary>
/// The persistent log of user actions (<c>audit.jsonl</c>). A long-running action is written twice: at its start and with its outcome.
/// Failed authentications and TTL renewals have separate files, so that they cannot rotate users' actions out of the log. Thread-safe.
/// </summary>
public sealed class AuditLog(PortalOptions options, LiveCluster cluster, TimeProvider time, ILogger<AuditLog> logger) : IChangeSource
{
    /// <summary>The user name that is recorded for an unauthenticated caller.</summary>
    internal const string UnauthenticatedUser = "unknown";

    private const int MaxShownKeyLength = 80;
    private const int MaxUnauthenticatedEntries = 100;
    private const long MaxRenewalsFileSizeBytes = 1024 * 1024;

    private readonly DiskGate _disk = new("The audit log", time, logger);
    private readonly AuditFile _userActionsFile = new(options.EffectiveDataDirectory, "audit");
    private readonly AuditFile _failedAuthenticationsFile = new(options.EffectiveDataDirectory, "audit.strangers");
    private readonly AuditFile _ttlRenewalsFile = new(options.EffectiveDataDirectory, "audit.renewals", MaxRenewalsFileSizeBytes);
    private readonly ChangeNotifier _subscribers = new();
    private volatile AuditEntry? _lastWritten;

    /// <summary>The entry that was written last; null if none has been written since the portal started.</summary>
    public AuditEntry? LastWritten => _lastWritten;

    /// <inheritdoc/>
    public IDisposable Subscribe(Action onChanged) => _subscribers.Subscribe(onChanged);

    /// <summary>Records a user's action. If the disk fails or hangs, the entry goes to the portal's log instead.</summary>
    /// <param name="user">The principal of the request or page.</param>
    /// <param name="what">A description of the action, such as <c>leave node-2</c>.</param>
    /// <param name="outcome">A description of the result.</param>
    public Task WriteAsync(ClaimsPrincipal user, string what, string outcome)
    {
        return WriteAsync(NameOf(user), what, outcome, ClientOrigin.GetIpAddress(user));
    }

    /// <summary>Records an action by user name, for callers without a principal, such as the sign-in page.</summary>
    /// <param name="who">The user's name.</param>
    /// <param name="what">A description of the action.</param>
    /// <param name="outcome">A description of the result.</param>
    /// <param name="from">The client's IP address; null if unknown.</param>
    public Task WriteAsync(string who, string what, string outcome, string? from) =>
        WriteAsync(new AuditEntry(time.GetUtcNow(), who, what, outcome) { From = from });

    /// <summary>Records the start of a user's long-running action.</summary>
    /// <param name="user">The principal of the request or page.</param>
    /// <param name="what">A description of the action.</param>
    /// <param name="serializedAction">The action in a form that its tracker recognizes; see <see cref="AuditEntry.Watched"/>.</param>
    /// <returns>The entry to pass to <see cref="EndAsync"/>.</returns>
    public async Task<AuditEntry> BeginAsync(ClaimsPrincipal user, string what, string serializedAction)
    {
        var entry = new AuditEntry(time.GetUtcNow(), NameOf(user), what, "started")
        {
            From = ClientOrigin.GetIpAddress(user),
            Id = Guid.NewGuid().ToString("N"),
            Watched = serializedAction,
            Prefixes = FindPrefixesCovering([]),
        };
        await StoreAsync(entry);
        return entry;
    }

    /// <summary>Records the outcome of a long-running action.</summary>
    public Task EndAsync(AuditEntry started, string outcome)
    {
        return StoreAsync(started with { Outcome = outcome, EndedAt = time.GetUtcNow() });
    }

    /// <summary>
    /// Reads the most recent entries, newest first, without the texts that may name keys outside the portal's scope. It waits for a hanging
    /// disk, because an empty result would be wrong.
    /// </summary>
    /// <param name="count">The maximum number of entries.</param>
    public async Task<IReadOnlyList<AuditEntry>> ReadLatestAsync(int count)
    {
        var entries = await _disk.RunAsync(() => ReadLatest(count), usesDisk: true);
        var scope = cluster.Current.Scope;
        return [.. entries.Select(entry => (entry.Prefixes ?? KeyScope.All.Prefixes).All(scope.Allows) ? entry : Hide(entry))];
    }

    /// <summary>Reads the entries that await <see cref="EndAsync"/>, newest first. Nothing is hidden, as they are written again.</summary>
    internal async Task<IEnumerable<AuditEntry>> ReadPendingAsync() =>
        (await _disk.RunAsync(() => ReadLatest(int.MaxValue), usesDisk: true)).Where(entry => entry.IsPending);

    /// <summary>Truncates a long key for use in an entry.</summary>
    internal static string TruncateKey(string key) => TextExcerpt.Of(key, start: 0, MaxShownKeyLength).ToString();

    internal Task WriteAsync(AuditEntry entry) => StoreAsync(entry with { Prefixes = FindPrefixesCovering(entry.RequestedKeys) });

    private static string NameOf(ClaimsPrincipal user) => user.Identity?.Name ?? UnauthenticatedUser;

    private static AuditEntry Hide(AuditEntry entry) => entry with { What = KeyHiding.HiddenText, Outcome = "(hidden)", Prefixes = null };

    /// <summary>Returns <see cref="AuditEntry.Prefixes"/> for an action now. Pages act with the portal's own token.</summary>
    private IReadOnlyList<string>? FindPrefixesCovering(IReadOnlyList<string> requestedKeys) =>
        cluster.Current.Scope is { IsAll: false, Prefixes.Count: > 0 } scope && requestedKeys.All(scope.Allows) ? scope.Prefixes : null;

    private async Task StoreAsync(AuditEntry entry)
    {
        // Sign-ins and writes to the key API wait for their entries, so a hanging disk would otherwise block them all.
        var isAttempted = await _disk.RunUnlessStalledAsync(Attempt, usesDisk: true, CancellationToken.None);
        if (isAttempted)
        {
            _subscribers.Notify();
        }
        else
        {
            LogUnwritten(entry, "The disk is not responding.");
        }

        bool Attempt()
        {
            Append(entry);
            _lastWritten = entry;
            return true;
        }
    }

    private IReadOnlyList<AuditEntry> ReadLatest(int count)
    {
        try
        {
            var entries = _userActionsFile.Read()
                .Concat(_failedAuthenticationsFile.Read().TakeLast(MaxUnauthenticatedEntries))
                .Concat(_ttlRenewalsFile.Read().Select(entry => entry with { IsRenewal = true }));
            return [.. entries.Reverse().OrderByDescending(entry => entry.At).Take(count)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Failed to read the audit log: {Failure}", failure.Message);
            return [];
        }
    }

    private void Append(AuditEntry entry)
    {
        var file = entry switch
        {
            { IsRenewal: true } => _ttlRenewalsFile,
            { Who: UnauthenticatedUser } => _failedAuthenticationsFile,
            _ => _userActionsFile,
        };
        try
        {
            file.Append(entry);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            LogUnwritten(entry, failure.Message);
        }
    }

    private void LogUnwritten(AuditEntry entry, string failure) => logger.LogWarning(
        "Failed to write an audit log entry (user {Who}, action '{What}', outcome {Outcome}): {Failure}",
        entry.Who,
        entry.What,
        entry.Outcome,
        failure);
}
