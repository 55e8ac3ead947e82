using System.Globalization;
using DaprDynamo.Core.Ring;
using DaprDynamo.CrashWriter;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>
/// Kills the crash writer just before a sync, several times in the same folder. From its recorded system calls, the test builds the states
/// that a power failure could have left at random points, and verifies the store in each.
/// </summary>
/// <remarks>Set <c>DYNAMO_TEST_POWER_CUTS</c> for more states, and <c>DYNAMO_TEST_SEED</c> for different ones.</remarks>
public sealed class RecordedPowerCutTests(ITestOutputHelper output)
{
    private const int FreedMiB = 8;

    public enum BackgroundWork
    {
        None,
        Migration,
        Shrinking,
    }

    [Theory]
    [InlineData(BackgroundWork.None)]
    [InlineData(BackgroundWork.Migration)]
    [InlineData(BackgroundWork.Shrinking)]
    public async Task Acknowledged_writes_and_recovered_records_survive_a_power_failure(BackgroundWork work)
    {
        Strace.Require();
        var seed = TestSeed.Value;
        var cuts = Setting("DYNAMO_TEST_POWER_CUTS", work == BackgroundWork.None ? 45 : 24);
        var runs = 3 + (cuts / 100);
        output.WriteLine($"Seed {seed}");
        var random = new Random(seed);
        using var temporary = new TempFolder();
        var folder = Path.Combine(temporary.Path, "data");
        var disk = new RecordedDisk(folder);
        var acknowledged = new AcknowledgedWrites();
        if (work != BackgroundWork.None)
        {
            await CreateStoreAsync(folder, work, acknowledged);
            disk.AddExistingFiles();
        }

        for (var run = 0; run < runs; run++)
        {
            // Kill the writer at an fdatasync in even runs and at an fsync in odd runs, because the write-ahead log uses the former and
            // SQLite the latter.
            var killedAt = string.Create(
                CultureInfo.InvariantCulture, $"{(run % 2 == 0 ? "fdatasync" : "fsync")}:signal=SIGKILL:when={random.Next(10, 40)}");
            var calls = await RecordUntilKilledAsync(folder, seed: random.Next(), work, killedAt, temporary.Path);
            // At startup, the writer process prints the records that it has recovered. Find the first system call after that output, and
            // always simulate a power failure there, to check that the recovered records are already durable.
            var afterRecovery = calls.FindIndex(calls.FindIndex(call => call is DiskCall.Print), call => call is not DiskCall.Print);
            var failurePoints = Enumerable.Range(0, cuts / runs).Select(_ => random.Next(calls.Count)).Append(afterRecovery).ToHashSet();
            for (var i = 0; i < calls.Count; i++)
            {
                if (failurePoints.Contains(i))
                {
                    await VerifyAfterPowerFailureAsync(disk, acknowledged, i == afterRecovery ? null : random);
                }

                disk.Apply(calls[i]);
                if (calls[i] is DiskCall.Print print)
                {
                    acknowledged.Add(print.Line);
                }
            }

            disk.EndProcess();
            output.WriteLine($"Run {run + 1}: {calls.Count} calls, {failurePoints.Count} power cuts, {acknowledged.KeyCount} keys");
        }

        Assert.True(work != BackgroundWork.Shrinking || await CountFreePagesAsync(folder) < FreedMiB * 256 * 3 / 4, "No pages were moved.");
    }

    /// <summary>
    /// Creates a store with enough large values for several steps of the work. It has the format of release 0.2.0, or free pages before the
    /// records, so that shrinking must move those.
    /// </summary>
    private static async Task CreateStoreAsync(string folder, BackgroundWork work, AcknowledgedWrites acknowledged)
    {
        var none = CancellationToken.None;
        if (work == BackgroundWork.Shrinking)
        {
            await acknowledged.CheckAsync(folder);
            await ExecuteAsync(folder, $"CREATE TABLE filler AS SELECT zeroblob({FreedMiB} << 20)");
        }

        await using (var store = await SqliteRecordStore.OpenAsync(
            new SqliteStoreOptions { Folder = folder }, CrashRecords.Space, TimeProvider.System, NullLogger.Instance, none))
        {
            await Task.WhenAll(Enumerable.Range(0, 800).Select(number => Key.FromText($"key/{number}")).Select(key =>
            {
                var record = CrashRecords.NextWrite(key, store.StorageGeneration)(null)!;
                var stored = CrashRecords.HasRegister(key) ? CrashRecords.WithRegister(record) : new(record, null);
                return store.ChangeRegisterAsync(key, _ => stored, none).AsTask();
            }));
        }

        await acknowledged.CheckAsync(folder);
        await ExecuteAsync(folder, work == BackgroundWork.Shrinking ? "DROP TABLE filler" : EarlierStoreFormats.RevertSql(5));
    }

    private static async Task<long> CountFreePagesAsync(string folder) => (long)(await ExecuteAsync(folder, "PRAGMA freelist_count"))!;

    private static async Task<object?> ExecuteAsync(string folder, string sql)
    {
        await using var connection = new SqliteConnection($"Data Source={Path.Combine(folder, "store.db")};Pooling=False");
        await connection.OpenAsync();
        await using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The statements are constants of the tests.
        command.CommandText = sql;
#pragma warning restore CA2100
        return await command.ExecuteScalarAsync();
    }

    private static async Task VerifyAfterPowerFailureAsync(RecordedDisk disk, AcknowledgedWrites acknowledged, Random? random)
    {
        using var crashedFolder = new TempFolder();
        disk.SimulatePowerFailure(random, crashedFolder.Path);
        await acknowledged.Copy().CheckAsync(crashedFolder.Path);
    }

    private static async Task<List<DiskCall>> RecordUntilKilledAsync(
        string folder, int seed, BackgroundWork work, string killedAt, string logFolder)
    {
        var log = Path.Combine(logFolder, "calls");
        string[] options = work == BackgroundWork.Shrinking ? ["--shrink-early"] : [];
        await using var writer = Strace.Run(
            [.. SystemCallLog.Options, "-e", "inject=" + killedAt, "-o", log],
            typeof(CrashRecords),
            [folder, seed.ToString(CultureInfo.InvariantCulture), .. options, "--until-killed"],
            Path.GetDirectoryName(folder)!);
        await writer.WaitForExitAsync(TestTimeout.LongWork);
        var calls = SystemCallLog.Read(log).ToList();
        Assert.True(calls.Exists(call => call is DiskCall.Print), $"The writer wrote nothing. {writer.Output}");
        return calls;
    }

    private static int Setting(string name, int value) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } set ? int.Parse(set, CultureInfo.InvariantCulture) : value;
}
