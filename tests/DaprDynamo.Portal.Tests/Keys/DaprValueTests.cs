using System.Text;
using System.Text.Json;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class DaprValueTests
{
    [Theory]
    [InlineData("""{"name": "\ud83d\ude00"}""", true)]
    [InlineData("""{"name": "\ud83d"}""", false)]
    [InlineData("""{"\ud83d": 1}""", false)]
    public void Envelope_is_opened_only_if_the_store_would_accept_its_JSON(string json, bool isOpened)
    {
        var envelope = $"data:application/vnd.daprdynamo.state;base64,{Convert.ToBase64String(Encoding.UTF8.GetBytes(json))}";

        Assert.Equal(isOpened, DaprValue.Unwrap(JsonSerializer.SerializeToElement(envelope)) is not null);
    }
}
