using DaprDynamo.TestKit;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>Repeatedly kills a process that writes to a store, and verifies the store after each kill.</summary>
/// <remarks>Set <c>DYNAMO_TEST_SEED</c> to kill the process at other points.</remarks>
[Trait("Tier", "Release")]
public sealed class CrashedStoreTests(ITestOutputHelper output)
{
    private const int Kills = 20;

    private readonly AcknowledgedWrites _acknowledged = new();

    [Fact]
    public async Task Acknowledged_writes_survive_a_kill()
    {
        output.WriteLine($"Seed {TestSeed.Value}");
        var random = new Random(TestSeed.Value);
        var folder = Directory.CreateTempSubdirectory("daprdynamo-crash-").FullName;
        var total = 0;
        try
        {
            for (var kill = 1; kill <= Kills; kill++)
            {
                using var timeout = new CancellationTokenSource(TestTimeout.Max);
                var lines = await WriteUntilKilledAsync(folder, random.Next(), random.Next(1, 500), timeout.Token);
                Assert.NotEmpty(lines);
                total += lines.Count;
                lines.ForEach(_acknowledged.Add);
                await _acknowledged.CheckAsync(folder);
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        output.WriteLine($"{Kills} kills, {total} acknowledged writes, {_acknowledged.KeyCount} keys");
    }

    private static async Task<List<string>> WriteUntilKilledAsync(
        string folder, int seed, int linesBeforeKill, CancellationToken cancellationToken)
    {
        using var writer = CrashWriterProcess.Start(folder, seed);
        var lines = new List<string>();
        while (await writer.ReadLineAsync(cancellationToken) is { } line)
        {
            lines.Add(line);
            if (lines.Count == linesBeforeKill)
            {
                writer.Kill();
            }
        }

        // Every complete line that was printed before the kill is an acknowledged write. A truncated last line is not.
        var errors = await writer.WaitForExitAsync(cancellationToken);
        Assert.True(lines.Count >= linesBeforeKill, $"The writer exited unexpectedly after {lines.Count} lines. {errors}");
        if (!lines[^1].EndsWith('.'))
        {
            lines.RemoveAt(lines.Count - 1);
        }

        return lines;
    }
}
