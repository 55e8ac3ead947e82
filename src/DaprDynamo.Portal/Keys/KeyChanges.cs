using System.Globalization;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Audit;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Components.Authorization;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Changes keys for the user of a page: asks whether the user may, and writes down what was done, also when the page is left meanwhile.
/// Everything ends with the answer or a <see cref="DaprDynamoException"/>.
/// </summary>
/// <param name="keys">Writes keys.</param>
/// <param name="audit">Who did what.</param>
/// <param name="users">Who the user is.</param>
/// <param name="access">What users may do.</param>
internal sealed class KeyChanges(KeyService keys, AuditLog audit, AuthenticationStateProvider users, IAuthorizationService access)
{
    private const int DeletesAtOnce = 8;

    /// <summary>Whether the user may change keys.</summary>
    public async Task<bool> AreAllowedAsync() => (await access.AuthorizeAsync((await users.GetAuthenticationStateAsync()).User, Policies.Change)).Succeeded;

    /// <summary>Writes a key's first value.</summary>
    /// <exception cref="KeyChangedException">It has one already.</exception>
    public Task CreateAsync(string key, JsonElement value) => DoAsync($"create key {AuditLog.Shorten(key)}", () => CreateOrRefuseAsync(key, value));

    /// <summary>Writes a value in place of what was read.</summary>
    /// <exception cref="KeyChangedException">The key holds something else now.</exception>
    public Task SaveAsync(string key, JsonElement value, Versioned<JsonElement> read) => DoAsync($"put key {AuditLog.Shorten(key)}", async () =>
    {
        if (await keys.TryReplaceAsync(key, value, read) is { Replaced: false } refused)
        {
            throw new KeyChangedException(
                $"Another client has changed the key {AuditLog.Shorten(key)} since it was read.", refused.Current);
        }
    });

    /// <summary>Deletes what was read, if the key still holds that.</summary>
    public Task DeleteAsync(string key, Versioned<JsonElement> read) => DoAsync($"delete key {AuditLog.Shorten(key)}", async () =>
    {
        if (!await keys.TryDeleteAsync(key, read))
        {
            throw new DaprDynamoException(
                $"The key {AuditLog.Shorten(key)} was not deleted, because another client has changed it. "
                + $"Review the new value and try again.");
        }
    });

    /// <summary>Brings back what was deleted: all its values, when there were several.</summary>
    public Task RestoreAsync(string key, Versioned<JsonElement> read) => DoAsync($"restore key {AuditLog.Shorten(key)}", async () =>
    {
        if (!read.HasConflict)
        {
            await CreateOrRefuseAsync(key, read.Value);
            return;
        }

        // With the clock from before the deletion none of them knows of the others, as before.
        foreach (var value in read.Siblings)
        {
            await keys.PutAsync(key, value, read.Clock!, quorum: null);
        }
    });

    /// <summary>Copies a value to another key that has none, and deletes the first. What others write to the first meanwhile stays there.</summary>
    public Task RenameAsync(string key, string name, Versioned<JsonElement> read) => DoAsync($"rename key {AuditLog.Shorten(key)} to {AuditLog.Shorten(name)}", async () =>
    {
        await CreateOrRefuseAsync(name, read.Value);
        await keys.DeleteAsync(key, read.Clock, quorum: null);
    });

    /// <summary>Deletes many keys, whatever they hold.</summary>
    /// <param name="prefix">What they begin with.</param>
    /// <param name="names">The keys.</param>
    /// <param name="tell">Told of every key that is deleted. Called from several threads.</param>
    /// <param name="cancellationToken">Stops; what is deleted stays deleted.</param>
    public async Task DeleteAllAsync(string prefix, IReadOnlyCollection<string> names, Action tell, CancellationToken cancellationToken)
    {
        var deleted = 0;
        await DoAsync(
            $"delete keys with prefix {AuditLog.Shorten(prefix)}",
            () => Parallel.ForEachAsync(names, new ParallelOptions { MaxDegreeOfParallelism = DeletesAtOnce, CancellationToken = cancellationToken }, async (key, _) =>
            {
                await keys.DeleteAsync(key, clock: null, quorum: null);
                Interlocked.Increment(ref deleted);
                tell();
            }),
            outcome => string.Create(CultureInfo.InvariantCulture, $"{outcome}: {deleted} of {names.Count} keys"));
    }

    private async Task CreateOrRefuseAsync(string key, JsonElement value)
    {
        if (await keys.TryCreateAsync(key, value) is { Created: false } refused)
        {
            throw new KeyChangedException($"The key {AuditLog.Shorten(key)} already has a value.", refused.Current);
        }
    }

    private async Task DoAsync(string what, Func<Task> change, Func<string, string>? tellOutcome = null)
    {
        var user = (await users.GetAuthenticationStateAsync()).User;
        var outcome = "failed";
        try
        {
            if (!await AreAllowedAsync())
            {
                throw new DaprDynamoException("You have read-only access.");
            }

            await change();
            outcome = "done";
        }
        catch (DaprDynamoException refused)
        {
            outcome = refused.Message;
            throw;
        }
        catch (OperationCanceledException)
        {
            outcome = "stopped";
            throw;
        }
        finally
        {
            // Whatever comes of it, and before anything else can fail.
            await audit.WriteAsync(user, what, tellOutcome is null ? outcome : tellOutcome(outcome));
        }
    }
}
