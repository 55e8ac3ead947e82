using ArchUnitNET.Domain;
using ArchUnitNET.Domain.Dependencies;
using ArchUnitNET.Loader;
using Xunit;

namespace DaprDynamo.HostTests.Architecture;

/// <summary>A dependency of one product type on another, read from the compiled assemblies.</summary>
/// <param name="From">The full name of the dependent type.</param>
/// <param name="To">The full name of the type that it depends on.</param>
internal sealed record TypeDependency(string From, string To)
{
    /// <summary>The projects whose assemblies are analyzed.</summary>
    internal static readonly string[] Projects =
    [
        "DaprDynamo.Contracts", "DaprDynamo.Core", "DaprDynamo.Cluster", "DaprDynamo.Storage", "DaprDynamo.Dapr", "DaprDynamo.Transport",
        "DaprDynamo.HttpApi",
        "DaprDynamo.ServiceDefaults", "DaprDynamo.Client", "DaprDynamo.Node", "DaprDynamo.Portal", "DaprDynamo.LocalCluster",
        "DaprDynamo.Backup", "DaprDynamo.StateStore", "DaprDynamo.DaprState", "DaprDynamo.Disk", "DaprDynamo.Testing", "DaprDynamo.Tool",
    ];

    private static readonly Lazy<IType[]> Types = new(() =>
    [
        .. new ArchLoader().LoadAssemblies([.. Projects.Select(System.Reflection.Assembly.Load)]).Build().Types
            .Where(type => ProjectOf(type.FullName) is not null),
    ]);

    private static readonly Lazy<TypeDependency[]> LazyDependencies = new(() =>
    [
        .. Types.Value
            .SelectMany(
                type => type.Dependencies.SelectMany(TargetsOf).Distinct().Select(target => new TypeDependency(type.FullName, target)))
            .Where(use => ProjectOf(use.To) is not null)
            .Distinct(),
    ]);

    /// <summary>All dependencies between product types.</summary>
    internal static IReadOnlyList<TypeDependency> All => LazyDependencies.Value;

    /// <summary>Returns the full names of the types that call any of the given methods.</summary>
    internal static IEnumerable<string> CallersOf(System.Type type, params string[] methods) => Types.Value
        .Where(caller => caller.Dependencies.OfType<MethodCallDependency>().Any(call =>
            call.TargetMember.DeclaringType.FullName == type.FullName && methods.Contains(call.TargetMember.Name.Split('(')[0])))
        .Select(caller => caller.FullName);

    /// <summary>Returns the project that declares a type, or null if it is not a product type.</summary>
    internal static string? ProjectOf(string type) =>
        Projects.FirstOrDefault(project => type.StartsWith(project + ".", StringComparison.Ordinal));

    /// <summary>Asserts that there are no such dependencies. The failure message lists one per line.</summary>
    internal static void AssertNone(IEnumerable<TypeDependency> uses, string because)
    {
        var lines = uses.Select(use => $"  {use}").Order(StringComparer.Ordinal).ToList();
        Assert.True(lines.Count == 0, $"{because}\n{string.Join('\n', lines)}");
    }

    public override string ToString() => $"{From} uses {To}";

    /// <summary>
    /// Returns the full names of a dependency's target type and its generic arguments. Skips type parameters, because the assembly loader
    /// can attribute one to any type that has a parameter of that name.
    /// </summary>
    private static IEnumerable<string> TargetsOf(ITypeDependency dependency) =>
        dependency.TargetGenericArguments.SelectMany(TypesOf).Prepend(dependency.Target)
            .Where(type => !type.IsGenericParameter).Select(type => type.FullName);

    private static IEnumerable<IType> TypesOf(GenericArgument argument) =>
        argument.GenericArguments.SelectMany(TypesOf).Prepend(argument.Type);
}
