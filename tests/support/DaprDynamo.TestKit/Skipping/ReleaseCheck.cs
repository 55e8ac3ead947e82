namespace DaprDynamo.TestKit.Skipping;

/// <summary>
/// Divides the tests into two sets. Those marked <c>[Trait("Check", "Release")]</c> are too slow for CI and run only in
/// <c>.ci/release-check</c>, which runs no others.
/// </summary>
public static class ReleaseCheck
{
    /// <summary>The environment variable that selects the release check when it is <c>1</c>.</summary>
    public const string EnvironmentVariableName = "DYNAMO_RELEASE_CHECK";

    /// <summary>Whether this test run executes the slow pre-release tests (the release check) instead of the ordinary ones.</summary>
    /// <exception cref="InvalidOperationException">The variable has a value other than <c>0</c> or <c>1</c>.</exception>
    public static bool IsRunning => Environment.GetEnvironmentVariable(EnvironmentVariableName) switch
    {
        null or "" or "0" => false,
        "1" => true,
        var other =>
            throw new InvalidOperationException($"{EnvironmentVariableName} is '{other}'. Set it to 1 for the release check, or to 0."),
    };

    /// <summary>Whether a test with these traits belongs to the release check.</summary>
    public static bool Includes(IReadOnlyDictionary<string, List<string>> traits) =>
        traits.TryGetValue("Check", out var checks) && checks.Contains("Release", StringComparer.OrdinalIgnoreCase);
}
