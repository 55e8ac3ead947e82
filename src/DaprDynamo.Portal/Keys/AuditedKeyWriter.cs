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
/// <param name="replicas">Reads the expiry of each sibling.</param>
/// <param name="audit">The audit log.</param>
/// <param name="users">Identifies the current user.</param>
/// <param name="access">Checks the user's permissions.</param>
/// <param name="time">The clock that decides whether a copied value has already expired.</param>
internal sealed class AuditedKeyWriter(
    KeyService keys,
    ReplicaReader replicas,
    AuditLog audit,
    AuthenticationStateProvider users,
    IAuthorizationService access,
    TimeProvider time)
{
    private const int MaxConcurrentDeletes = 8;

    /// <summary>Whether the user may change keys.</summary>
    public async Task<bool> CanWriteAsync() =>
        (await access.AuthorizeAsync((await users.GetAuthenticationStateAsync()).User, Policies.ModifyPolicy)).Succeeded;

    /// <summary>Creates a key.</summary>
    /// <exception cref="KeyChangedException">The key already has a value.</exception>
    public Task CreateAsync(string key, JsonElement value, ExpiryChoice expiry) => RunAuditedAsync(
        $"create key {AuditLog.TruncateKey(key)}", () => CreateOrThrowAsync(key, value, expiry.ToValueExpiry(isNewKey: true)));

    /// <summary>Replaces the values that were shown, with compare-and-swap, or creates the key if it had none.</summary>
    /// <exception cref="KeyChangedException">The key has changed since it was read.</exception>
    public Task SaveAsync(string key, SaveRequest save, ExpiryChoice expiry)
    {
        var shown = save.Shown;
        if (!shown.Current.Exists)
        {
            return CreateAsync(key, save.Value, expiry);
        }

        return RunAuditedAsync($"put key {AuditLog.TruncateKey(key)}", async () =>
        {
            // Keeping a key's expiry means the latest expiry of its values, so a sibling that expires earlier needs an explicit time.
            if (save.KeptSibling is not { } sibling || shown.ExpiryOf(sibling) == shown.Current.ExpiresAt)
            {
                await ReplaceOrThrowAsync(key, save, expiry.ToValueExpiry(isNewKey: false));
                return;
            }

            // Read the expiry again, because a renewal changes no ETag.
            var latest = SiblingExpiries.Find(shown.Current, await replicas.ReadAsync(key, CancellationToken.None));
            await WriteWithExpiryAsync(latest?[sibling] ?? shown.ExpiryOf(sibling), own => ReplaceOrThrowAsync(key, save, own));
        });
    }

    /// <summary>Deletes a key unless it has changed since it was read.</summary>
    /// <returns>The deleted values with their current expiries, for <see cref="RestoreAsync"/>.</returns>
    public async Task<KeyState> DeleteAsync(string key, Versioned<JsonElement> read)
    {
        var deleted = new KeyState(read, []);
        await RunAuditedAsync($"delete key {AuditLog.TruncateKey(key)}", async () =>
        {
            // Read the expiry again, because a renewal changes no ETag and causes no event.
            var latest = await keys.GetAsync(key, quorum: null, CancellationToken.None);
            var copies = read.HasConflict ? await replicas.ReadAsync(key, CancellationToken.None) : [];
            deleted = new(latest.ETag == read.ETag ? read with { ExpiresAt = latest.ExpiresAt } : read, copies);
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

    /// <summary>Undoes a delete by writing the key's previous values again, each with its expiry.</summary>
    /// <returns>The number of values that were left out, because they have expired since the delete.</returns>
    public async Task<int> RestoreAsync(string key, KeyState deleted)
    {
        // The store keeps only the last of several equal values that are written with one clock, so the latest expiry is written last.
        var now = time.GetUtcNow();
        var read = deleted.Current;
        var unexpired = read.Siblings.Select((value, index) => (Value: value, Expiry: deleted.ExpiryOf(index)))
            .Where(sibling => sibling.Expiry is null || sibling.Expiry > now)
            .OrderBy(sibling => SiblingExpiries.SortKeyOf(sibling.Expiry))
            .ToList();
        await RunAuditedAsync($"restore key {AuditLog.TruncateKey(key)}", async () =>
        {
            if (unexpired.Count == 0)
            {
                throw ExpiryHasPassed();
            }

            if (!read.HasConflict)
            {
                await WriteWithExpiryAsync(read.ExpiresAt, expiry => CreateOrThrowAsync(key, read.Value, expiry));
                return;
            }

            // Do not add siblings to a value that another client has written since. An earlier attempt may have restored some values.
            var current = await keys.GetAsync(key, quorum: null, CancellationToken.None);
            if (!current.Siblings.All(value => read.Siblings.Any(old => JsonEquality.AreEqual(old, value))))
            {
                throw AlreadyExists(key, current);
            }

            // Write every deleted sibling with the same vector clock, read before the delete. The writes are then concurrent, so all values
            // become siblings again.
            foreach (var sibling in unexpired)
            {
                await keys.PutAsync(key, sibling.Value, read.Clock!, ValueExpiry.At(sibling.Expiry));
            }
        });
        return read.Siblings.Count - unexpired.Count;
    }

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

            await WriteWithExpiryAsync(read.ExpiresAt, expiry => CreateOrThrowAsync(newKey, read.Value, expiry));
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
    private async Task WriteWithExpiryAsync(DateTimeOffset? expiresAt, Func<ValueExpiry, Task> write)
    {
        if (expiresAt <= time.GetUtcNow())
        {
            throw ExpiryHasPassed();
        }

        await write(ValueExpiry.At(expiresAt));
    }

    private async Task CreateOrThrowAsync(string key, JsonElement value, ValueExpiry expiry)
    {
        var result = await keys.TryCreateAsync(key, value, expiry);
        if (!result.Created)
        {
            throw AlreadyExists(key, result.Current);
        }
    }

    private async Task ReplaceOrThrowAsync(string key, SaveRequest save, ValueExpiry expiry)
    {
        var result = await keys.TryReplaceAsync(key, save.Value, save.Shown.Current, expiry);
        if (!result.Replaced)
        {
            throw new KeyChangedException(
                $"Another client has changed the key {AuditLog.TruncateKey(key)} since it was read.", result.Current);
        }
    }

    private static DaprDynamoException ExpiryHasPassed() => new("Nothing was written, because the value's expiry has passed.");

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
