using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>Parses a log that strace wrote with <see cref="Options"/>: the system calls of all threads of one process, in order.</summary>
internal static partial class SystemCallLog
{
    /// <summary>
    /// Options that make strace follow threads, print the path of each file descriptor, and print all data in hexadecimal.
    /// </summary>
    public static readonly string[] Options =
    [
        "-f", "-y", "-xx", "-s", "8000000", "-e", "trace=openat,mkdir,write,pwrite64,ftruncate,rename,unlink,fsync,fdatasync",
    ];

    /// <summary>
    /// Returns the system calls in an strace log. A file change that strace shows as unfinished counts as applied, but a sync counts as
    /// complete only if it returned success.
    /// </summary>
    public static IEnumerable<DiskCall> Read(string path)
    {
        foreach (var line in File.ReadLines(path))
        {
            if (Line().Match(line) is { Success: true } call
                && Parse(ThreadOf(call), call.Groups["name"].Value, line, call.Length) is { } found)
            {
                yield return found;
                if (found is DiskCall.BeginSync begun && line.EndsWith(" = 0", StringComparison.Ordinal))
                {
                    yield return new DiskCall.EndSync(begun.Thread);
                }
            }
            else if (EndOfSync().Match(line) is { Success: true } end)
            {
                yield return new DiskCall.EndSync(ThreadOf(end));
            }
        }
    }

    private static int ThreadOf(Match match) => int.Parse(match.Groups["thread"].ValueSpan, CultureInfo.InvariantCulture);

    // The arguments begin at the offset. A file descriptor is followed by its path, as in 3<\x2f...>, and strings are quoted.
    private static DiskCall? Parse(int thread, string name, string line, int offset)
    {
        var arguments = line.AsSpan(offset);
        var open = arguments.IndexOf('<');
        var close = arguments.IndexOf('>');
        var file = open >= 0 && close > open ? Decode(arguments[(open + 1)..close]) : [];
        switch (name)
        {
            case "fsync" or "fdatasync":
                return new DiskCall.BeginSync(thread, Encoding.UTF8.GetString(file));
            case "ftruncate":
                return new DiskCall.Truncate(Encoding.UTF8.GetString(file), NumberAfter(arguments, ">, "));
            case "openat":
                return arguments.Contains("O_CREAT", StringComparison.Ordinal) ? new DiskCall.Create(Text(arguments, 0)) : null;
            case "mkdir":
                return new DiskCall.Create(Text(arguments, 0));
            case "unlink":
                return new DiskCall.Delete(Text(arguments, 0));
            case "rename":
                return new DiskCall.Rename(Text(arguments, 0), Text(arguments, 1));
            case "pwrite64":
                var bytes = Quoted(arguments, 0);
                return new DiskCall.Write(Encoding.UTF8.GetString(file), NumberAfter(arguments, $"\", {bytes.Length}, "), bytes);
            case "write":
                var text = Text(arguments, 0);
                return text.EndsWith(" .\n", StringComparison.Ordinal) ? new DiskCall.Print(text.TrimEnd()) : null;
            default:
                return null;
        }
    }

    private static long NumberAfter(ReadOnlySpan<char> arguments, string before)
    {
        var number = arguments[(arguments.LastIndexOf(before, StringComparison.Ordinal) + before.Length)..];
        return long.Parse(number[..number.IndexOfAnyExceptInRange('0', '9')], CultureInfo.InvariantCulture);
    }

    private static string Text(ReadOnlySpan<char> arguments, int number) => Encoding.UTF8.GetString(Quoted(arguments, number));

    private static byte[] Quoted(ReadOnlySpan<char> arguments, int number)
    {
        for (; ; number--)
        {
            arguments = arguments[(arguments.IndexOf('"') + 1)..];
            var end = arguments.IndexOf('"');
            if (number == 0)
            {
                return Decode(arguments[..end]);
            }

            arguments = arguments[(end + 1)..];
        }
    }

    // strace prints every byte as \x and two hexadecimal digits.
    private static byte[] Decode(ReadOnlySpan<char> text)
    {
        var bytes = new byte[text.Length / 4];
        for (var i = 0; i < bytes.Length; i++)
        {
            bytes[i] = (byte)((char.IsAsciiDigit(text[(4 * i) + 2]) ? text[(4 * i) + 2] - '0' : text[(4 * i) + 2] - 'a' + 10) << 4
                | (char.IsAsciiDigit(text[(4 * i) + 3]) ? text[(4 * i) + 3] - '0' : text[(4 * i) + 3] - 'a' + 10));
        }

        return bytes;
    }

    [GeneratedRegex(@"^(?<thread>\d+) +(?<name>\w+)\(", RegexOptions.ExplicitCapture)]
    private static partial Regex Line();

    [GeneratedRegex(@"^(?<thread>\d+) +<\.\.\. f(data)?sync resumed>\) += 0$", RegexOptions.ExplicitCapture)]
    private static partial Regex EndOfSync();
}
