using Xunit;

namespace DaprDynamo.UnitTests.Paxos;

/// <summary>Runs random histories of <see cref="RegisterModel"/>. The same seed always produces the same history.</summary>
public class RegisterModelTests
{
    [Fact]
    public void Each_chosen_proposal_includes_all_earlier_ones_even_if_replicas_lose_state()
    {
        var chosen = 0;
        var dropped = 0;
        for (var seed = 1; seed <= 1_500; seed++)
        {
            var model = new RegisterModel(seed);
            model.Run(steps: 400);
            Assert.True(model.Violation is null, $"Seed {seed}: {model.Violation}");
            chosen = chosen + model.Committed;
            dropped = dropped + model.Dropped;
        }

        Assert.True(chosen > 3_000 && dropped > 50, $"Only {chosen} proposals were chosen, and {dropped} registers dropped.");
    }
}
