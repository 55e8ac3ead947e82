using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace DaprDynamo.Core.Filtering;

/// <summary>
/// Parses a <see cref="ValueFilter"/> by recursive descent. Errors name a position and the construct, but repeat no text of the filter,
/// because they may be logged.
/// </summary>
/// <param name="subject">What errors call the text.</param>
internal sealed partial class FilterParser(string text, string subject = "filter")
{
    private const int MaxPathLength = 64;

    // One value is evaluated without interruption, so its worst case must fit within the time limit of a request.
    private const int MaxPassCount = 32;

    // A comparison with a literal outside nested filters reads only one token, which is seldom large.
    private const double PassesOfSimpleComparison = 1.0 / 16;

    private const long MaxIndex = (1L << 53) - 1;

    // Longer operators come first.
    private static readonly (string Symbol, Relation Accepted)[] Operators =
    [
        ("==", Relation.Equal), ("!=", ~Relation.Equal), ("<=", Relation.Less | Relation.Equal), (">=", Relation.Greater | Relation.Equal),
        ("<", Relation.Less), (">", Relation.Greater),
    ];

    private PathTree _paths = new();
    private int _position;
    private int _depth;
    private bool _isInNestedFilter;
    private double _passCount = 1;

    /// <inheritdoc cref="ValueFilter.PassCount"/>
    internal int PassCount => (int)Math.Ceiling(_passCount);

    private char Next => _position < text.Length ? text[_position] : '\0';

    /// <exception cref="FormatException">The text is invalid.</exception>
    internal FilterScope Parse()
    {
        var test = ParseOr();
        return _position == text.Length ? new(_paths, test) : throw Error("expected an operator such as == or &&, or the end");
    }

    /// <exception cref="FormatException">The text is not one singular path.</exception>
    internal ImmutableArray<PathStep> ParseSingularPath()
    {
        var path = ParsePath();
        SkipSpace();
        return _position == text.Length ? path.Steps : throw Error("expected a name or an index, or the end");
    }

    [GeneratedRegex(@"\G-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?", RegexOptions.ExplicitCapture)]
    private static partial Regex Number();

    [GeneratedRegex(@"\G(0|-?[1-9][0-9]*)", RegexOptions.ExplicitCapture)]
    private static partial Regex Index();

    [GeneratedRegex(@"\G[A-Za-z_\u0080-\uFFFF][A-Za-z0-9_\u0080-\uFFFF]*")]
    private static partial Regex Name();

    private static bool IsValidLeniency(Comparable left, string symbol, Comparable right) =>
        !left.IsLenient && (right is not { IsLenient: true, LiteralKind: JsonValueKind.String } || symbol is "==" or "!=");

    private FilterTest ParseOr() => ParseJunction("||", () => ParseJunction("&&", ParseBasic));

    private FilterTest ParseJunction(string symbol, Func<FilterTest> parseOperand)
    {
        List<FilterTest> operands = [parseOperand()];
        while (TrySkip(symbol))
        {
            operands.Add(parseOperand());
        }

        return operands is [var only] ? only : new FilterTest.Junction([.. operands], decisiveResult: symbol == "||");
    }

    private FilterTest ParseBasic()
    {
        var isNegated = TrySkip("!");
        var test = TrySkip("(") ? ParseNested(closing: ")") : ParseComparisonOrPath(isNegated);
        return isNegated ? new FilterTest.Negation(test) : test;
    }

    private FilterTest ParseNested(string closing)
    {
        _depth++;
        var test = _depth <= ValueFilter.MaxDepth ? ParseOr() : throw Error("the filter is nested deeper than 16 levels");
        _depth--;
        Expect(closing);
        return test;
    }

