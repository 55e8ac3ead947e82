using System.Buffers;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>One parsed operation of a batch, before <see cref="OperationRules"/> has checked how its options combine.</summary>
/// <param name="Method">The HTTP method of the equivalent single request.</param>
/// <param name="Body">The value and the clock.</param>
/// <param name="Problem">Why the operation is invalid, in which case the other members are meaningless; null if it is valid.</param>
internal sealed record BatchItem(string Method, Key? Key, OperationOptions Options, WriteBody Body, Problem? Problem)
{
    /// <summary>Whether the operation is only a condition. Its method is GET.</summary>
    internal bool IsCheck { get; init; }

    /// <inheritdoc cref="BatchOperationRequest.TraceId"/>
    internal ActivityTraceId? TraceId { get; init; }

    /// <inheritdoc cref="BatchOperationRequest.ReturnValue"/>
    internal bool ReturnsValue { get; init; }

    internal bool IsGet => HttpMethods.IsGet(Method) && !IsCheck;
}

/// <summary>Parses the operations of one batch (<see cref="BatchOperationRequest"/>), one at a time.</summary>
internal sealed class BatchItemParser
{
    private const int TraceIdLength = 32;

    private static readonly SearchValues<char> TraceIdDigits = SearchValues.Create("0123456789abcdef");

    private static readonly Dictionary<string, BatchVerb> Verbs = new(StringComparer.Ordinal)
    {
        ["get"] = new(HttpMethods.Get, KeyEndpoint.BatchGet),
        ["create"] = new(HttpMethods.Post, KeyEndpoint.BatchCreate),
        ["put"] = new(HttpMethods.Put, KeyEndpoint.BatchPut),
        ["patch"] = new(HttpMethods.Patch, KeyEndpoint.BatchPatch),
        ["delete"] = new(HttpMethods.Delete, KeyEndpoint.BatchDelete),
        ["check"] = new(HttpMethods.Get, KeyEndpoint.BatchCheck),
    };

    // The names of the operation's JSON properties that have been read so far, to detect duplicates. The list stays short whatever a client
    // sends, because it holds only verbs and options, and parsing stops at the first duplicate.
    private readonly List<string> _seenPropertyNames = new(capacity: 4);
    private readonly List<KeyApiOption> _specifiedOptions = [];

    private Fields _read;

    /// <summary>
    /// Parses the batch operation at the reader's position. Leaves the reader on the operation's last token, even if the operation is
    /// invalid.
    /// </summary>
    internal BatchItem Parse(ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.StartObject)
        {
            reader.Skip();
            return Invalid(Problem.BadRequest("An operation must be a JSON object."));
        }

        _read = default;
        _seenPropertyNames.Clear();
        _specifiedOptions.Clear();
        Problem? problem = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            problem ??= ReadProperty(ref reader);

