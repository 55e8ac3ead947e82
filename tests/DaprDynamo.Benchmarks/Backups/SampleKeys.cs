using System.Text;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Backups;

/// <summary>
/// Generates the benchmark's keys from their numbers, so that a restored cluster can be checked without keeping them in memory. One key in
/// ten expires, and one in a hundred has two siblings, of which one expires.
/// </summary>
/// <param name="prefix">The prefix of the keys.</param>
/// <param name="count">The number of keys.</param>
/// <param name="valueSizeBytes">The approximate size of each value, in bytes of JSON.</param>
internal sealed class SampleKeys(string prefix, int count, int valueSizeBytes)
{
    private const int KeysPerGroup = 100;
    private const int ChangingKeyInGroup = 7;

    private readonly DateTimeOffset _firstExpiry = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeSeconds());

    internal string Prefix => prefix;

    internal int Count => count;

    internal IEnumerable<Entry> Entries => Enumerable.Range(0, count).Select(EntryOf);

    /// <summary>Returns whether the foreground load overwrites a key, so that its value in a backup is not known.</summary>
    internal static bool IsChanging(int number) => number % KeysPerGroup == ChangingKeyInGroup;

    /// <summary>Returns a random one of the keys that the foreground load uses.</summary>
    internal string PickChangingKey() => KeyOf((Random.Shared.Next(count / KeysPerGroup) * KeysPerGroup) + ChangingKeyInGroup);

    internal string PickKey() => KeyOf(Random.Shared.Next(count));

    internal Entry EntryOf(int number)
    {
        var random = new Random(number);
        var expiry = _firstExpiry.AddMilliseconds(number);
        var value = new EntryValue(NextValue(random), number % 10 == 0 ? expiry : null);
        return new Entry(KeyOf(number), number % KeysPerGroup == 0 ? [value, new EntryValue(NextValue(random))] : [value]);
    }

    private string KeyOf(int number) => Invariant($"{prefix}{number:000000000}");

    private RawJson NextValue(Random random) => new(Encoding.ASCII.GetBytes($"\"{random.GetHexString(Math.Max(8, valueSizeBytes - 2))}\""));
}
