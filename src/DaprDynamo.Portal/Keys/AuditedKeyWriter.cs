using System.Globalization;
using System.Net;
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
/// <param name="time">The clock that decides whether a copied value has already expired.</param>
internal sealed class AuditedKeyWriter(
    KeyService keys, AuditLog audit, AuthenticationStateProvider users, IAuthorizationService access, TimeProvider time)
{
    private const int MaxConcurrentDeletes = 8;

    /// <summary>Whether the user may change keys.</summary>
    public async Task<bool> CanWriteAsync() =>
        (await access.AuthorizeAsync((await users.GetAuthenticationStateAsync()).User, Policies.ModifyPolicy)).Succeeded;

    /// <summary>Creates a key.</summary>
    /// <exception cref="KeyChangedException">The key already has a value.</exception>
    public Task CreateAsync(string key, JsonElement value, ExpiryChoice expiry) => RunAuditedAsync(
        $"create key {AuditLog.TruncateKey(key)}", () => CreateOrThrowAsync(key, value, expiry.ToValueExpiry(isNewKey: true)));

    /// <summary>Replaces the values that were read, with compare-and-swap.</summary>
    /// <exception cref="KeyChangedException">The key has changed since it was read.</exception>
    public Task SaveAsync(string key, JsonElement value, Versioned<JsonElement> read, ExpiryChoice expiry) =>
        RunAuditedAsync($"put key {AuditLog.TruncateKey(key)}", async () =>
        {
            var result = await keys.TryReplaceAsync(key, value, read, expiry.ToValueExpiry(isNewKey: false));
            if (!result.Replaced)
            {
                throw new KeyChangedException(
                    $"Another client has changed the key {AuditLog.TruncateKey(key)} since it was read.", result.Current);
            }
        });

    /// <summary>Deletes a key unless it has changed since it was read.</summary>
    /// <returns>The deleted values with their latest expiry, for <see cref="RestoreAsync"/>.</returns>
    public async Task<Versioned<JsonElement>> DeleteAsync(string key, Versioned<JsonElement> read)
    {
        var deleted = read;
        await RunAuditedAsync($"delete key {AuditLog.TruncateKey(key)}", async () =>
        {
            // Read the expiry again, because a renewal changes no ETag and causes no event.
            var latest = await keys.GetAsync(key, quorum: null, CancellationToken.None);
            deleted = latest.ETag == read.ETag ? read with { ExpiresAt = latest.ExpiresAt } : read;
            var isDeleted = await keys.TryDeleteAsync(key, read);
            if (!isDeleted)
            {
                throw new DaprDynamoException(
                    $"The key {AuditLog.TruncateKey(key)} was not deleted, because another client has changed it. "
                    + "Review the new value and try again.");
            }
        });
        return deleted;
    }

    /// <summary>Undoes a delete by writing the key's previous values again, including all siblings and the expiry.</summary>
    public Task RestoreAsync(string key, Versioned<JsonElement> deleted) =>
        RunAuditedAsync($"restore key {AuditLog.TruncateKey(key)}", async () =>
        {
            if (!deleted.HasConflict)
            {
                await WriteWithExpiryOfAsync(deleted, expiry => CreateOrThrowAsync(key, deleted.Value, expiry));
                return;
            }

            // Do not add siblings to a value that another client has written since. An earlier attempt may have restored some values.
            var current = await keys.GetAsync(key, quorum: null, CancellationToken.None);
            if (!current.Siblings.All(value => deleted.Siblings.Any(old => JsonEquality.AreEqual(old, value))))
            {
                throw AlreadyExists(key, current);
            }

            // Write every deleted sibling with the same vector clock, read before the delete. The writes are then concurrent, so all values
            // become siblings again.
            foreach (var value in deleted.Siblings)
            {
                await WriteWithExpiryOfAsync(deleted, expiry => keys.PutAsync(key, value, deleted.Clock!, expiry));
            }
        });

    /// <summary>
    /// Copies a key's current value and expiry to a new key, and then deletes that value from the old key. A value that another client
    /// concurrently writes to the old key remains there.
    /// </summary>
    public Task RenameAsync(string key, string newKey) =>
        RunAuditedAsync($"rename key {AuditLog.TruncateKey(key)} to {AuditLog.TruncateKey(newKey)}", async () =>
        {
            var read = await keys.GetAsync(key, quorum: null, CancellationToken.None);
            if (read.Siblings.Count != 1)
            {
                throw new DaprDynamoException(read.Exists
                    ? "The key was not renamed, because it now has several values. Resolve the conflict first."
                    : "The key was not renamed, because it has been deleted or has expired.");
            }

            await WriteWithExpiryOfAsync(read, expiry => CreateOrThrowAsync(newKey, read.Value, expiry));
            try
            {
                await keys.DeleteAsync(key, read.Clock, quorum: null);
            }
            catch (DaprDynamoException failure)
            {
                throw new DaprDynamoException(
                    $"The value was copied to the new key, but the old key may still exist. {failure.Message}", cause: failure);
            }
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

    /// <summary>Writes a copy of a value, so that the copy expires when the original does.</summary>
    private async Task WriteWithExpiryOfAsync(Versioned<JsonElement> original, Func<ValueExpiry, Task> write)
    {
        var remaining = original.ExpiresAt - time.GetUtcNow();
        if (remaining <= TimeSpan.Zero)
        {
            throw new DaprDynamoException("Nothing was written, because the value's expiry has passed.");
        }

        try
        {
            await write(ValueExpiry.At(original.ExpiresAt));
        }
        catch (DaprDynamoRequestException rejected) when (rejected.Status == HttpStatusCode.BadRequest && remaining is not null)
        {
            // Nodes of release 0.2.0 accept only a time to live. If something else was invalid, this attempt reports it.
            await write(ValueExpiry.After(remaining.Value));
        }
    }

    private async Task CreateOrThrowAsync(string key, JsonElement value, ValueExpiry expiry)
    {
        var result = await keys.TryCreateAsync(key, value, expiry);
        if (!result.Created)
        {
            throw AlreadyExists(key, result.Current);
        }
    }

    private static KeyChangedException AlreadyExists(string key, Versioned<JsonElement> current) =>
        new($"The key {AuditLog.TruncateKey(key)} already has a value.", current);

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
