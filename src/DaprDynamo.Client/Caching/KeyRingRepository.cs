using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Xml.Linq;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace DaprDynamo.Client.Caching;

/// <summary>
/// Stores the data-protection key ring under one key, as an array of XML strings: <c>["&lt;key id=...&gt;...&lt;/key&gt;"]</c>. Strong
/// reads let an instance see every key that another instance has added, and compare-and-swap keeps concurrent additions from overwriting
/// each other.
/// </summary>
internal sealed class KeyRingRepository(DaprDynamoClient client, string storeKey) : IXmlRepository
{
    private const int MaxTries = 100;

    // The errors on which a strong read falls back to an eventually consistent read. A strong read needs a majority of the key's replicas.
    private static readonly string[] ProblemTypesThatAllowFallback = [ProblemTypes.NoMajority, ProblemTypes.QuorumNotReached];

    // The read quorums to try, in order, if the strong read of the data-protection keys fails: first the cluster's default (null), then a
    // single node, because two of three nodes may be down.
    private static readonly int?[] FallbackQuorums = [null, 1];

    private ClientTelemetry Telemetry => client.KeyConnection.Telemetry;

    public IReadOnlyCollection<XElement> GetAllElements() =>
        [.. BlockingCall.Run(() => Telemetry.ObserveAsync("KeyRingGet", storeKey, ReadWithFallbackAsync)).Select(XElement.Parse)];

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var xml = element.ToString(SaveOptions.DisableFormatting);
        BlockingCall.Run(() => Telemetry.ObserveAsync("KeyRingAdd", storeKey, () => AppendKeyXmlAsync(xml)));
    }

    private async Task AppendKeyXmlAsync(string added)
    {
        for (var tries = 1; ; tries++)
        {
            var (keys, tag) = await ReadAsync().ConfigureAwait(false);
            var value = Serialize([.. keys, added]);
            var write = tag is null
                ? KeyRequest.CreateIfAbsent(storeKey, value, quorum: null, ValueExpiry.Never)
                : new KeyRequest(HttpMethod.Put, storeKey, Quorum: null) { Value = value, IfMatch = tag };
            using var response = await SendAsync(write).ConfigureAwait(false);
            if (response.Status is HttpStatusCode.OK or HttpStatusCode.Created)
            {
                return;
            }

            // Throw unless the write failed with a conflict and tries remain. A conflict means that another instance of the application has
            // added a data-protection key since the read, so the loop reads the keys again and retries.
            if (response.Status is not (HttpStatusCode.PreconditionFailed or HttpStatusCode.Conflict) || tries == MaxTries)
            {
                throw response.ToException();
            }

            await Task.Delay(Backoff.DelayAfterAttempts(tries), BlockingCall.TimersOf(TimeProvider.System)).ConfigureAwait(false);
        }
    }

    private KeyRequest StrongReadRequest => KeyRequest.Read(storeKey, ReadConsistency.Strong, quorum: null);

    private async Task<IReadOnlyList<string>> ReadWithFallbackAsync()
    {
        using var strong =
            await SendAsync(StrongReadRequest with { ProblemTypesHandledByCaller = ProblemTypesThatAllowFallback }).ConfigureAwait(false);
        if (!ProblemTypesThatAllowFallback.Contains(strong.ProblemType))
        {
            return ParseKeys(strong);
        }

        foreach (var quorum in FallbackQuorums)
        {
            var read = KeyRequest.Read(
                storeKey, ReadConsistency.Eventual, quorum) with
            { ProblemTypesHandledByCaller = ProblemTypesThatAllowFallback };
            using var response = await SendAsync(read).ConfigureAwait(false);
            if (response.Status == HttpStatusCode.OK)
            {
                client.KeyConnection.Log.WarnKeyRingReadFellBackToEventual(strong.ToException());
                return ParseKeys(response);
            }
        }

        // The fallback reads found no data-protection keys, so retry the strong read until the timeout. Only a strong read can prove that
        // there are none: an eventually consistent "not found" may come from nodes that never stored the keys, and acting on it would
        // invalidate every cookie.
        return (await ReadAsync().ConfigureAwait(false)).Keys;
    }

    private async Task<(IReadOnlyList<string> Keys, EntityTagHeaderValue? Tag)> ReadAsync()
    {
        using var response = await SendAsync(StrongReadRequest).ConfigureAwait(false);
        return (ParseKeys(response), response.Tag);
    }

    private Task<KeyResponse> SendAsync(KeyRequest request) => client.KeyConnection.SendIdempotentAsync(request, CancellationToken.None);

    private IReadOnlyList<string> ParseKeys(KeyResponse response)
    {
        if (response.IsNotFound)
        {
            return [];
        }

        if (response.Status != HttpStatusCode.OK)
        {
            throw response.ToException();
        }

        // Parse all of the store key's values, and use the data-protection keys from all of them. There can be several values (siblings) if
        // another program has made an unconditional write.
        var values = response.ReadRawValues().Select(static value => JsonElement.Parse(value.Utf8.Span, ApiJson.DocumentOptions)).ToList();
        return values.TrueForAll(IsArrayOfStrings)
            ? [.. values.SelectMany(static value => value.EnumerateArray()).Select(static key => key.GetString()!)
                .Distinct(StringComparer.Ordinal)]
            : throw new DaprDynamoException(
                $"The key '{storeKey}' does not contain data-protection keys. Pass a different storeKey to PersistKeysToDaprDynamo.");
    }

    private static bool IsArrayOfStrings(JsonElement value) =>
        value.ValueKind == JsonValueKind.Array && value.EnumerateArray().All(static item => item.ValueKind == JsonValueKind.String);

    private static RawJson Serialize(IReadOnlyList<string> keys) => JsonParts.Write(writer =>
    {
        writer.WriteStartArray();
        foreach (var key in keys)
        {
            writer.WriteStringValue(key);
        }

        writer.WriteEndArray();
    });
}
