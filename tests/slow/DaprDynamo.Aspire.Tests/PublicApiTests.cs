using Aspire.Hosting;
using DaprDynamo.TestKit.Documentation;
using PublicApiGenerator;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

public sealed class PublicApiTests
{
    [Fact]
    public void Public_API_of_the_package_is_unchanged()
    {
        var api = typeof(DaprDynamoBuilderExtensions).Assembly.GeneratePublicApi(new() { IncludeAssemblyAttributes = false });

        Snapshot.AssertUpToDate(
            "tests/slow/DaprDynamo.Aspire.Tests/DaprDynamo.Aspire.Hosting.txt",
            api.ReplaceLineEndings("\n").TrimEnd() + "\n",
            tests: "tests/slow/DaprDynamo.Aspire.Tests --filter PublicApiTests");
    }
}
