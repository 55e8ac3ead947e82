using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Parses the body of a batch (<see cref="KeyBatchRequest"/>). It is parsed by hand, so that an invalid operation fails alone. Unknown
/// properties are rejected, because they could be conditions of a later release on which the client relies.
/// </summary>
internal static class BatchBody
{
    private const string OperationsPropertyName = "operations";
    private const int MaxDepth = KeyApi.MaxValueDepth + 3;

    /// <summary>Parses a batch's body. It stops after one operation more than a transaction can contain.</summary>
    /// <exception cref="JsonException">The body as a whole is invalid. The message is meant for the client.</exception>
    internal static (IReadOnlyList<BatchItem> Items, bool IsAtomic) Parse(ReadOnlyMemory<byte> body) =>
        BodyReader.Parse(body, MaxDepth, Read);

    private static (IReadOnlyList<BatchItem> Items, bool IsAtomic) Read(ref Utf8JsonReader reader)
    {
        BodyReader.ReadStartObject(ref reader);
        List<BatchItem>? items = null;
        bool? isAtomic = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = BodyReader.ReadPropertyName(ref reader);
            switch (name)
            {
                case OperationsPropertyName:
                    items = items is null ? ReadItems(ref reader) : throw new JsonException("Duplicate property 'operations'.");
                    break;
                case KeyApiOptions.Atomic:
                    isAtomic = ReadAtomic(reader.TokenType, isAtomic);
                    break;
                default:
                    throw new JsonException(DescribeUnexpectedProperty(name));
            }
        }

        return items switch
        {
            null => throw new JsonException("Missing property 'operations'."),
            [] => throw new JsonException("'operations' is empty."),
            { Count: > KeyApi.MaxBatchOperations } when isAtomic is not true => throw new JsonException(
                $"A batch can contain at most {KeyApi.MaxBatchOperations} operations. Split it into smaller batches."),
            _ => (items, isAtomic is true),
        };
    }

    private static bool ReadAtomic(JsonTokenType token, bool? earlier) => (token, earlier) switch
    {
        (JsonTokenType.True, not false) => true,
        (JsonTokenType.False, not true) => false,
        (JsonTokenType.True or JsonTokenType.False, _) => throw new JsonException("Duplicate property 'atomic'."),
        _ => throw new JsonException("'atomic' must be true or false."),
    };

    private static string DescribeUnexpectedProperty(string name) => KeyApiOptions.Find(name) is null
        ? $"Unknown property {OptionProblems.Quote(name)}. The body of a batch can contain only 'operations' and 'atomic'."
        : OptionProblems.NotAccepted(name, KeyEndpoint.Batch, OptionLocation.Property).Detail;

    private static List<BatchItem> ReadItems(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            throw new JsonException("'operations' must be an array.");
        }

        var items = new List<BatchItem>();
        var parser = new BatchItemParser();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            if (items.Count > KeyApi.MaxTransactionOperations)
            {
                // Continue, because the error depends on 'atomic', which may follow.
                reader.Skip();
                continue;
            }

            items.Add(parser.Parse(ref reader));
        }

        return items;
    }
}
