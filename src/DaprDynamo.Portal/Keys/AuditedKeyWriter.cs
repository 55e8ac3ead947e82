using System.Text.Json;
using DaprDynamo.Backup.Edits;
using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.Text;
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
    PortalKeys keys,
    ReplicaReader replicas,
    AuditLog audit,
    AuthenticationStateProvider users,
    IAuthorizationService access,
    TimeProvider time)
{
    private const string DoneOutcome = "done";
    private const string StoppedOutcome = "stopped";
    private const int MaxRenameTries = 25;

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
    /// <param name="onWarning">Receives <see cref="OperatorWrites.Warning"/> at the end, if there is one.</param>
    /// <returns>The number of values that were left out, because they have expired since the delete.</returns>
    public async Task<int> RestoreAsync(string key, KeyState deleted, Action<string>? onWarning = null)
    {
        // The store keeps only the last of several equal values that are written with one clock, so the latest expiry is written last.
        var now = time.GetUtcNow();
        var read = deleted.Current;
        var unexpired = read.Siblings.Select((value, index) => new SiblingValue<JsonElement>(value, deleted.ExpiryOf(index)))
            .Where(sibling => sibling.ExpiresAt is null || sibling.ExpiresAt > now)
            .OrderBy(sibling => SiblingExpiries.SortKeyOf(sibling.ExpiresAt))
            .ToList();
        await RunOperatorWritesAsync($"restore key {AuditLog.TruncateKey(key)}", WriteAsync, onWarning);
        return read.Siblings.Count - unexpired.Count;

        async Task WriteAsync(OperatorWrites writes)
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

            if (current.Exists)
            {
                await writes.PutSiblingsAsync(key, unexpired, read.Clock!, CancellationToken.None);
                return;
            }

            var isRestored = await writes.TryRestoreSiblingsAsync(key, unexpired, read.Clock!, CancellationToken.None);
            if (!isRestored)
            {
                throw new DaprDynamoException(DescribeExisting(key));
            }
        }
    }

    /// <summary>
    /// Moves a key's current value and expiry to a new key, in one transaction. It has no fallback without a majority, because a copy
    /// followed by a delete can duplicate the value.
    /// </summary>
    public Task RenameAsync(string key, string newKey) =>
        RunAuditedAsync($"rename key {AuditLog.TruncateKey(key)} to {AuditLog.TruncateKey(newKey)}", async () =>
        {
            for (var tries = 1; tries <= MaxRenameTries; tries++)
            {
                var result = await TryRenameAsync(key, newKey);
                if (result.Committed)
                {
                    return;
                }

                if (result.RejectedKey == newKey)
                {
                    throw new DaprDynamoException(DescribeExisting(newKey));
                }

                await Task.Delay(Backoff.DelayAfterAttempts(tries), time);
            }

            throw new DaprDynamoException("The key was not renamed, because other clients keep changing it.");
        });

    /// <summary>Deletes all keys with a prefix, whatever values they have.</summary>
    /// <param name="onProgress">Receives the number of keys so far. After a failure, more may have been deleted.</param>
    /// <param name="onWarning">Receives <see cref="OperatorWrites.Warning"/> at the end, if there is one.</param>
    /// <param name="cancellationToken">Stops the delete after the request in flight. Deleted keys are not restored.</param>
    public Task DeleteAllAsync(string prefix, Action<long> onProgress, Action<string> onWarning, CancellationToken cancellationToken)
    {
        var count = 0L;
        return RunOperatorWritesAsync(
            $"delete keys with prefix {AuditLog.TruncateKey(prefix)}",
            writes => writes.DeleteAllUntilStoppedAsync(new(prefix), Report, cancellationToken),
            onWarning,
            outcome => $"{outcome}: {(outcome is DoneOutcome or StoppedOutcome ? "" : "at least ")}{CountText.OfKeys(count)}");

        void Report(long soFar)
        {
            count = soFar;
            onProgress(soFar);
        }
    }

    private async Task<TransactionResult> TryRenameAsync(string key, string newKey)
    {
        var read = await keys.GetStrongAsync(key);
        if (read.Siblings.Count != 1)
        {
            throw new DaprDynamoException(read.Exists
                ? "The key was not renamed, because it now has several values. Resolve the conflict first."
                : "The key was not renamed, because it has been deleted or has expired.");
        }

        if (read.ExpiresAt <= time.GetUtcNow())
        {
            throw ExpiryHasPassed();
        }

        try
        {
            return await keys.TryMoveAsync(key, read, newKey);
        }
        catch (DaprDynamoException failure) when (failure is { Outcome: OperationOutcome.Unknown, InnerException: not ArgumentException })
        {
            throw new DaprDynamoException(
                $"It is unknown whether the key was renamed. Its value is under one of the two names. {failure.Message}", cause: failure);
        }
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

    private static KeyChangedException AlreadyExists(string key, Versioned<JsonElement> current) => new(DescribeExisting(key), current);

    private static string DescribeExisting(string key) => $"The key {AuditLog.TruncateKey(key)} already has a value.";

    private Task RunOperatorWritesAsync(
        string action, Func<OperatorWrites, Task> change, Action<string>? onWarning, Func<string, string>? describeOutcome = null)
    {
        var writes = keys.BeginWrites();
        return RunAuditedAsync(action, ChangeAsync, Describe);

        async Task ChangeAsync()
        {
            try
            {
                await change(writes);
            }
            finally
            {
                if (writes.Warning is { } warning)
                {
                    onWarning?.Invoke(warning);
                }
            }
        }

        string Describe(string outcome) =>
            (describeOutcome?.Invoke(outcome) ?? outcome) + (writes.Warning is null ? "" : " (not linearizable)");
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
            outcome = DoneOutcome;
        }
        catch (DaprDynamoException rejected)
        {
            outcome = rejected.Message;
            throw;
        }
        catch (OperationCanceledException)
        {
            outcome = StoppedOutcome;
            throw;
        }
        finally
        {
            // The audit entry is written for every outcome, including a rejection and a cancellation.
            await audit.WriteAsync(user, action, describeOutcome is null ? outcome : describeOutcome(outcome));
        }
    }
}
