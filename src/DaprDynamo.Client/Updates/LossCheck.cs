using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>Checks, before a read-modify-write operation writes, that it keeps what its function does not touch.</summary>
internal static class LossCheck
{
    /// <summary>Checks the values that were read, and warns of members that the type does not know.</summary>
    /// <exception cref="NotSupportedException">The type has not read back what it stores.</exception>
    internal static void CheckRead(string key, IReadOnlyList<RawJson> stored, Type type, ValueWriter values)
    {
        foreach (var value in stored)
        {
            CheckReadBack(key, value, type, values.Json);
            WarnOfUnknownMembers(value, type, values);
        }
    }

    /// <exception cref="NotSupportedException">The type does not read back all that it has stored in the value.</exception>
    internal static void CheckReadBack(string key, RawJson stored, Type type, JsonSerializerOptions json)
    {
        if (ValueJson.FindLoss(key, stored, type, json) is { } member)
        {
            throw new NotSupportedException(
                $"The key '{key}' was not updated, because that would lose data. {member} is stored, but is not read back. Give a "
                + "property a public setter, a constructor parameter or [JsonInclude] with a setter, or exclude it with [JsonIgnore].");
        }
    }

    // Dropping a member is the ordinary way to retire it, so this is no error.
    private static void WarnOfUnknownMembers(RawJson stored, Type type, ValueWriter values)
    {
        var contract = ValueJson.ContractOf(stored, type, values.Json);
        if (contract.Kind == JsonTypeInfoKind.None || values.Log is not { IsEnabled: true } log)
        {
            return;
        }

        using var document = JsonDocument.Parse(stored.Utf8, ApiJson.DocumentOptions);
        StoredObjects.Visit(document.RootElement, contract, (members, declared, actual) =>
        {
            if (FindUnknownMember(members, declared, actual) is { } name)
            {
                log.WarnMembersDropped(actual.Type, name);
            }
        });
    }

    /// <returns>The name of a member with data that the type does not keep; null if there is none.</returns>
    private static string? FindUnknownMember(JsonElement stored, JsonTypeInfo declared, JsonTypeInfo actual)
    {
        var unknown = stored.EnumerateObject()
            .Where(static member => member.Value.ValueKind != JsonValueKind.Null)
            .Select(static member => member.Name)
            .FirstOrDefault(name => StoredObjects.FindProperty(actual, name) is null && !IsMetadata(name));
        return unknown is null || StoredObjects.HasExtensionData(actual) ? null : unknown;

        bool IsMetadata(string name) =>
            name is "$id" or "$ref" or "$type" || name == declared.PolymorphismOptions?.TypeDiscriminatorPropertyName;
    }
}
