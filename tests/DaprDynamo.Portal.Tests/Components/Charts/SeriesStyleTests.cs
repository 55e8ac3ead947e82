using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Components.Charts;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Charts;

public sealed class SeriesStyleTests
{
    [Fact]
    public void Operations_of_this_release_differ_in_style_and_use_no_node_color()
    {
        var names = typeof(KeyOperationNames).GetFields().Select(field => (string)field.GetRawConstantValue()!).ToList();
        var colors = names.Except([KeyOperationNames.Other]).Select(name => SeriesStyle.OfOperation(name).ColorClass).ToList();
        Assert.Equal(12, colors.Distinct().Count());
        Assert.NotEqual(SeriesStyle.OfOperation("batch").ColorClass, SeriesStyle.OfOperation("transaction").ColorClass);
        Assert.All(colors, color => Assert.StartsWith("series-hue-", color, StringComparison.Ordinal));
        Assert.Distinct(names.Select(SeriesStyle.OfOperation));
    }

    [Fact]
    public void Error_statuses_of_the_key_API_differ_in_color()
    {
        int[] statuses = [401, 403, 429, 500, 502, 503, 504, 507];
        Assert.Distinct(statuses.Select(status => SeriesStyle.OfHttpStatus(status).ColorClass));
    }
}
