using System.CommandLine;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>A run without the warm-up and the pauses that make its figures meaningful.</summary>
internal static class ColdRun
{
    /// <summary>The option of every benchmark that has a warm-up.</summary>
    public static readonly Option<bool> Option = new("--cold")
    {
        Description = "Skip the warm-up and the pauses, to check that the benchmark runs",
        Arity = ArgumentArity.Zero,
    };

    /// <summary>Whether the command line has <see cref="Option"/>.</summary>
    public static readonly bool IsRequested = Environment.GetCommandLineArgs().Contains(Option.Name);
}
