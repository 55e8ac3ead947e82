using System.Net;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>The cart sample with a real sidecar and the repository's component file.</summary>
[Trait("Tier", "Release")]
public sealed class DaprCartTests(DaprStateFixture dapr) : IClassFixture<DaprStateFixture>
{
    private const string Sample = "DaprDynamo.CartSample.dll";

    [Fact]
    public async Task Carts_work_without_placement_and_scheduler()
    {
        await using var sample = await dapr.StartApplicationAsync([Sample], hasServices: false);

        await PostAsync(sample, "/carts/ann/tea");

        Assert.Equal("""["tea"]""", await sample.Http.GetStringAsync("/carts/ann"));
    }

    [Fact]
    public async Task Checkout_counts_the_sales_of_each_item_and_deletes_the_cart()
    {
        DaprApplication.CheckPrerequisites();
        await using var sample = await dapr.StartApplicationAsync([Sample]);

        await PostAsync(sample, "/carts/bob/milk", "/carts/bob/bread", "/carts/bob/milk", "/checkout/bob");
        await PostAsync(sample, "/carts/bob/milk", "/checkout/bob");

        Assert.Equal(3, await sample.Http.GetFromJsonAsync<int>("/sales/milk"));
        Assert.Equal(1, await sample.Http.GetFromJsonAsync<int>("/sales/bread"));
        Assert.Equal("[]", await sample.Http.GetStringAsync("/carts/bob"));
        using var repeated = await sample.Http.PostAsync("/checkout/bob", null);
        Assert.Equal(HttpStatusCode.NotFound, repeated.StatusCode);
    }

    [Fact]
    public async Task Checkout_of_a_sold_out_item_fails_before_any_sale_and_keeps_the_cart()
    {
        DaprApplication.CheckPrerequisites();
        await using var sample = await dapr.StartApplicationAsync([Sample]);
        await PostAsync(sample, "/carts/eve/toast", "/carts/eve/caviar");

        using var checkout = await sample.Http.PostAsync("/checkout/eve", null);

        Assert.Equal(HttpStatusCode.Conflict, checkout.StatusCode);
        Assert.Contains("caviar", await checkout.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(0, await sample.Http.GetFromJsonAsync<int>("/sales/toast"));
        Assert.Equal("""["toast","caviar"]""", await sample.Http.GetStringAsync("/carts/eve"));
    }

    private static async Task PostAsync(DaprApplication sample, params string[] paths)
    {
        foreach (var path in paths)
        {
            using var response = await sample.Http.PostAsync(path, null);
            Assert.True(response.IsSuccessStatusCode, $"{path}: {response.StatusCode}\n{sample.Output()}");
        }
    }
}
