namespace DaprDynamo.TestKit.Processes;

/// <summary>A bounded buffer of the last lines that a process printed, for the messages of failed tests.</summary>
public sealed class CapturedOutput
{
    private const int MaxLines = 400;
    private const int MaxLineLength = 2_000;

    private readonly Queue<string> _lines = new();
    private readonly Lock _lock = new();

    /// <summary>Appends a line. Null marks the end of a stream, and is ignored.</summary>
    public void Add(string? line)
    {
        if (line is null)
        {
            return;
        }

        lock (_lock)
        {
            if (_lines.Count == MaxLines)
            {
                _lines.Dequeue();
            }

            _lines.Enqueue(line.Length > MaxLineLength ? line[..MaxLineLength] + "..." : line);
        }
    }

    /// <summary>Whether any buffered line contains the text, ignoring case.</summary>
    public bool Contains(string text)
    {
        lock (_lock)
        {
            return _lines.Any(line => line.Contains(text, StringComparison.OrdinalIgnoreCase));
        }
    }

    /// <summary>Returns the last <paramref name="count"/> lines.</summary>
    public string Tail(int count)
    {
        lock (_lock)
        {
            return string.Join('\n', _lines.TakeLast(count));
        }
    }

    /// <inheritdoc/>
    public override string ToString() => Tail(MaxLines);
}
