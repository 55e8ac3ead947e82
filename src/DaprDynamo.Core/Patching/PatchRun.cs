using System.Text;
using System.Text.Json;

namespace DaprDynamo.Core.Patching;

/// <summary>Applies one <see cref="Patch"/> to a private <see cref="JsonTree"/>, so that a failure leaves nothing to undo.</summary>
internal sealed class PatchRun(Patch patch, ReadOnlyMemory<byte> original, PatchBudget budget)
{
    private const string EndOfArray = "-";

    private static readonly byte[] EmptyObject = "{}"u8.ToArray();
    private static readonly byte[] EmptyArray = "[]"u8.ToArray();
    private static readonly JsonDocumentOptions DocumentOptions = new() { MaxDepth = Patch.MaxValueDepth };

    private readonly List<string> _incremented = [];
    private JsonTree? _root = original.IsEmpty ? null : budget.TakeTree(original);
    private int _operationNumber;
    private int _copiedSizeBytes;

    /// <inheritdoc cref="Patch.ApplyTo"/>
    internal (PatchOutcome Outcome, ReadOnlyMemory<byte> Value) Apply()
    {
        try
        {
            _root = patch.Format == PatchFormat.MergePatch ? Merge(_root, new(patch.Json, budget)) : _root;
            var failure = ApplyOperations();
            return (failure, _root) switch
            {
                (not PatchFailure.None, _) => (new(failure, _operationNumber), default),
                (_, null) => (new(PatchFailure.MissingPath), default),
                (_, var root) => Serialize(root),
            };
        }
        catch (PatchAbortedException aborted)
        {
            return (new(aborted.Failure, _operationNumber), default);
        }
    }

    private static PatchFailure Compare(ReadOnlyMemory<byte> actual, ReadOnlyMemory<byte> expected)
    {
        using var one = JsonDocument.Parse(actual, DocumentOptions);
        using var other = JsonDocument.Parse(expected, DocumentOptions);
        try
        {
            // This compares numbers by their exact decimal value.
            return JsonElement.DeepEquals(one.RootElement, other.RootElement) ? PatchFailure.None : PatchFailure.TestFailed;
        }
        catch (ArgumentOutOfRangeException)
        {
            // An exponent does not fit in 32 bits.
            return PatchFailure.TooManyDigits;
        }
    }

