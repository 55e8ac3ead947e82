using System.Text;

namespace DaprDynamo.Tool.Output;

/// <summary>
/// Switches the standard streams to Unicode on Windows. They default to a legacy code page, which would replace characters in keys and
/// values with '?'.
/// </summary>
internal static class WindowsConsole
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    /// <summary>Uses UTF-16 for the console and UTF-8 for files and pipes. Does nothing on other systems.</summary>
    internal static void UseUnicode()
    {
        if (!OperatingSystem.IsWindows())
        {
            return;
        }

        // Use UTF-16 for the console. Selecting UTF-8 would change the console's code page, which also affects the programs that run later.
        Console.OutputEncoding = Encoding.Unicode;
        Console.InputEncoding = Encoding.Unicode;
        if (Console.IsOutputRedirected)
        {
            Console.SetOut(new StreamWriter(Console.OpenStandardOutput(), Utf8) { AutoFlush = true });
        }

        if (Console.IsErrorRedirected)
        {
            Console.SetError(new StreamWriter(Console.OpenStandardError(), Utf8) { AutoFlush = true });
        }

        if (Console.IsInputRedirected)
        {
            Console.SetIn(new StreamReader(Console.OpenStandardInput(), Utf8));
        }
    }
}
