using DaprDynamo.TestKit;
using FsCheck;

namespace DaprDynamo.UnitTests;

internal static class SeededProperties
{
    /// <summary>Checks a property on the cases that <see cref="TestSeed"/> generates. A failure names the seed.</summary>
    internal static void CheckSeeded(this Property property) => Check.One(
        $"DYNAMO_TEST_SEED={TestSeed.Value}",
        Config.QuickThrowOnFailure.WithReplay(new Replay(new Rnd((ulong)TestSeed.Value), null)),
        property);
}