    private static bool HasMemberInAnyCase(JsonTree? parent, string name) => parent is { IsObject: true }
        && parent.Members.Any(member => member.Value is not null && member.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    private (PatchOutcome Outcome, ReadOnlyMemory<byte> Value) Serialize(JsonTree root)
    {
        if (root.MeasureSizeBytes() > ResultSize.MaxJsonSizeBytesFor(patch.MaxResultSizeBytes))
        {
            return (new(PatchFailure.TooLarge), default);
        }

        var json = root.ToJson();
        if (!ResultSize.IsWithinLimit(json.Span, patch.MaxResultSizeBytes))
        {
            return (new(PatchFailure.TooLarge), default);
        }

        budget.KeepTree(json, root);
        return (PatchOutcome.Of(_incremented), json);
    }

    /// <summary>RFC 7396, section 2. The result is no deeper than the deeper of its inputs.</summary>
    private JsonTree Merge(JsonTree? target, JsonTree changes)
    {
        if (!changes.IsObject)
        {
            return changes;
        }

        var merged = target is { IsObject: true } ? target : new(EmptyObject, budget);
        foreach (var change in changes.Members)
        {
            if (change.Value is { IsNull: false } value)
            {
                merged.SetMember(change.Name, Merge(merged.Find(change.Name), value), change.NameText);
            }
            else
            {
                merged.RemoveMember(change.Name);
            }
        }

        return merged;
    }

    private PatchFailure ApplyOperations()
    {
        foreach (var operation in patch.Operations)
        {
            _operationNumber++;
            var failure = Apply(operation);
            if (failure != PatchFailure.None)
            {
                return failure;
            }
        }

        _operationNumber = 0;
        return PatchFailure.None;
    }

    private PatchFailure Apply(PatchOperation operation)
    {
        var path = operation.Path.Segments;
        var (found, obstacle) = Find(operation.From.Segments);
        return (operation.Verb, found) switch
        {
            (PatchVerb.Add, _) => Put(path, operation.Value, insertsElement: true),
            (PatchVerb.Increment, _) when obstacle != PatchFailure.WrongType => Increment(operation, found),
            (_, null) => obstacle,
            (PatchVerb.Remove, _) => Remove(path),
            (PatchVerb.Replace, _) => Put(path, operation.Value, insertsElement: false),
            (PatchVerb.Move, var source) => Move(operation, source),
            (PatchVerb.Copy, var source) => Copy(source, path),
            (_, var tested) => Compare(tested.ToJson(), operation.Value),
        };
    }

    /// <returns>Either the value at a path, or the reason why the path cannot be followed.</returns>
    private (JsonTree? Value, PatchFailure Obstacle) Find(ReadOnlySpan<string> path)
    {
        var value = _root;
        foreach (var segment in path)
        {
            if (value is { IsObject: false, IsArray: false })
            {
                return (null, PatchFailure.WrongType);
            }

            value = value?.Find(segment);
        }

        return (value, value is null ? PatchFailure.MissingPath : PatchFailure.None);
    }

    /// <param name="insertsElement">Whether an array gets a new element. Otherwise the element must exist, and is replaced.</param>
    private PatchFailure Put(ReadOnlySpan<string> path, ReadOnlyMemory<byte> json, bool insertsElement)
    {
        if (path.Length + JsonTree.DepthOf(json.Span) > Patch.MaxValueDepth)
        {
            return PatchFailure.TooDeep;
        }

        var value = new JsonTree(json, budget);
        if (path is not [.. var parentPath, var name])
        {
            _root = value;
            return PatchFailure.None;
        }

        // Create the root container of an absent value. The patch cannot add it itself, because that would reset an existing value.
        _root ??= new(name == EndOfArray ? EmptyArray : EmptyObject, budget);
        var (parent, obstacle) = Find(parentPath);
        switch (parent)
        {
            case null:
                return obstacle;
            case { IsObject: true }:
                parent.SetMember(name, value);
                return PatchFailure.None;
            case { IsArray: true }:
                return PutElement(parent.Elements, name, value, insertsElement);
            default:
                return PatchFailure.WrongType;
        }
    }

    private static PatchFailure PutElement(ElementList elements, string segment, JsonTree value, bool inserts)
    {
        switch (segment == EndOfArray ? elements.Count : JsonPointer.ParseIndex(segment))
        {
            case { } index when inserts && index <= elements.Count:
                elements.Insert(index, value);
                return PatchFailure.None;
            case { } index when index < elements.Count:
                elements[index] = value;
                return PatchFailure.None;
            default:
                return PatchFailure.MissingPath;
        }
    }

    /// <param name="path">The path of an existing member or element.</param>
    private PatchFailure Remove(ReadOnlySpan<string> path)
    {
        var parent = Find(path[..^1]).Value;
        if (parent is { IsArray: true } && JsonPointer.ParseIndex(path[^1]) is { } index)
        {
            parent.Elements.RemoveAt(index);
        }
        else
        {
            parent?.RemoveMember(path[^1]);
        }

        return PatchFailure.None;
    }

    private PatchFailure Move(PatchOperation move, JsonTree source)
    {
        if (move.From.Segments.SequenceEqual(move.Path.Segments))
        {
            return PatchFailure.None;
        }

        Remove(move.From.Segments);
        return Put(move.Path.Segments, source.ToJson(), insertsElement: true);
    }

    /// <summary>Each copy can double the value, so its size is checked before it is made.</summary>
    private PatchFailure Copy(JsonTree source, ReadOnlySpan<string> path)
    {
        _copiedSizeBytes += source.MeasureSizeBytes();
        return _copiedSizeBytes > patch.MaxResultSizeBytes ? PatchFailure.TooLarge : Put(path, source.ToJson(), insertsElement: true);
    }

    private PatchFailure Increment(PatchOperation increment, JsonTree? target)
    {
        if (target is { IsNumber: false })
        {
            return PatchFailure.WrongType;
        }

        // A reader that ignores case would see only one of the two counters.
        if (target is null && increment.Path.Segments is [.. var parent, var name] && HasMemberInAnyCase(Find(parent).Value, name))
        {
            return PatchFailure.DuplicateMember;
        }

        var before = target is null ? default(ExactDecimal) : ExactDecimal.Parse(target.ToJson().Span);
        if (before?.Units + increment.Amount.Units is not { } sum || new ExactDecimal(sum).Format() is not { } text)
        {
            return PatchFailure.TooManyDigits;
        }

        _incremented.Add(text);
        return Put(increment.Path.Segments, Encoding.ASCII.GetBytes(text), insertsElement: false) switch
        {
            PatchFailure.None when sum < increment.Min?.Units => PatchFailure.BelowMin,
            PatchFailure.None when sum > increment.Max?.Units => PatchFailure.AboveMax,
            var outcome => outcome,
        };
    }
}
