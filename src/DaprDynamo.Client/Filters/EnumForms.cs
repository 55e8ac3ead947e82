using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client.Filters;

/// <summary>Finds the stored forms of an enum's value. A converter does not tell which ones it accepts, so each is tried.</summary>
internal sealed class EnumForms(PatchTarget target, ValueJson values)
{
    private readonly JsonTypeInfo _contract = ContractOf(target, values.Options);

    /// <summary>Returns the literals of a filter that together match the forms which a read turns into a value.</summary>
    /// <param name="value">The value to compare with.</param>
    /// <param name="needsOrder">Whether the literal must also sort as the value does.</param>
    /// <returns>Null if there are no such literals. Names have no order, and those of flags can be combined in too many ways.</returns>
    internal string[]? LiteralsOf(Enum value, bool needsOrder)
    {
        var type = value.GetType();
        var names = Enum.GetNames(type).Where(name => Enum.Parse(type, name).Equals(value)).Select(MemberPath.Quote);
        string[] forms = [.. names.Append(NumberOf(value)).Where(form => IsReadAs(form, value)).Prepend(Serialize(value)).Distinct()];
        var needsNumbers = needsOrder || type.IsDefined(typeof(FlagsAttribute), inherit: false);
        return !needsNumbers || (forms.Length == 1 && IsStoredAsNumber(type))
            ? Array.ConvertAll(forms, form => Respell(form) is { } other && IsReadAs(other, value) ? $"~{form}" : form)
            : null;
    }

    private static JsonTypeInfo ContractOf(PatchTarget target, JsonSerializerOptions options)
    {
        if (target.Converter is { } own)
        {
            options = new(options);
            options.Converters.Insert(0, own);
        }

        return options.GetTypeInfo(target.Type);
    }

    private static string NumberOf(Enum value) => value.ToString("D");

    /// <summary>Returns a spelling that a literal matches only after <c>~</c>: a number as a string, or a name in the other case.</summary>
    private static string? Respell(string form) => JsonElement.Parse(Encoding.UTF8.GetBytes(form)) switch
    {
        { ValueKind: JsonValueKind.Number } => MemberPath.Quote(form),
        { ValueKind: JsonValueKind.String } name => MemberPath.Quote(string.Concat(name.GetString()!.Select(InOtherCase))),
        _ => null,
    };

    private static char InOtherCase(char letter) => char.IsUpper(letter) ? char.ToLowerInvariant(letter) : char.ToUpperInvariant(letter);

    private bool IsStoredAsNumber(Type type) => Enum.GetValuesAsUnderlyingType(type).Cast<object>()
        .Select(number => (Enum)Enum.ToObject(type, number)).All(value => Serialize(value) == NumberOf(value));

    private string Serialize(Enum value) => JsonSerializer.Serialize(value, _contract);

    [SuppressMessage("Design", "CA1031", Justification = "The application's converter may refuse a form in any way.")]
    private bool IsReadAs(string json, Enum value)
    {
        try
        {
            return value.Equals(JsonSerializer.Deserialize(json, _contract));
        }
        catch (Exception)
        {
            return false;
        }
    }
}