    private FilterTest ParseComparisonOrPath(bool isNegated)
    {
        var left = ParseComparable();
        var isPath = left is { Literal: null, IsTime: false };
        if (isPath && TrySkip("["))
        {
            return ParseNestedFilter(left.Slot);
        }

        SkipSpace();
        var operatorAt = _position;
        var (symbol, accepted) = Array.Find(Operators, each => TrySkip(each.Symbol));
        if (symbol is null)
        {
            AddPasses(_isInNestedFilter ? 1 : 0);
            return isPath ? new FilterTest.Existence(left.Slot) : throw Error("expected a comparison");
        }

        var right = isNegated ? throw Error("a negated comparison needs parentheses", operatorAt) : ParseComparable();
        if (left.IsTime != right.IsTime)
        {
            throw Error("time() must be on both sides of a comparison", operatorAt);
        }

        if (!IsValidLeniency(left, symbol, right))
        {
            throw Error("~ must be on the right of a comparison, and before a string only after == or !=", operatorAt);
        }

        AddPasses(_isInNestedFilter || (left.Literal ?? right.Literal) is null ? 1 : PassesOfSimpleComparison);
        return new FilterTest.Comparison(left, accepted, right);
    }

    private FilterTest.AnyChild ParseNestedFilter(int slot)
    {
        Expect("?");
        var outer = (_paths, _isInNestedFilter);
        (_paths, _isInNestedFilter) = (new(), true);
        var nested = new FilterScope(_paths, ParseNested(closing: "]"));
        (_paths, _isInNestedFilter) = outer;
        AddPasses(2);
        SkipSpace();
        return Next is '.' or '[' ? throw Error("a path after a nested filter is not supported") : new(slot, nested);
    }

    private Comparable ParseComparable()
    {
        SkipSpace();
        var start = _position;
        return Next switch
        {
            '@' when ParsePath() is var path => new(path.Slot) { Steps = path.Steps },
            '~' => ParseLenientLiteral(),
            '$' => throw Error("the root identifier $ is not supported. Use @ for the value"),
            '\'' or '"' => new(Slot: 0, JsonValueKind.String, ParseString()),
            _ when Take(Number()) is { } number => Literal(JsonValueKind.Number, number),
            _ => Take(Name()) switch
            {
                "true" => Literal(JsonValueKind.True, "true"),
                "false" => Literal(JsonValueKind.False, "false"),
                "null" => Literal(JsonValueKind.Null, "null"),
                "time" when Next == '(' => ParseTimeArgument(),
                "length" or "count" or "match" or "search" or "value" when Next == '(' =>
                    throw Error($"the function {text[start.._position]}() is not supported", start),
                not null when Next == '(' => throw Error("the only supported function is time()", start),
                _ => throw Error("expected a path that starts with @, a string in quotation marks, a number, true, false or null", start),
            },
        };

        static Comparable Literal(JsonValueKind kind, string json) => new(Slot: 0, kind, Encoding.ASCII.GetBytes(json));
    }

    private Comparable ParseLenientLiteral()
    {
        _position++;
        return Next is '\'' or '"' or '-' or (>= '0' and <= '9')
            ? ParseComparable() with { IsLenient = true }
            : throw Error("expected a string or a number after ~");
    }

    private Comparable ParseTimeArgument()
    {
        Expect("(");
        SkipSpace();
        var start = _position;
        var argument = Next is '@' or '\'' or '"' ? ParseComparable() with { IsTime = true } : null;
        if (argument is null || (argument.Literal is not null && argument.ReadFrom([], []).Kind == JsonValueKind.Undefined))
        {
            throw Error("time() needs a path, or a time with an offset such as '2030-01-31T12:00:00Z'", start);
        }

        Expect(")");
        return argument;
    }

    /// <summary>Parses a singular path. It stops before a nested filter.</summary>
    private PathTree.Node ParsePath()
    {
        Expect("@");
        var path = _paths.Root;
        for (var length = 0; length <= MaxPathLength; length++)
        {
            var end = _position;
            if (TrySkip("."))
            {
                var name = Take(Name()) ?? throw UnsupportedSelector("expected a name");
                path = Enter(path, Encoding.UTF8.GetBytes(name), ignoresCase: false);
            }
            else if (TrySkip("[") && !TrySkip("?"))
            {
                path = ParseSelector(path);
            }
            else
            {
                _position = end;
                return path;
            }
        }

        throw Error("the path has more than 64 segments");
    }

