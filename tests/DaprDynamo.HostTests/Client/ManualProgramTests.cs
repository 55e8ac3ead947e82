using Xunit;

namespace DaprDynamo.HostTests.Client;

public sealed class ManualProgramTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Fact]
    public async Task Program_from_the_manual_of_the_previous_release_works_with_the_current_client() =>
        Assert.Equal(ManualProgram.ExpectedOutput, await ManualProgram.RunAsync(store.Address));
}
