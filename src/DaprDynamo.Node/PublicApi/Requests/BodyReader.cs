using System.Buffers;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>The steps of reading a JSON request body that single writes and batches share.</summary>
internal static class BodyReader
{
    private const int MaxReusedBufferSizeBytes = 16 * 1024;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _valueBuffer;

    internal delegate T ReadDocument<T>(ref Utf8JsonReader reader);

    /// <summary>Reads a body whose content type must be JSON.</summary>
    internal static ValueTask<OrProblem<byte[]>> ReadJsonAsync(HttpRequest request, RequestBodyReader bodies, Problem ifTooLarge) =>
        IsJson(request) ? AwaitBodyOrProblemAsync(bodies.ReadAsync(request), ifTooLarge) : new(Problem.WrongContentType);

    /// <summary>
    /// Waits until <see cref="RequestBodyReader"/> has read a request body. A broken or oversized body, or an exhausted memory budget, is
    /// converted to an error response.
    /// </summary>
    internal static async ValueTask<OrProblem<byte[]>> AwaitBodyOrProblemAsync(ValueTask<byte[]?> reading, Problem ifTooLarge)
    {
        try
        {
            var body = await reading;
            return body is null ? Problem.Overloaded : body;
        }
        catch (BadHttpRequestException rejected) when (rejected.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return ifTooLarge;
        }
        catch (IOException broken) when (broken is not BadHttpRequestException)
        {
            // Report this as the client's error. Kestrel throws a plain IOException for some invalid framing, such as a chunk size that
            // overflows.
            return Problem.IncompleteRequestBody;
        }
    }

    /// <summary>Converts a body to UTF-8, and passes a new reader of it to <paramref name="read"/>.</summary>
    /// <exception cref="JsonException">The body is invalid. The message is meant for the client.</exception>
    internal static T Parse<T>(ReadOnlyMemory<byte> body, int maxDepth, ReadDocument<T> read)
    {
        var utf8 = JsonInput.ToUtf8(body).Span;
        try
        {
            var reader = new Utf8JsonReader(utf8, new JsonReaderOptions { MaxDepth = maxDepth });
            var document = read(ref reader);

            // Read past the document, so that the reader throws if anything follows it.
            reader.Read();
            return document;
        }
        catch (JsonException failure) when (JsonInput.FindError(utf8, maxDepth) is { } syntaxError)
        {
            // A syntax error anywhere in the body takes precedence, and its message states the cause and the position.
            throw new JsonException(syntaxError, failure);
        }
    }

    /// <summary>Advances a new reader to the body's opening brace.</summary>
    /// <exception cref="JsonException">The body is not a JSON object.</exception>
    internal static void ReadStartObject(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            throw new JsonException("The body must be a JSON object.");
        }
    }

    /// <summary>Returns the property name at the reader's position, and advances the reader to the property's value.</summary>
    internal static string ReadPropertyName(ref Utf8JsonReader reader)
    {
        var name = GetString(ref reader);
        reader.Read();
        return name;
    }

    /// <summary>Returns the JSON string at the reader's position.</summary>
    /// <exception cref="JsonException">The string contains an unpaired surrogate.</exception>
    internal static string GetString(ref Utf8JsonReader reader)
    {
        CompactJson.RequireWholeCharacters(ref reader);
        return reader.GetString()!;
    }

    /// <summary>Copies the value at the reader's position in the form in which it is stored: without insignificant white space.</summary>
    internal static ReadOnlyMemory<byte> CopyValue(ref Utf8JsonReader reader)
    {
        var buffer = _valueBuffer ??= new();
        try
        {
            CompactJson.Copy(ref reader, buffer);
            return buffer.WrittenSpan.ToArray();
        }
        finally
        {
            buffer.ResetWrittenCount();
            _valueBuffer = buffer.Capacity <= MaxReusedBufferSizeBytes ? buffer : null;
        }
    }

    /// <returns>Null if the content type is not that of a patch.</returns>
    internal static PatchFormat? PatchFormatOf(HttpRequest request) => request switch
    {
        _ when HasContent(request, PatchApi.JsonPatchMediaType) => PatchFormat.JsonPatch,
        _ when HasContent(request, PatchApi.MergePatchMediaType) => PatchFormat.MergePatch,
        _ => null,
    };

    internal static bool IsJson(HttpRequest request) =>
        HasContent(request, SiblingsWrites.IsRequested(request) ? KeyApi.SiblingsMediaType : "application/json");

    /// <summary>Returns whether the body is declared as uncompressed UTF-8 of a media type.</summary>
    private static bool HasContent(HttpRequest request, string mediaType)
    {
        var encoding = request.Headers.ContentEncoding;
        var isUncompressed = encoding.Count == 0 || string.Equals(encoding, "identity", StringComparison.OrdinalIgnoreCase);

        // Recognize the two usual spellings without parsing the header, which allocates.
        var declared = request.ContentType.AsSpan();
        var isUsual = declared.StartsWith(mediaType, StringComparison.Ordinal) && declared[mediaType.Length..] is "" or "; charset=utf-8";
        return isUncompressed && (isUsual || IsUtf8Of(request.ContentType, mediaType));
    }

    private static bool IsUtf8Of(string? contentType, string mediaType)
    {
        if (!MediaTypeHeaderValue.TryParse(contentType, out var type))
        {
            return false;
        }

        var isUtf8 = !type.Charset.HasValue
            || HeaderUtilities.RemoveQuotes(type.Charset).Equals("utf-8", StringComparison.OrdinalIgnoreCase);
        return isUtf8 && type.MediaType.Equals(mediaType, StringComparison.OrdinalIgnoreCase);
    }
}
