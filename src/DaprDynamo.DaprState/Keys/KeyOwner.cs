using System.Text;
using System.Text.RegularExpressions;

namespace DaprDynamo.DaprState.Keys;

/// <summary>What assumes that nothing else writes a key.</summary>
public enum KeyOwner
{
    Workflow,
    Actor,
    Lock,
}

/// <summary>Recognizes the keys that have an owner. Nothing marks a lock in the store, so locks are recognized by convention.</summary>
public static partial class KeyOwners
{
    /// <summary>The size above which a value is not taken for the ID of a lock's holder, in bytes.</summary>
    public const int MaxLockValueSizeBytes = 320;

    [GeneratedRegex("(^|[/:|])locks?([/:|]|$)", RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture)]
    private static partial Regex LockName { get; }

    // The machine name, the process ID and a GUID, as the .NET client writes them.
    [GeneratedRegex("""^"[^/"]+/[0-9]+/[0-9a-f]{32}"$""")]
    private static partial Regex LockHolder { get; }

    /// <summary>Returns the owner of a key whose value is absent or unknown; null for none.</summary>
    public static KeyOwner? Of(string key) => DaprKey.Parse(key) switch
    {
        WorkflowKey => KeyOwner.Workflow,
        ActorKey => KeyOwner.Actor,
        ApplicationKey or null => LockName.IsMatch(key) ? KeyOwner.Lock : null,
    };

    /// <summary>Returns whether a key's value looks like that of a lock that is held.</summary>
    public static bool IsLock(string key, ReadOnlySpan<byte> json, bool expires) => expires && Of(key, json, expires) == KeyOwner.Lock;

    /// <summary>Returns the owner of a key that has a value; null for none.</summary>
    public static KeyOwner? Of(string key, ReadOnlySpan<byte> json, bool expires)
    {
        var byName = Of(key);
        if (byName is KeyOwner.Workflow or KeyOwner.Actor)
        {
            return byName;
        }

        var canBeLock = expires && json is [(byte)'"', ..] && json.Length <= MaxLockValueSizeBytes;
        return canBeLock && (byName is KeyOwner.Lock || LockHolder.IsMatch(Encoding.UTF8.GetString(json))) ? KeyOwner.Lock : null;
    }
}
