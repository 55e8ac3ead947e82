using Setting = System.Collections.Generic.KeyValuePair<string, string?>;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// The settings of several secret files. If files conflict in a client's list, only the values in all of them count. Any of the files may
/// be a stale copy, and neither its name nor its age proves which, so a value that one of them has lost is revoked.
/// </summary>
/// <param name="Settings">The settings that take effect.</param>
/// <param name="ListConflicts">One message for each list of a client in which files conflict.</param>
/// <param name="HostConflict">The first conflict in another setting, which has no safe value; null if there is none.</param>
internal sealed record SecretMerge(Dictionary<string, string?> Settings, IReadOnlyList<string> ListConflicts, string? HostConflict)
{
    private static readonly StringComparer KeyComparer = StringComparer.OrdinalIgnoreCase;

    internal static SecretMerge Of(IEnumerable<SecretFile> files)
    {
        var entries = files.SelectMany(static file => file.Settings, static (file, setting) => new Entry(file, setting)).ToList();
        var settings = entries.DistinctBy(static entry => entry.Key, KeyComparer)
            .ToDictionary(static entry => entry.Key, static entry => entry.Setting.Value, KeyComparer);
        var entriesByKey = entries.ToLookup(static entry => entry.Key, KeyComparer);
        List<string> conflicts = [];
        foreach (var client in entries.Where(static entry => entry.List is not null).GroupBy(static entry => entry.Client, KeyComparer))
        {
            // A client without settings has no values in any list.
            var lists = client.GroupBy(static entry => entry.List!, KeyComparer)
                .Select(list => (list.Key, Setters: (List<Entry>)[.. list, .. entriesByKey[client.Key]])).ToList();
            var contested = lists.FindAll(static list => AreInConflict(list.Key, list.Setters));
            conflicts.AddRange(
                contested.Select(static list => $"{Describe(list.Key, list.Setters)}, so only the values in all of them count"));

            // JSON files that conflict in one list are versions of the whole client, so a list that one of them omits is empty there.
            var copies = contested.SelectMany(static list => list.Setters).Select(static entry => entry.File)
                .Where(static file => file.IsJson).Distinct().ToList();
            foreach (var (key, setters) in lists)
            {
                var omitting = copies.FindAll(file => !setters.Exists(entry => entry.File == file));
                List<Entry> versions = omitting.Count < copies.Count
                    ? [.. setters, .. omitting.Select(file => new Entry(file, new(key, "")))]
                    : setters;
                if (AreInConflict(key, versions))
                {
                    Intersect(key, versions, settings);
                }
            }
        }

        var hostConflict = entriesByKey.FirstOrDefault(static setters => setters.Count() > 1 && SecretFile.IsHostSetting(setters.Key));
        return new(settings, conflicts, hostConflict is null ? null : Describe(hostConflict.Key, hostConflict));
    }

    // Files that set different items, such as Tokens__0 and Tokens__1, form one list together.
    private static bool AreInConflict(string list, List<Entry> setters) =>
        setters.Exists(entry => entry.File.Path != setters[0].File.Path)
        && (setters.Exists(entry => !entry.IsItemOf(list))
            || setters.CountBy(static entry => entry.Key, KeyComparer).Any(static uses => uses.Value > 1));

    private static void Intersect(string list, List<Entry> setters, Dictionary<string, string?> settings)
    {
        // The files with one value each count as one version of the list.
        var common = setters.GroupBy(static entry => entry.File.IsJson ? entry.File.Path : "", StringComparer.Ordinal)
            .Select(version => version.Where(entry => entry.IsItemOf(list)).Select(static entry => entry.Setting.Value).ToList())
            .Aggregate(static (kept, values) => [.. kept.Intersect(values, StringComparer.Ordinal)]);
        setters.ForEach(entry => settings.Remove(entry.Key));
        if (common.Count == 0)
        {
            // Without this key, an empty list would not replace the environment's.
            settings[list] = "";
        }

        foreach (var (index, value) in common.Index())
        {
            settings[$"{list}:{index}"] = value;
        }
    }

    private static string Describe(string key, IEnumerable<Entry> setters) =>
        $"'{key}' is set by {string.Join(" and ", setters.Select(static entry => $"'{entry.File.Path}'").Distinct())}";

    private sealed record Entry(SecretFile File, Setting Setting)
    {
        internal string Key => Setting.Key;

        /// <summary>The key of the client's list that the setting belongs to; null for any other setting.</summary>
        internal string? List { get; } =
            Setting.Key.Split(':') is { Length: > 3 } parts && !SecretFile.IsHostSetting(Setting.Key) ? string.Join(':', parts[..4]) : null;

        internal string Client => List![..List!.LastIndexOf(':')];

        internal bool IsItemOf(string list) => Key.Length > list.Length;
    }
}
