using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Creates instances of any release's contract types by reflection, so that a new property or value needs no new test data.
/// </summary>
internal static class ContractSamples
{
    /// <summary>Returns the C# record types of a contracts assembly.</summary>
    internal static IEnumerable<Type> RecordsOf(Assembly contracts) =>
        contracts.GetExportedTypes().Where(type => !type.IsAbstract && type.GetMethod("<Clone>$") is not null);

    /// <summary>
    /// Returns instances that together cover every enum value, every derived type, and null for every nullable value type.
    /// </summary>
    internal static IEnumerable<object> Of(Type type)
    {
        var longestEnum = type.Assembly.GetExportedTypes().Where(other => other.IsEnum).Max(other => Enum.GetNames(other).Length);
        return Enumerable.Range(0, longestEnum + 1).Select(variant => Create(type, variant)!);
    }

    private static object? Create(Type type, int variant) => type switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } inner => variant == 0 ? null : Create(inner, variant),
        { IsEnum: true } => EnumValue(type, variant),
        { IsPrimitive: true } => Convert.ChangeType(1, type, CultureInfo.InvariantCulture),
        _ when type == typeof(string) => "text",
        _ when type == typeof(JsonElement) => JsonElement.Parse("[1]"),
        { Name: "RawJson" } => JsonSerializer.Deserialize("[1]", type),
        { IsValueType: true } => Activator.CreateInstance(type),
        { IsInterface: true, GenericTypeArguments: [var item] } => CreateList(item, variant),
        { GenericTypeArguments: [var key, var value] } => CreateDictionary(key, value, variant),
        _ => CreateRecord(type, variant),
    };

    // Picks a sample value of an enum. It skips 'Unknown', which nodes never send: only a deserializer produces it, for a name that it does
    // not recognize.
    private static object EnumValue(Type type, int variant)
    {
        var names = Array.FindAll(Enum.GetNames(type), name => name != "Unknown");
        return Enum.Parse(type, names[variant % names.Length]);
    }

    private static IList CreateList(Type item, int variant)
    {
        var list = (IList)Activator.CreateInstance(typeof(List<>).MakeGenericType(item))!;
        var isPolymorphic = item is { IsAbstract: true, IsInterface: false };
        foreach (var type in isPolymorphic ? RecordsOf(item.Assembly).Where(item.IsAssignableFrom) : [item])
        {
            list.Add(Create(type, variant));
        }

        return list;
    }

    private static IDictionary CreateDictionary(Type key, Type value, int variant)
    {
        var dictionary = (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(key, value))!;
        dictionary.Add(Create(key, variant)!, Create(value, variant));
        return dictionary;
    }

    private static object CreateRecord(Type type, int variant, bool isNestedInSameType = false)
    {
        var constructor = type.GetConstructors().Single();
        var record = constructor.Invoke([.. constructor.GetParameters().Select(parameter => Create(parameter.ParameterType, variant))]);
        foreach (var property in type.GetProperties().Where(property => property.CanWrite))
        {
            if (!property.PropertyType.GenericTypeArguments.Contains(type))
            {
                property.SetValue(record, Create(property.PropertyType, variant));
            }
            else if (!isNestedInSameType)
            {
                // A record that contains a list of its own type, such as the rows of a request, is nested one level deep.
                var rows = Array.CreateInstance(type, 1);
                rows.SetValue(CreateRecord(type, variant, isNestedInSameType: true), 0);
                property.SetValue(record, rows);
            }
        }

        return record;
    }
}
