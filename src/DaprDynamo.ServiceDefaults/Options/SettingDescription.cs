using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Xml.Linq;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>A setting as its XML documentation describes it: the source of <c>--help</c> and of the settings pages.</summary>
/// <param name="Key">The configuration key, such as <c>Dynamo:NodeId</c>. For a list, the key of the first element (<c>:0</c>).</param>
/// <param name="Type">The kind of value: text, a list, a number or its unit, true or false, or the names of an enum.</param>
/// <param name="Default">Value when it is not set; empty for none.</param>
/// <param name="Range">The minimum and maximum value; empty if the property has no range attribute.</param>
/// <param name="Summary">The setting's description, with code in backticks; empty if the XML documentation file is missing.</param>
public sealed record SettingDescription(string Key, string Type, string Default, string Range, string Summary)
{
    /// <summary>Describes the bindable properties of an options type, in declaration order.</summary>
    public static IReadOnlyList<SettingDescription> OfOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions>(
        string section)
        where TOptions : new() => [.. OfSection(section, typeof(TOptions), ReadXmlSummaries(typeof(TOptions).Assembly))];

    /// <summary>Describes settings that have no options type. Each public constant of the given class holds one setting's key.</summary>
    public static IReadOnlyList<SettingDescription> FromKeyConstants(
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicFields)] Type constantsClass)
    {
        var documentation = ReadXmlSummaries(constantsClass.Assembly);
        return
        [
            .. constantsClass.GetFields(BindingFlags.Public | BindingFlags.Static)
                .Where(field => field.IsLiteral)
                .Select(field => new SettingDescription(
                    (string)field.GetRawConstantValue()!,
                    Type: "text",
                    Default: "",
                    Range: "",
                    documentation.GetValueOrDefault($"F:{constantsClass.FullName}.{field.Name}", ""))),
        ];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = SettingShape.MembersAreKept)]
    private static IEnumerable<SettingDescription> OfSection(string section, Type options, Dictionary<string, string> documentation)
    {
        var defaults = Activator.CreateInstance(options);
        return SettingShape.SettingsOf(options).SelectMany(property => property.PropertyType switch
        {
            var type when SettingShape.NamedSectionTypeOf(type) is { } named =>
                OfSection($"{section}:{property.Name}:NAME", named, documentation),
            var type when SettingShape.IsSection(type) => OfSection($"{section}:{property.Name}", type, documentation),
            _ => [Of(section, property, property.GetValue(defaults), documentation)],
        });
    }

    private static SettingDescription Of(string section, PropertyInfo property, object? value, Dictionary<string, string> documentation)
    {
        var type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType;
        var isList = SettingShape.IsList(type);
        var choices = type.IsEnum
            ? Enum.GetNames(type)
                .Select(name => $" `{name}`: {LowercaseFirst(documentation.GetValueOrDefault($"F:{type.FullName}.{name}", ""))}")
            : [];
        return new SettingDescription(
            $"{section}:{property.Name}{(isList ? ":0" : "")}",
            isList ? "list" : DescribeType(type, property.Name),
            isList ? "" : FormatDefault(value),
            property.GetCustomAttribute<RangeAttribute>() is { } range
                ? string.Create(CultureInfo.InvariantCulture, $"{range.Minimum} to {range.Maximum}")
                : "",
            documentation.GetValueOrDefault($"P:{property.DeclaringType!.FullName}.{property.Name}", "") + string.Concat(choices));
    }

    private static string DescribeType(Type type, string name) => type switch
    {
        { IsEnum: true } => string.Join(" or ", Enum.GetNames(type)),
        _ when type == typeof(string) => "text",
        _ when type == typeof(bool) => "true or false",
        _ => UnitOf(name),
    };

    private static string FormatDefault(object? value) => value switch
    {
        true => "true",
        false => "false",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };

    private static string LowercaseFirst(string sentence) => sentence.Length == 0 ? "" : char.ToLowerInvariant(sentence[0]) + sentence[1..];

    /// <summary>Derives a numeric setting's unit from the suffix of its name.</summary>
    private static string UnitOf(string name) => name switch
    {
        _ when name.EndsWith("Ms", StringComparison.Ordinal) => "milliseconds",
        _ when name.EndsWith("Seconds", StringComparison.Ordinal) => "seconds",
        _ when name.EndsWith("Hours", StringComparison.Ordinal) => "hours",
        _ => "number",
    };

    /// <summary>Reads the summaries in an assembly's XML documentation, keyed by member ID; empty if the file is missing.</summary>
    private static Dictionary<string, string> ReadXmlSummaries(Assembly assembly)
    {
        var file = Path.Combine(AppContext.BaseDirectory, $"{assembly.GetName().Name}.xml");
        return !File.Exists(file) ? [] : XDocument.Load(file).Descendants("member")
            .ToDictionary(member => member.Attribute("name")!.Value, member => TextOf(member.Element("summary")), StringComparer.Ordinal);
    }

    private static string TextOf(XElement? summary)
    {
        var parts = summary?.Nodes()
            .Select(node => node is XElement { Name.LocalName: "c" } code ? $"`{code.Value}`" : (node as XText)?.Value);
        var words = string.Concat(parts ?? []).Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        return string.Join(' ', words);
    }
}
