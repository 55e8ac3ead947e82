using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.InProcess;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>The data that no fault may lose.</summary>
internal static class SampleKeys
{
    public static readonly string[] Names = ["k1", "k2", "k3"];

    public static async Task WriteAsync(TestNode node)
    {
        foreach (var name in Names)
        {
            (await new KeyApi(node.Http, node.Address).PostAsync(name, "1")).ShouldBe(201);
        }
    }
}
