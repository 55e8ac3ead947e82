using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Diagnostics;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Warns if a value, at any depth, is declared as a base type and is therefore stored without its own properties. It does not throw,
/// because an application may rely on that.
/// </summary>
internal static class HiddenMembers
{
    // Clients share contracts, and a callback receives only the value. Serialization is synchronous, so the thread identifies the client.
    [ThreadStatic]
    private static ClientLog? _logOfThread;

    internal static void Amend(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || contract.Type.IsSealed
            || EmptyContracts.OnlySerializes(contract.OriginatingResolver))
        {
            return;
        }

        var ownCallback = contract.OnSerializing;
        var hiddenByType = new ConcurrentDictionary<Type, string?>();
        contract.OnSerializing = value =>
        {
            ownCallback?.Invoke(value);
            var actual = value.GetType();
            var hidden = actual == contract.Type ? null : hiddenByType.GetOrAdd(actual, FindHiddenProperty, contract);
            if (hidden is not null)
            {
                _logOfThread?.WarnMembersHidden(actual, contract.Type, hidden);
            }
        };
    }

    /// <summary>Serializes a value, and sends the warnings of the amended contracts to a log.</summary>
    internal static byte[] Serialize<T>(T value, JsonTypeInfo contract, ClientLog? log)
    {
        var outer = _logOfThread;
        _logOfThread = log;
        try
        {
            return contract is JsonTypeInfo<T> typed
                ? JsonSerializer.SerializeToUtf8Bytes(value, typed)
                : JsonSerializer.SerializeToUtf8Bytes(value, contract);
        }
        finally
        {
            _logOfThread = outer;
        }
    }

    /// <returns>The name of a property that only the derived type has; null if there is none.</returns>
    private static string? FindHiddenProperty(Type actual, JsonTypeInfo declared)
    {
        var known = declared.Properties.Select(static property => (property.AttributeProvider as MemberInfo)?.Name)
            .Concat(TypeMembers.PublicPropertiesOf(declared.Type).Select(static property => property.Name));
        return TypeMembers.PublicPropertiesOf(actual).Select(static property => property.Name).Except(known).FirstOrDefault();
    }
}
