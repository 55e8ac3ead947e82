namespace DaprDynamo.TestKit.Processes;

/// <summary>Lets the tests and benchmarks that start a node or a state store run its native program instead of its assembly.</summary>
public static class NativePrograms
{
    /// <summary>The environment variable that names the folder into which the native programs were published.</summary>
    public const string FolderVariable = "DYNAMO_TEST_NATIVE";

    private static readonly string[] Assemblies = ["DaprDynamo.Node.dll", "DaprDynamo.StateStore.dll"];

    /// <summary>The value of <see cref="FolderVariable"/>; null if it is not set.</summary>
    public static string? Folder { get; } = Environment.GetEnvironmentVariable(FolderVariable) is { Length: > 0 } folder ? folder : null;

    /// <summary>Returns the command that runs an assembly, or the native program that takes its place.</summary>
    /// <param name="assemblyFile">
    /// The name of an assembly in the test's output directory, or the path of one in a published folder. If that folder holds a native
    /// program instead, the command runs it.
    /// </param>
    public static string[] CommandFor(string assemblyFile)
    {
        var folder = Folder is not null && Assemblies.Contains(assemblyFile) ? Folder : AppContext.BaseDirectory;
        var path = Path.GetFullPath(Path.Combine(folder, assemblyFile));
        return File.Exists(path)
            ? [Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet", path]
            : [Programs.FileNameOf(Path.ChangeExtension(path, extension: null))];
    }
}
