using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.CrashWriter;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

// Usage: DaprDynamo.CrashWriter <folder> <seed> [--shrink-early] [--until-killed]. Prints "own|hint <key> <counter> ." for each record in
// the store, and then for each acknowledged write. It runs until it is killed or its standard input closes, as it does when the test exits.
const int writerCount = 6;
const int keyCount = 40;

var folder = args[0];
var seed = int.Parse(args[1], CultureInfo.InvariantCulture);
using var stop = new CancellationTokenSource();
await using var store = await SqliteRecordStore.OpenAsync(
    // Use a small write-ahead log, so that it fills up every few hundred writes.
    new SqliteStoreOptions { Folder = folder, MaxLogSizeBytes = 256 * 1024 },
    CrashRecords.Space,
    args.Contains("--shrink-early") ? new ShortTimers() : TimeProvider.System,
    NullLogger.Instance,
    CancellationToken.None);
var output = TextWriter.Synchronized(new StreamWriter(Console.OpenStandardOutput()) { AutoFlush = true });
await ShowAllAsync();
var writers = Enumerable.Range(0, writerCount).Select(number => Task.Run(() => WriteAsync(new Random(seed + number)))).ToList();
if (args is not [.., "--until-killed"])
{
    await Console.In.ReadToEndAsync();
}
else
{
    // Sleep until the test kills this process, which it does long before the delay ends.
    await Task.Delay(TimeSpan.FromMinutes(1));
}

await stop.CancelAsync();
await Task.WhenAll(writers);

async Task ShowAllAsync()
{
    for (var partition = 0; partition < CrashRecords.Space.Count; partition++)
    {
        foreach (var (key, record) in await store.ReadPageAsync(partition, null, int.MaxValue, CancellationToken.None))
        {
            var register = await store.ReadRegisterAsync(key, CancellationToken.None);
            if (!CrashRecords.IsMatchingRegister(register, key, record))
            {
                throw new InvalidDataException($"The register of {key} was not changed with its record.");
            }

            await PrintAsync("own", key, record);
        }
    }

    foreach (var hint in await store.ReadHintsAsync(CrashRecords.HintOwner, 0, int.MaxValue, CancellationToken.None))
    {
        await PrintAsync("hint", hint.Key, hint.Record);
    }
}

async Task WriteAsync(Random random)
{
    while (!stop.IsCancellationRequested)
    {
        // Let all writers share the same keys, so that one commit often contains several writes of one key.
        var key = Key.FromText($"key/{random.Next(keyCount)}");
        var change = CrashRecords.NextWrite(key, store.StorageGeneration);
        var isHint = random.Next(4) == 0;
        try
        {
            var written = isHint
                ? await store.ChangeHintAsync(CrashRecords.HintOwner, key, change, CancellationToken.None)
                : await WriteRecordAsync(key, change);
            await PrintAsync(isHint ? "hint" : "own", key, written!);
        }
        catch (StoreFullException)
        {
            // Ignore the failed write and keep writing, because the injected disk error may be transient.
        }
    }
}

async Task<StoredRecord?> WriteRecordAsync(Key key, RecordChange change)
{
    if (!CrashRecords.HasRegister(key))
    {
        return await store.ChangeAsync(key, change, CancellationToken.None);
    }

    var stored = await store.ChangeRegisterAsync(key, held => CrashRecords.WithRegister(change(held.Record)!), CancellationToken.None);
    return stored.Record;
}

// Each line is printed with one write and ends with a period, so that the test can recognize a line that the kill truncated.
Task PrintAsync(string kind, Key key, StoredRecord record) => output.WriteLineAsync(string.Create(
    CultureInfo.InvariantCulture,
    $"{kind} {key} {record.Versions.Context.HighestCounterOf(CrashRecords.ActorOf(store.StorageGeneration))} ."));
