using System.Globalization;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Authorization;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Changes keys on behalf of a page's user. Each method checks the user's permission and writes an audit entry, even if the user leaves the
/// page before it completes. A failure is thrown as a <see cref="DaprDynamoException"/>.
/// </summary>
/// <param name="keys">Writes keys.</param>
/// <param name="audit">The audit log.</param>
/// <param name="users">Identifies the current user.</param>
/// <param name="access">Checks the user's permissions.</param>
internal sealed class AuditedKeyWriter(KeyService keys, AuditLog audit, AuthenticationStateProvider users, IAuthorizationService access)
{
    private const int MaxConcurrentDeletes = 8;

    /// <summary>Whether the user may change keys.</summary>
    public async Task<bool> CanWriteAsync() =>
        (await access.AuthorizeAsync((await users.GetAuthenticationStateAsync()).User, Policies.ModifyPolicy)).Succeeded;

    /// <summary>Creates a key.</summary>
    /// <exception cref="KeyChangedException">The key already has a value.</exception>
    public Task CreateAsync(string key, JsonElement value) =>
        RunAuditedAsync($"create key {AuditLog.TruncateKey(key)}", () => CreateOrThrowAsync(key, value));

    /// <summary>Replaces the values that were read, with compare-and-swap.</summary>
    /// <exception cref="KeyChangedException">The key has changed since it was read.</exception>
    public Task SaveAsync(string key, JsonElement value, Versioned<JsonElement> read) =>
        RunAuditedAsync($"put key {AuditLog.TruncateKey(key)}", async () =>
        {
            if (await keys.TryReplaceAsync(key, value, read) is { Replaced: false } rejected)
            {
                throw new KeyChangedException(
                    $"Another client has changed the key {AuditLog.TruncateKey(key)} since it was read.", rejected.Current);
            }
        });

    /// <summary>Deletes a key unless it has changed since it was read.</summary>
    public Task DeleteAsync(
        string key, Versioned<JsonElement> read) => RunAuditedAsync($"delete key {AuditLog.TruncateKey(key)}", async () =>
    {
        if (!await keys.TryDeleteAsync(key, read))
        {
            throw new DaprDynamoException(
                $"The key {AuditLog.TruncateKey(key)} was not deleted, because another client has changed it. "
                + $"Review the new value and try again.");
        }
    });

    /// <summary>Undoes a delete by writing the key's previous values again, including all siblings.</summary>
    public Task RestoreAsync(
        string key, Versioned<JsonElement> read) => RunAuditedAsync($"restore key {AuditLog.TruncateKey(key)}", async () =>
    {
        if (!read.HasConflict)
        {
            await CreateOrThrowAsync(key, read.Value);
            return;
        }

        // Write every deleted sibling with the same vector clock, read before the delete. The writes are then concurrent, so all values
        // become siblings again.
        foreach (var value in read.Siblings)
        {
            await keys.PutAsync(key, value, read.Clock!, quorum: null);
        }
    });

    /// <summary>
    /// Copies a value to a new key, and then deletes it from the old key. A value that another client concurrently writes to the old key
    /// remains there.
    /// </summary>
    public Task RenameAsync(string key, string name, Versioned<JsonElement> read) =>
        RunAuditedAsync($"rename key {AuditLog.TruncateKey(key)} to {AuditLog.TruncateKey(name)}", async () =>
        {
            await CreateOrThrowAsync(name, read.Value);
            await keys.DeleteAsync(key, read.Clock, quorum: null);
        });

    /// <summary>Deletes a list of keys unconditionally.</summary>
    /// <param name="prefix">The keys' common prefix, for the audit entry.</param>
    /// <param name="names">The keys.</param>
    /// <param name="onDeleted">Called after each key is deleted, possibly from several threads.</param>
    /// <param name="cancellationToken">Cancels the remaining deletes. Deleted keys are not restored.</param>
    public async Task DeleteAllAsync(
        string prefix, IReadOnlyCollection<string> names, Action onDeleted, CancellationToken cancellationToken)
    {
        var deleted = 0;
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentDeletes, CancellationToken = cancellationToken };
        await RunAuditedAsync(
            $"delete keys with prefix {AuditLog.TruncateKey(prefix)}",
            () => Parallel.ForEachAsync(names, parallel, async (key, _) =>
            {
                await keys.DeleteAsync(key, clock: null, quorum: null);
                Interlocked.Increment(ref deleted);
                onDeleted();
            }),
            outcome => string.Create(CultureInfo.InvariantCulture, $"{outcome}: {deleted} of {names.Count} keys"));
    }

    private async Task CreateOrThrowAsync(string key, JsonElement value)
    {
        if (await keys.TryCreateAsync(key, value) is { Created: false } rejected)
        {
            throw new KeyChangedException($"The key {AuditLog.TruncateKey(key)} already has a value.", rejected.Current);
        }
    }

    private async Task RunAuditedAsync(string action, Func<Task> change, Func<string, string>? describeOutcome = null)
    {
        var user = (await users.GetAuthenticationStateAsync()).User;
        var outcome = "failed";
        try
        {
            if (!await CanWriteAsync())
            {
                throw new DaprDynamoException("You have read-only access.");
            }

            await change();
            outcome = "done";
        }
        catch (DaprDynamoException rejected)
        {
            outcome = rejected.Message;
            throw;
        }
        catch (OperationCanceledException)
        {
            outcome = "stopped";
            throw;
        }
        finally
        {
            // The audit entry is written for every outcome, including a rejection and a cancellation.
            await audit.WriteAsync(user, action, describeOutcome is null ? outcome : describeOutcome(outcome));
        }
    }
}
