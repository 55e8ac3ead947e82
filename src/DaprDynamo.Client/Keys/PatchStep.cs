using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>An operation of JSON Patch, as it is sent.</summary>
/// <param name="Name">The name of the operation.</param>
/// <param name="Path">The JSON Pointer of its target.</param>
internal sealed record PatchStep(string Name, string Path)
{
    internal string? From { get; init; }

    internal RawJson? Value { get; init; }

    internal decimal? Amount { get; init; }

    internal decimal? Min { get; init; }

    internal decimal? Max { get; init; }

    /// <summary>The reason of a rejection by a limit that comes from the member's type, not from the caller; null for none.</summary>
    internal string? ImpliedLimit { get; init; }

    internal void WriteTo(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteString("op", Name);
        writer.WriteString("path", Path);
        if (From is not null)
        {
            writer.WriteString("from", From);
        }

        if (Value is { } value)
        {
            writer.WritePropertyName("value");
            writer.WriteRawValue(value.Utf8.Span, skipInputValidation: true);
        }

        WriteNumber("value", Amount);
        WriteNumber("min", Min);
        WriteNumber("max", Max);
        writer.WriteEndObject();

        void WriteNumber(string name, decimal? number)
        {
            if (number is not null)
            {
                writer.WriteNumber(name, number.Value);
            }
        }
    }
}
