using System.Globalization;

namespace DaprDynamo.TestKit;

/// <summary>The seed of the tests' random choices. It is fixed, so that a failure can be replayed.</summary>
public static class TestSeed
{
    /// <summary>The value of <c>DYNAMO_TEST_SEED</c>; 1 if that is not set.</summary>
    public static int Value { get; } =
        Environment.GetEnvironmentVariable("DYNAMO_TEST_SEED") is { Length: > 0 } seed ? int.Parse(seed, CultureInfo.InvariantCulture) : 1;
}
