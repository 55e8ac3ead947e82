using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>The result of a patch or an increment. A new instance without properties means that it was applied.</summary>
public sealed record PatchResult
{
    /// <summary>The <see cref="Reason"/> if the key has no value, and <see cref="PatchOptions.CreateIfMissing"/> is false.</summary>
    public const string NotFoundReason = "not-found";

    /// <summary>The <see cref="Reason"/> if the key does not have the required ETag.</summary>
    public const string ConditionFailedReason = "condition-failed";

    /// <summary>True if the whole patch took effect; false if it was rejected, and changed nothing.</summary>
    [MemberNotNullWhen(false, nameof(Reason))]
    public bool Applied => Reason is null;

    /// <summary>
    /// Which of the caller's conditions was not met: a test or a limit (see <see cref="PatchFailureReasons"/>),
    /// <see cref="NotFoundReason"/> or <see cref="ConditionFailedReason"/>. Null if the patch was applied. Any other failure throws.
    /// </summary>
    public string? Reason { get; init; }

    /// <summary>The position in the patch, from 0, of the operation that was rejected; null if no single operation was.</summary>
    public int? PatchOperation { get; init; }

    /// <summary>
    /// The result of each increment, in order; empty after a rejection. The numbers are text, such as <c>-12.5</c>, because they can have
    /// 38 digits. <see cref="GetInt64"/> and <see cref="GetDecimal"/> convert them.
    /// </summary>
    public IReadOnlyList<string> Incremented { get; init; } = [];

    /// <summary>
    /// The whole value after the patch. Null after a rejection, in a batch or transaction, sometimes after a retry, and if the values of
    /// <see cref="DaprDynamoClientOptions.CombineRequests">combined calls</see> exceed 4 MiB together.
    /// </summary>
    public JsonElement? Value { get; init; }

    /// <summary>The key's ETag after the patch; null after a rejection, or if the same transaction wrote the key again.</summary>
    public string? ETag { get; init; }

    /// <summary>When the key expires; null if it never does, or after a rejection.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>
    /// The time until the key expires by the cluster's clock, rounded up to whole seconds, also after a rejection. Null if it never
    /// expires, or the node has not reported it.
    /// </summary>
    public TimeSpan? ExpiresIn { get; init; }

    internal string Key { get; init; } = "";

    internal JsonSerializerOptions Json { get; init; } = ApiJson.Options;

    /// <summary>Returns the result of an increment as an integer. It never rounds.</summary>
    /// <param name="index">The position among the patch's increments, from 0.</param>
    /// <exception cref="InvalidOperationException">The patch was rejected.</exception>
    /// <exception cref="ArgumentOutOfRangeException">The patch has no such increment.</exception>
    /// <exception cref="OverflowException">The type cannot hold the number exactly. The patch was still applied.</exception>
    public long GetInt64(int index = 0)
    {
        var text = GetIncremented(index);
        var isExact = long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number);
        return isExact ? number : throw CreateOverflowException("long");
    }

    /// <summary>Returns the result of an increment as a decimal. It never rounds.</summary>
    /// <inheritdoc cref="GetInt64"/>
    public decimal GetDecimal(int index = 0)
    {
        var text = GetIncremented(index);
        var isInRange = decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number);

        // Parsing silently rounds to 28 or 29 digits, so format the number again to detect a loss of precision.
        return isInRange && number.ToString(CultureInfo.InvariantCulture) == text ? number : throw CreateOverflowException("decimal");
    }

    /// <summary>Deserializes <see cref="Value"/> with the client's serializer options.</summary>
    /// <returns>False if the result has no value. Any call can be retried, so be prepared to read the key instead.</returns>
    /// <exception cref="JsonException">The value is not a <typeparamref name="T"/>.</exception>
    public bool TryGetValue<T>([MaybeNullWhen(false)] out T value)
    {
        value = Value is { } element ? ValueJson.For(Json).Deserialize<T>(Key, new(CompactJson.Of(element))) : default;
        return Value is not null;
    }

    private static OverflowException CreateOverflowException(string type) =>
        new($"The increment was applied, but a {type} cannot hold its result exactly. Read it from {nameof(Incremented)}.");

    private string GetIncremented(int index) => Applied
        ? Incremented[index]
        : throw new InvalidOperationException($"The patch was rejected ({Reason}). Check {nameof(Applied)} before you read a number.");
}
