using DaprDynamo.Portal.Components.Pages.Overview;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class PendingUrlUpdateTests : PortalTestContext
{
    [Theory]
    [InlineData("?partition=3", true)]
    [InlineData("cluster/node-2", false)]
    public void Update_is_made_once_unless_the_user_has_left_the_page(string target, bool isMade)
    {
        using var update = new PendingUrlUpdate(Navigation);
        update.Request();

        NavigateTo(target);

        Assert.Equal((isMade, false), (update.TryTake(), update.TryTake()));
    }
}
