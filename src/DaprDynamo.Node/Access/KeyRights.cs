using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.Access;

/// <summary>A right to keys. Each name is that of the setting that grants it.</summary>
internal enum KeyRight
{
    Read,

    /// <summary>Any change, including the renewal of an expiry. It includes <see cref="Read"/>.</summary>
    Write,
}

/// <summary>The keys that a caller of the key API may read and write.</summary>
internal sealed class KeyRights
{
    private readonly byte[][] _readable;
    private readonly byte[][] _writable;

    private KeyRights(NamedClient? client, byte[][] readable, byte[][] writable)
    {
        Client = client;
        _readable = readable;
        _writable = writable;
    }

    /// <summary>The rights of the API token, and of everyone if the node requires no token.</summary>
    internal static KeyRights Unrestricted { get; } = new(client: null, readable: [[]], writable: [[]]);

    /// <summary>Null for <see cref="Unrestricted"/>.</summary>
    internal NamedClient? Client { get; }

    /// <summary>The shortest prefix that the caller may read; null if there is none.</summary>
    internal string? ReadablePrefix => _readable.MinBy(static prefix => prefix.Length) is { } utf8 ? Encoding.UTF8.GetString(utf8) : null;

    internal static KeyRights Of(string name, ClientOptions client) =>
        new(new(name), [.. client.Read.Concat(client.Write).Select(ToUtf8)], [.. client.Write.Select(ToUtf8)]);

    /// <summary>Whether the right applies to a key, which is the same as applying to every key that starts with it.</summary>
    internal bool Allows(KeyRight right, ReadOnlySpan<byte> keyOrPrefix)
    {
        foreach (var granted in right == KeyRight.Write ? _writable : _readable)
        {
            if (keyOrPrefix.StartsWith(granted))
            {
                return true;
            }
        }

        return false;
    }

    internal bool CanReadAllOf(KeyRights other) => Array.TrueForAll(other._readable, prefix => Allows(KeyRight.Read, prefix));

    internal RightsResponse Describe() => new() { Client = Client?.Name, Read = ToText(_readable), Write = ToText(_writable) };

    private static List<string> ToText(byte[][] prefixes) => [.. prefixes.Select(Encoding.UTF8.GetString).Distinct(StringComparer.Ordinal)];

    private static byte[] ToUtf8(string prefix) => prefix == ClientOptions.AllKeys ? [] : Encoding.UTF8.GetBytes(prefix);
}
