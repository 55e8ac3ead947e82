using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.History.Upgrades;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.Portal.History;

/// <summary>
/// Encodes the bodies of history entries as compressed JSON. Every settable property is stored under its name, so a new property needs no
/// change here, and an older entry reads it as its default. Renaming a property loses its stored values: keep the old name with
/// <see cref="JsonPropertyNameAttribute"/>.
/// </summary>
internal static class HistoryJson
{
    /// <summary>The properties that are not stored with their object: other entries hold them, or only the current value counts.</summary>
    internal static readonly HashSet<(Type Type, string Name)> StoredElsewhere =
    [
        (typeof(PortalSnapshot), nameof(PortalSnapshot.Activity)),
        (typeof(PortalSnapshot), nameof(PortalSnapshot.Events)),
        (typeof(PortalSnapshot), nameof(PortalSnapshot.Incidents)),
        (typeof(PortalSnapshot), nameof(PortalSnapshot.Traces)),
        (typeof(PortalSnapshot), nameof(PortalSnapshot.TraceSummary)),
        (typeof(ClusterSnapshot), nameof(ClusterSnapshot.Ring)),
        (typeof(ClusterSnapshot), nameof(ClusterSnapshot.Scope)),
        (typeof(ClusterHealth), nameof(ClusterHealth.Assessment)),
        (typeof(StatsResponse), nameof(StatsResponse.Requests)),
        (typeof(StatsResponse), nameof(StatsResponse.Hot)),
        (typeof(OperationStatsResponse), nameof(OperationStatsResponse.Latencies)),
    ];

    internal static JsonSerializerOptions Options { get; } = new()
    {
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter(), new LatencyDistributionConverter() },
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { SelectStoredProperties, OldEntries.AddConversions } },
    };

    internal static byte[] Encode<T>(T value)
    {
        using var body = new MemoryStream();
        using (var compressor = new ZLibStream(body, CompressionLevel.Optimal))
        {
            compressor.Write(JsonSerializer.SerializeToUtf8Bytes(value, Options));
        }

        return body.ToArray();
    }

    /// <summary>Decodes a body. Returns null if it is corrupt, so that one bad entry does not hide the others.</summary>
    internal static T? Decode<T>(byte[] body)
        where T : class
    {
        try
        {
            using var json = new ZLibStream(new MemoryStream(body), CompressionMode.Decompress);
            return JsonSerializer.Deserialize<T>(json, Options);
        }
        catch (Exception failure) when (failure is JsonException or InvalidDataException or IOException)
        {
            return null;
        }
    }

    /// <summary>Returns a hash for <see cref="NewEntry.Identities"/> that is the same in every process and release.</summary>
    internal static long Hash(ReadOnlySpan<byte> content) => BinaryPrimitives.ReadInt64LittleEndian(SHA256.HashData(content));

    /// <inheritdoc cref="Hash(ReadOnlySpan{byte})"/>
    internal static long Hash(FormattableString description) => Hash(Encoding.UTF8.GetBytes(FormattableString.Invariant(description)));

    private static void SelectStoredProperties(JsonTypeInfo type)
    {
        foreach (var property in type.Properties.ToList())
        {
            // A property that is required today may be missing from an entry of an earlier release.
            property.IsRequired = false;
            var isComputed = property is { Set: null, AssociatedParameter: null };
            if (isComputed || StoredElsewhere.Contains((type.Type, property.Name)))
            {
                type.Properties.Remove(property);
            }
        }
    }

    /// <summary>Stores a histogram as one array, in which each bucket's upper bound in milliseconds is followed by its count.</summary>
    private sealed class LatencyDistributionConverter : JsonConverter<LatencyDistribution>
    {
        public override LatencyDistribution Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            var numbers = JsonSerializer.Deserialize<double[]>(ref reader, options) ?? [];
            return LatencyDistribution.Of(
                Enumerable.Range(0, numbers.Length / 2).Select(bucket => (numbers[2 * bucket], (long)numbers[(2 * bucket) + 1])));
        }

        public override void Write(Utf8JsonWriter writer, LatencyDistribution value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Buckets.SelectMany(bucket => new[] { bucket.UpToMs, bucket.Count }).ToArray(), options);
    }
}
