using ArchUnitNET.Domain;
using ArchUnitNET.Domain.Dependencies;
using ArchUnitNET.Loader;
using Xunit;

namespace DaprDynamo.Tests.Architecture;

/// <summary>A type of the product that uses another, read from the compiled code.</summary>
/// <param name="From">The type that uses.</param>
/// <param name="To">The type that is used.</param>
internal sealed record CodeUse(string From, string To)
{
    /// <summary>The projects whose code is read.</summary>
    internal static readonly string[] Projects =
    [
        "DaprDynamo.Contracts", "DaprDynamo.Core", "DaprDynamo.Cluster", "DaprDynamo.Storage", "DaprDynamo.Dapr", "DaprDynamo.Transport",
        "DaprDynamo.ServiceDefaults", "DaprDynamo.Client", "DaprDynamo.Node", "DaprDynamo.Portal", "DaprDynamo.LocalCluster",
    ];

    private static readonly Lazy<IType[]> Types = new(() =>
    [
        .. new ArchLoader().LoadAssemblies([.. Projects.Select(System.Reflection.Assembly.Load)]).Build().Types.Where(type => ProjectOf(type.FullName) is not null),
    ]);

    private static readonly Lazy<CodeUse[]> Read = new(() =>
    [
        .. Types.Value
            .SelectMany(type => type.Dependencies.SelectMany(TargetsOf).Distinct().Select(target => new CodeUse(type.FullName, target)))
            .Where(use => ProjectOf(use.To) is not null)
            .Distinct(),
    ]);

    /// <summary>All uses between types of the product.</summary>
    internal static IReadOnlyList<CodeUse> All => Read.Value;

    /// <summary>The types that call one of a type's methods.</summary>
    internal static IEnumerable<string> CallersOf(System.Type type, params string[] methods) => Types.Value
        .Where(caller => caller.Dependencies.OfType<MethodCallDependency>().Any(call =>
            call.TargetMember.DeclaringType.FullName == type.FullName && methods.Contains(call.TargetMember.Name.Split('(')[0])))
        .Select(caller => caller.FullName);

    /// <summary>The project in which a type lies; null for one that is not the product's.</summary>
    internal static string? ProjectOf(string type) => Projects.FirstOrDefault(project => type.StartsWith(project + ".", StringComparison.Ordinal));

    /// <summary>Fails with each of the uses that should not be, a line each.</summary>
    internal static void AssertNone(IEnumerable<CodeUse> uses, string because)
    {
        var lines = uses.Select(use => $"  {use}").Order(StringComparer.Ordinal).ToList();
        Assert.True(lines.Count == 0, $"{because}\n{string.Join('\n', lines)}");
    }

    public override string ToString() => $"{From} uses {To}";

    /// <summary>Type parameters are skipped, because the loader can attribute one to any type that has a parameter of that name.</summary>
    private static IEnumerable<string> TargetsOf(ITypeDependency dependency) =>
        dependency.TargetGenericArguments.SelectMany(TypesOf).Prepend(dependency.Target)
            .Where(type => !type.IsGenericParameter).Select(type => type.FullName);

    private static IEnumerable<IType> TypesOf(GenericArgument argument) => argument.GenericArguments.SelectMany(TypesOf).Prepend(argument.Type);
}