            // Skip whatever is left of this property's value. That is the whole value if the operation is already invalid, or the contents
            // of an array or object that appeared where a simple value was expected.
            reader.Skip();
        }

        return problem is null ? BuildItem() : Invalid(problem);
    }

    private static BatchItem Invalid(Problem problem) => new("", Key: null, default, new(Value: null, CausalContextToken: null), problem);

    /// <summary>
    /// Returns a sentence to append to an error message if the JSON token is null, and otherwise an empty string. It advises omitting the
    /// property, because many serializers write null for every property that was not set.
    /// </summary>
    private static string ErrorHintForJsonNull(JsonTokenType token) =>
        token == JsonTokenType.Null ? " Omit the properties that the operation does not use, instead of sending null." : "";

    private static bool IsValidTraceId(ReadOnlySpan<char> text) =>
        text.Length == TraceIdLength && !text.ContainsAnyExcept(TraceIdDigits) && text.ContainsAnyExcept('0');

    /// <summary>
    /// Builds the operation, and checks that its verb accepts the options that were set. This must wait until all properties are read,
    /// because the verb can come last.
    /// </summary>
    private BatchItem BuildItem()
    {
        if (_read.Verb is not { } verb)
        {
            var unknown = _read.UnknownName is null ? "" : $"Unknown property {OptionProblems.Quote(_read.UnknownName)}. ";
            return Invalid(Problem.BadRequest(
                $"{unknown}Each operation must have a 'get', 'put', 'create', 'patch', 'delete' or 'check' property that holds the key."));
        }

        if (_read.UnknownName is { } name)
        {
            return Invalid(OptionProblems.NotAccepted(name, verb.Endpoint, OptionLocation.Property));
        }

        foreach (var option in _specifiedOptions)
        {
            if (!option.IsAccepted(verb.Endpoint, OptionLocation.Property))
            {
                return Invalid(OptionProblems.NotAccepted(option.Name, verb.Endpoint, OptionLocation.Property));
            }
        }

        var body = new WriteBody(_read.Value, _read.CausalContextToken) { PatchFormat = _read.PatchFormat };
        return Preconditions.TryRead(_read.IfMatch, _read.IfNoneMatch, out var conditions)
            ? new(verb.Method, _read.Key, _read.Options with { Conditions = conditions }, body, Problem: null)
            {
                IsCheck = verb.Endpoint == KeyEndpoint.BatchCheck,
                TraceId = _read.TraceId,
                ReturnsValue = _read.ReturnsValue,
            }
            : Invalid(Problem.BadCondition);
    }

    private Problem? ReadProperty(ref Utf8JsonReader reader)
    {
        var name = BodyReader.ReadPropertyName(ref reader);
        if (_seenPropertyNames.Contains(name))
        {
            return Problem.BadRequest($"Duplicate property '{name}'.");
        }

        if (Verbs.TryGetValue(name, out var verb))
        {
            _seenPropertyNames.Add(name);
            return ReadKey(verb, ref reader);
        }

        var option = KeyApiOptions.Find(name);
        if (option?.Name != name)
        {
            // Continue, because the advice depends on the verb.
            _read.UnknownName ??= name;
            return null;
        }

        _seenPropertyNames.Add(name);

        // Treat null as "not set" except for the value, the clock and the conditions. A null clock or condition is usually a variable that
        // was never set, and ignoring it could delete values that the client has not seen.
        var canBeUnset = name is not (KeyApiOptions.Value or KeyApi.ClockParameter or KeyApiOptions.IfMatch or KeyApiOptions.IfNoneMatch);
        var isUnset = canBeUnset && (reader.TokenType == JsonTokenType.Null || (option.IsFlag && reader.TokenType == JsonTokenType.False));
        if (!isUnset)
        {
            _specifiedOptions.Add(option);
        }

        // False is valid on any operation, but is still read, because it overrides the batch's default.
        return isUnset && reader.TokenType == JsonTokenType.Null ? null : ReadOption(name, ref reader);
    }

    private Problem? ReadOption(string name, ref Utf8JsonReader reader)
    {
        if (name == KeyApiOptions.Value)
        {
            _read.Value = BodyReader.CopyValue(ref reader);
            return null;
        }

        if (name is KeyApiOptions.JsonPatch or KeyApiOptions.MergePatch)
        {
            var isSecond = _read.PatchFormat is not null;
            _read.PatchFormat = name == KeyApiOptions.JsonPatch ? PatchFormat.JsonPatch : PatchFormat.MergePatch;
            _read.Value = BodyReader.CopyValue(ref reader);
            return isSecond ? PatchProblems.NotOneDocument : null;
        }

        var text = reader.TokenType == JsonTokenType.String ? BodyReader.GetString(ref reader) : null;
        var number = reader.TokenType == JsonTokenType.Number ? WholeNumber.Normalize(Encoding.ASCII.GetString(reader.ValueSpan)) : null;
        switch (name)
        {
            case KeyApi.ClockParameter or KeyApiOptions.IfMatch or KeyApiOptions.IfNoneMatch when text is null:
                return Problem.BadRequest($"'{name}' must be a string.{ErrorHintForJsonNull(reader.TokenType)}");
            case KeyApi.ClockParameter:
                _read.CausalContextToken = text;
                return null;
            case KeyApiOptions.IfMatch:
                _read.IfMatch = text;
                return null;
            case KeyApiOptions.IfNoneMatch:
                _read.IfNoneMatch = text;
                return null;
            case KeyApi.IdempotencyKeyProperty:
                _read.Options = _read.Options with { IdempotencyKey = text };
                return text is not null && IdempotencyKey.IsValid(text)
                    ? null
                    : Problem.BadRequest($"'{name}' must be a string of 1 to 255 visible ASCII characters, without spaces.");
            case KeyApi.OverwriteParameter:
                _read.Options = _read.Options with { OverwritesAllSiblings = reader.TokenType == JsonTokenType.True };
                return reader.TokenType is JsonTokenType.True or JsonTokenType.False ? null : Problem.BadOverwrite;
            case KeyApi.ConsistencyParameter:
                _read.Options = _read.Options with { IsStrong = text == KeyApi.StrongConsistency };
                return _read.Options.IsStrong ? null : Problem.BadConsistency;
            case KeyApi.TimeToLiveParameter:
                _read.Options = _read.Options with { TimeToLive = number ?? WholeNumber.Normalize(text ?? "") };
                return null;
            case PatchApi.InitialTimeToLiveParameter:
                _read.Options = _read.Options with { InitialTimeToLive = number ?? WholeNumber.Normalize(text ?? "") };
                return null;
            case KeyApiOptions.TraceId when !IsValidTraceId(text):
                return Problem.BadRequest($"'{name}' must be a string of 32 lowercase hexadecimal digits, which are not all 0.");
            case KeyApiOptions.TraceId:
                _read.TraceId = ActivityTraceId.CreateFromString(text);
                return null;
            case KeyApiOptions.CreateIfMissing or KeyApiOptions.ReturnValue
                when reader.TokenType is not (JsonTokenType.True or JsonTokenType.False):
                return Problem.BadRequest($"'{name}' must be true or false.");
            case KeyApiOptions.CreateIfMissing:
                _read.Options = _read.Options with { MayCreate = reader.TokenType == JsonTokenType.True };
                return null;
            case KeyApiOptions.ReturnValue:
                _read.ReturnsValue = reader.TokenType == JsonTokenType.True;
                return null;
            case KeyApi.QuorumParameter:
                _read.Options = _read.Options with { Quorum = WholeNumber.ParsePositive(number) };
                return _read.Options.Quorum is null ? Problem.BadQuorum : null;
            default:
                // Report no problem yet, although no batch operation accepts this option. It is rejected after the whole operation has been
                // read, with a message that says where the option belongs.
                return null;
        }
    }

    private Problem? ReadKey(BatchVerb verb, ref Utf8JsonReader reader)
    {
        if (reader.TokenType != JsonTokenType.String)
        {
            var hint = (verb.Endpoint, reader.TokenType) switch
            {
                (KeyEndpoint.BatchCreate, JsonTokenType.True) => $" To let a patch create its key, set '{KeyApiOptions.CreateIfMissing}'.",
                (_, var token) => ErrorHintForJsonNull(token),
            };
            return Problem.BadKey($"A key must be a string.{hint}");
        }

        if (_read.Verb is not null)
        {
            return Problem.BadRequest("An operation must have only one of 'get', 'put', 'create', 'patch', 'delete' and 'check'.");
        }

        _read.Verb = verb;
        ReadOnlySpan<byte> utf8 = reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(BodyReader.GetString(ref reader)) : reader.ValueSpan;
        return Key.TryFromUtf8(utf8, out _read.Key) ? null : Problem.BadKey(KeyPath.SizeDetail(utf8.Length));
    }

    private sealed record BatchVerb(string Method, KeyEndpoint Endpoint);

    /// <summary>What has been read of the current operation.</summary>
    private struct Fields
    {
        internal BatchVerb? Verb;
        internal string? UnknownName;
        internal Key? Key;
        internal ReadOnlyMemory<byte>? Value;
        internal PatchFormat? PatchFormat;
        internal string? CausalContextToken;
        internal StringValues IfMatch;
        internal StringValues IfNoneMatch;
        internal OperationOptions Options;
        internal ActivityTraceId? TraceId;
        internal bool ReturnsValue;
    }
}