    private PathTree.Node ParseSelector(PathTree.Node parent)
    {
        var ignoresCase = TrySkip("~");
        var selected = Next switch
        {
            '\'' or '"' => Enter(parent, ParseString(), ignoresCase),
            _ => ignoresCase ? throw Error("expected a name in quotation marks after ~") : parent.Enter(ParseIndex()),
        };
        return TrySkip("]") ? selected : throw UnsupportedSelector("expected ]");
    }

    private PathTree.Node Enter(PathTree.Node parent, byte[] name, bool ignoresCase) =>
        parent.Enter(name, ignoresCase) ?? throw Error("a name is used both with and without ~");

    private long ParseIndex()
    {
        var start = _position;
        var digits = Take(Index()) ?? throw UnsupportedSelector("expected an index, or a name in quotation marks");

        // An index from the end needs a pass that counts the elements.
        AddPasses(digits[0] == '-' ? 2 : 0);
        return long.TryParse(digits, CultureInfo.InvariantCulture, out var index) && index is >= -MaxIndex and <= MaxIndex
            ? index
            : throw Error("the index is too large", start);
    }

    /// <summary>Rewrites a string literal as JSON, whose escapes are the same except for the quotation mark.</summary>
    private byte[] ParseString()
    {
        var start = _position;
        var quote = text[_position++];
        var json = new StringBuilder("\"");
        for (; Next != quote; _position++)
        {
            var isEscaped = Next == '\\';
            _position += isEscaped ? 1 : 0;
            json.Append((isEscaped, Next) switch
            {
                _ when _position >= text.Length => throw Error("the string has no end", start),
                (true, '\'' or '"') when Next != quote => throw Error("only the enclosing quotation mark may be escaped"),
                (true, '\'') => "'",
                (true, _) or (_, '"') => $"\\{Next}",
                _ => $"{Next}",
            });
        }

        _position++;
        try
        {
            return Encoding.UTF8.GetBytes(JsonElement.Parse(json.Append('"').ToString()).GetString()!);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or ArgumentException)
        {
            throw Error("the string has a control character, an invalid escape or an unpaired surrogate", start);
        }
    }

    private void AddPasses(double count)
    {
        _passCount += count;
        if (_passCount > MaxPassCount)
        {
            throw Error("the filter is too costly. Use fewer nested filters, tests inside them, negative indexes and comparisons of paths");
        }
    }

    private string? Take(Regex token)
    {
        var match = token.Match(text, _position);
        _position += match.Length;
        return match.Success ? match.Value : null;
    }

    private void Expect(string symbol)
    {
        var isPresent = TrySkip(symbol);
        if (!isPresent)
        {
            throw UnsupportedSelector($"expected {symbol}");
        }
    }

    private bool TrySkip(string symbol)
    {
        SkipSpace();
        var isPresent = text.AsSpan(_position).StartsWith(symbol, StringComparison.Ordinal);
        _position += isPresent ? symbol.Length : 0;
        return isPresent;
    }

    private void SkipSpace()
    {
        while (Next is ' ' or '\t' or '\n' or '\r')
        {
            _position++;
        }
    }

    /// <summary>Names the part of JSONPath that starts at the position, if it is one that filters lack.</summary>
    private FormatException UnsupportedSelector(string otherwise) => Error(Next switch
    {
        '*' => "wildcards are not supported. To test the elements of an array, use a nested filter such as @.tags[?@ == 'eu']",
        '.' => "descendant segments are not supported",
        ':' => "slices are not supported",
        ',' => "lists of selectors are not supported",
        _ => otherwise,
    });

    private FormatException Error(string reason, int? at = null) =>
        new(string.Create(CultureInfo.InvariantCulture, $"The {subject} is not valid at character {(at ?? _position) + 1}: {reason}."));
}
