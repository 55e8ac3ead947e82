using System.Reflection;
using DaprDynamo.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Compiles an example as the <c>Program.cs</c> of a web application that references the client package.</summary>
internal sealed class CSharpExample
{
    /// <summary>
    /// What an example may use without declaring it: the web SDK's implicit usings, the client's namespace, and a few variables. These are
    /// static fields, so that an example can also declare a local variable of the same name.
    /// </summary>
    private const string Preamble = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Net.Http.Json;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Hosting;
        global using Microsoft.AspNetCore.Http;
        global using Microsoft.AspNetCore.Routing;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        global using DaprDynamo.Client;
        global using static Variables;
        using Metadata = System.Text.Json.Serialization.Metadata;

        #nullable disable
        public static class Variables
        {
            public static DaprDynamoClient client;
            public static WebApplicationBuilder builder;
            public static WebApplication app;
            public static IServiceCollection services;
            public static IConfiguration configuration;
            public static ILogger logger;
            public static CancellationToken stopping, cancellationToken;

            // Code that a test appends to an example returns a value through this field. The examples themselves do not use it.
            public static object testResult;
            public static Action<object> testOutput;
        }

        // Stands in for the source-generated JSON serializer context that an application would declare.
        public sealed class AppJson() : System.Text.Json.Serialization.JsonSerializerContext(null), Metadata.IJsonTypeInfoResolver
        {
            public static AppJson Default { get; } = new();

            protected override System.Text.Json.JsonSerializerOptions GeneratedSerializerOptions => null;

            public override Metadata.JsonTypeInfo GetTypeInfo(Type type) => Options.GetTypeInfo(type);

            Metadata.JsonTypeInfo Metadata.IJsonTypeInfoResolver.GetTypeInfo(Type type, System.Text.Json.JsonSerializerOptions options) =>
                new Metadata.DefaultJsonTypeInfoResolver().GetTypeInfo(type, options);
        }
        """;

    private static readonly SyntaxTree PreambleTree = CSharpSyntaxTree.ParseText(Preamble);

    // The assemblies against which examples are compiled. As in a real application, the only DaprDynamo assemblies among them are the
    // client, the contracts and the testing package.
    internal static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => Path.GetFileName(file) is "DaprDynamo.Client.dll" or "DaprDynamo.Contracts.dll" or "DaprDynamo.Testing.dll"
                || !Path.GetFileName(file).StartsWith("DaprDynamo.", StringComparison.Ordinal))
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    private readonly CSharpCompilation _compilation;

    internal CSharpExample(string code)
    {
        var tree = CSharpSyntaxTree.ParseText(code);
        HasStatements = tree.GetCompilationUnitRoot().Members.Any(SyntaxKind.GlobalStatement);
        var options = new CSharpCompilationOptions(HasStatements ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary)
            .WithNullableContextOptions(NullableContextOptions.Enable)
            // Suppress the assembly version warnings, as the .NET SDK does, because a package may have been built against an older
            // framework version.
            .WithSpecificDiagnosticOptions([new("CS1701", ReportDiagnostic.Suppress), new("CS1702", ReportDiagnostic.Suppress)]);
        _compilation = CSharpCompilation.Create($"Example{Guid.NewGuid():N}", [PreambleTree, tree], References, options);
    }

    /// <summary>Whether the example can run, as opposed to only declaring types.</summary>
    internal bool HasStatements { get; }

    internal ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Receives what the code passes to <c>testOutput</c>.</summary>
    internal Action<object>? Output { get; init; }

    internal CancellationToken Stopping { get; init; }

    /// <summary>Returns the compiler's errors and warnings.</summary>
    internal List<string> GetProblems() =>
        [.. _compilation.GetDiagnostics().Where(found => found.Severity >= DiagnosticSeverity.Warning).Select(found => found.ToString())];

    /// <summary>Runs the statements, and returns what they assigned to <c>testResult</c>.</summary>
    internal async Task<object?> RunAsync(DaprDynamoClient? client = null, WebApplicationBuilder? builder = null)
    {
        using var image = new MemoryStream();
        var emitted = _compilation.Emit(image);
        Assert.True(emitted.Success, string.Join('\n', emitted.Diagnostics));

        var assembly = Assembly.Load(image.ToArray());
        var variables = assembly.GetType("Variables")!;
        variables.GetField("client")!.SetValue(null, client);
        variables.GetField("builder")!.SetValue(null, builder);
        variables.GetField("services")!.SetValue(null, builder?.Services);
        variables.GetField("configuration")!.SetValue(null, builder?.Configuration);
        variables.GetField("logger")!.SetValue(null, Logger);
        variables.GetField("stopping")!.SetValue(null, Stopping);
        variables.GetField("testOutput")!.SetValue(null, Output);

        // The entry point blocks until the example's awaits have completed, so it gets a thread of its own.
        var running = Task.Factory.StartNew(
            () => assembly.EntryPoint!.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [Array.Empty<string>()], null),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        await running.WithTimeoutAsync(() => "The example is still running.");
        return variables.GetField("testResult")!.GetValue(null);
    }
}
