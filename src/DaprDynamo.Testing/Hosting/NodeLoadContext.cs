using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;

namespace DaprDynamo.Testing.Hosting;

/// <summary>
/// Loads the node with its own copies of Serilog, OpenTelemetry, gRPC and its other libraries. As dependencies of this package, they would
/// replace the versions of the application under test. This assembly must therefore use no type of those libraries.
/// </summary>
internal sealed class NodeLoadContext() : AssemblyLoadContext("DaprDynamo node")
{
    // The package's targets file fills this folder. With a project reference, it does not exist and the node loads normally.
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "daprdynamo-node");

    [ModuleInitializer]
    [SuppressMessage("Usage", "CA2255", Justification = "It must run before any method that mentions a type of the node is compiled.")]
    internal static void Register()
    {
        var node = new NodeLoadContext();
        var own = GetLoadContext(typeof(NodeLoadContext).Assembly) ?? Default;
        own.Resolving += (_, name) => name.Name?.StartsWith("DaprDynamo.", StringComparison.Ordinal) == true ? node.Load(name) : null;
    }

    /// <returns>Null for an assembly that the node shares with the application, such as those of ASP.NET Core.</returns>
    protected override Assembly? Load(AssemblyName assemblyName)
    {
        var path = Path.Combine(Folder, $"{assemblyName.Name}.dll");
        return File.Exists(path) ? LoadFromAssemblyPath(path) : null;
    }
}
