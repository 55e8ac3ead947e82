using System.CommandLine;
using DaprDynamo.Benchmarks.Absent;
using DaprDynamo.Benchmarks.Access;
using DaprDynamo.Benchmarks.Backups;
using DaprDynamo.Benchmarks.Baseline;
using DaprDynamo.Benchmarks.Codecs;
using DaprDynamo.Benchmarks.Compare;
using DaprDynamo.Benchmarks.Deletes;
using DaprDynamo.Benchmarks.Expiry;
using DaprDynamo.Benchmarks.Failover;
using DaprDynamo.Benchmarks.Fairness;
using DaprDynamo.Benchmarks.Growth;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.Overload;
using DaprDynamo.Benchmarks.Pages;
using DaprDynamo.Benchmarks.Peers;
using DaprDynamo.Benchmarks.Replication;
using DaprDynamo.Benchmarks.Routing;
using DaprDynamo.Benchmarks.Scale;
using DaprDynamo.Benchmarks.Sessions;
using DaprDynamo.Benchmarks.Soak;
using DaprDynamo.Benchmarks.StateStore;
using DaprDynamo.Benchmarks.Tail;
using DaprDynamo.Benchmarks.Transactions;
using DaprDynamo.Benchmarks.WarmUp;
using DaprDynamo.Benchmarks.Watchers;
using DaprDynamo.Benchmarks.Workflows;

if (args is [SingleInvocationNode.Command, .. var settings])
{
    return await SingleInvocationNode.RunAsync(settings);
}

if (args is [CacheBurst.Command, var address, var operation, var isCold])
{
    return await CacheBurst.RunAsync(address, Enum.Parse<CacheOperation>(operation), bool.Parse(isCold));
}

Option<int> nodes = new("--nodes") { Description = "How many node processes to start", DefaultValueFactory = _ => 5 };
Option<int> keys = new("--keys") { Description = "How many real key-value pairs to write", DefaultValueFactory = _ => 20_000 };
Option<int> clients = new("--clients") { Description = "How many clients write and read concurrently", DefaultValueFactory = _ => 32 };
Option<string> storage = new("--storage") { Description = "'sqlite' or 'memory'", DefaultValueFactory = _ => "sqlite" };
Option<int> threeNodes = new("--nodes") { Description = "How many node processes to start", DefaultValueFactory = _ => 3 };
Option<int> seconds = new("--seconds") { Description = "How long each measurement takes", DefaultValueFactory = _ => 10 };
Option<int> connections = new("--connections") { Description = "How many connections send concurrently", DefaultValueFactory = _ => 32 };
Option<int> valueSize = new("--value-size") { Description = "The size of each value in bytes of JSON", DefaultValueFactory = _ => 128 };
Option<int> overloadConnections = new("--surplus")
{
    Description = "How many connections send during overload",
    DefaultValueFactory = _ => 1500,
};
Option<int> peakConnections = new("--connections")
{
    Description = "How many connections send while the peak is measured",
    DefaultValueFactory = _ => 400,
};
Option<int> pageCount = new("--pages") { Description = "How many pages of the portal are open", DefaultValueFactory = _ => 50 };
Option<int> rate = new("--rate") { Description = "How many requests clients send per second", DefaultValueFactory = _ => 1000 };
Option<int> port = new("--port") { Description = "The port to listen on", Required = true };

Command load = new(
    "load", "Write real data, kill a node halfway, read it back through every node; exit code 1 if a value is missing or wrong")
{
    nodes, keys, clients, storage,
};
load.SetAction((parsed, _) => BulkLoad.RunAsync(
    new BulkLoadOptions(parsed.GetValue(nodes), parsed.GetValue(keys), parsed.GetValue(clients), parsed.GetValue(storage)!)));

Option<int> roundSeconds = new("--seconds")
{
    Description = "How long each system is measured per round, in seconds",
    DefaultValueFactory = _ => 3,
};
Option<int> rounds = new("--rounds") { Description = "How many rounds to measure", DefaultValueFactory = _ => 4 };
Option<int> keyCount = new("--keys") { Description = "How many keys are written and read", DefaultValueFactory = _ => 10_000 };
Option<int[]> connectionCounts = new("--connections")
{
    Description = "How many connections send concurrently; one comparison runs for each value",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => [32],
};
Option<bool> json = new("--json") { Description = "Print JSON instead of tables" };
Option<string?> baseline = new("--baseline") { Description = "A folder with another build of the node, to be measured too" };
Option<Workload[]> requests = new("--requests")
{
    Description = "The workloads to measure",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => Enum.GetValues<Workload>(),
};
Option<OptionalSystem[]> excludedSystems = new("--without")
{
    Description = "The systems to leave out",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => [],
};
Option<string[]> baselines = new("--baseline")
{
    Description = "Folders with other builds of the node, to be measured too",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => [],
};
Option<string[]> etcdPrograms = new("--etcd")
{
    Description = "The etcd programs to measure; by default the installed one",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => EtcdCluster.InstalledPrograms,
};
Option<bool> typed = new("--typed") { Description = "Call DaprDynamo through the typed client instead of a minimal HTTP client" };
Command compare = new(
    "compare", "Compare reads, writes and conditional writes with a bare endpoint, and with etcd, Redis and Garnet if they are installed")
{
    requests, threeNodes, roundSeconds, rounds, connectionCounts, keyCount, valueSize, baselines, excludedSystems, etcdPrograms, typed,
    json,
};
compare.SetAction((parsed, _) => new CompareRun(new CompareOptions(
    parsed.GetValue(requests)!,
    parsed.GetValue(threeNodes),
    parsed.GetValue(roundSeconds),
    parsed.GetValue(rounds),
    parsed.GetValue(connectionCounts)!,
    parsed.GetValue(keyCount),
    parsed.GetValue(valueSize),
    parsed.GetValue(baselines)!,
    parsed.GetValue(excludedSystems)!,
    parsed.GetValue(json))
{
    EtcdPrograms = parsed.GetValue(etcdPrograms)!,
    UsesTypedClient = parsed.GetValue(typed),
}).RunAsync());

Option<int> loadSeconds = new("--seconds") { Description = "How long each cluster is under load", DefaultValueFactory = _ => 120 };
Command coldStart = new("warm-up", "Measure how soon a restarted cluster reaches its full speed")
{
    baselines, loadSeconds, connections, valueSize,
};
coldStart.SetAction((parsed, _) => new WarmUpRun(
    parsed.GetValue(baselines)!, parsed.GetValue(loadSeconds), parsed.GetValue(connections), parsed.GetValue(valueSize)).RunAsync());

Option<int> manyKeys = new("--keys") { Description = "How many keys the cluster grows to", DefaultValueFactory = _ => 1_000_000 };
Option<string?> cache = new("--cache") { Description = "A folder in which loaded data directories are kept for later runs" };
Command growth = new("growth", "Compare the throughput with many keys and with few, and measure memory")
{
    threeNodes, manyKeys, roundSeconds, rounds, connections, valueSize, cache,
};
growth.SetAction((parsed, _) => new GrowthRun(LoadedClusterOf(parsed), parsed.GetValue(roundSeconds), parsed.GetValue(rounds)).RunAsync());

Argument<string> earlierRelease = new("folder") { Description = "The folder that holds an earlier release, in the subfolder 'node'" };
Command listing = new("listing", "List many keys with an earlier release, upgrade its nodes, and list the keys again")
{
    earlierRelease, threeNodes, manyKeys, connections, valueSize, cache,
};
listing.SetAction((parsed, _) => new ListingRun(LoadedClusterOf(parsed), parsed.GetValue(earlierRelease)!).RunAsync());

Command neighbours = new("neighbours", "Measure a short page of keys and a get of an absent key beside large values and tombstones")
{
    rounds,
};
neighbours.SetAction((parsed, _) => NeighboursRun.RunAsync(parsed.GetValue(rounds)));

LoadedClusterOptions LoadedClusterOf(ParseResult parsed) => new(
    parsed.GetValue(threeNodes), parsed.GetValue(manyKeys), parsed.GetValue(connections), parsed.GetValue(valueSize),
    parsed.GetValue(cache));

Option<int[]> sizes = new("--nodes")
{
    Description = "How many nodes the clusters have; one comparison runs for each value",
    AllowMultipleArgumentsPerToken = true,
    DefaultValueFactory = _ => [3, 5],
};
Option<int> replicationConnections = new("--connections")
{
    Description = "How many connections send concurrently",
    DefaultValueFactory = _ => 64,
};
Command replication = new(
    "replication", "Compare direct links, links through Dapr sidecars, and one Dapr invocation per replica operation; needs Consul")
{
    sizes, roundSeconds, rounds, replicationConnections, valueSize,
};
replication.SetAction((parsed, _) => new ReplicationRun(new ReplicationOptions(
    parsed.GetValue(sizes)!,
    parsed.GetValue(roundSeconds),
    parsed.GetValue(rounds),
    parsed.GetValue(replicationConnections),
    parsed.GetValue(valueSize))).RunAsync());

Command overload = new("overload", "Measure goodput at four times the peak load, and again with one node killed")
{
    nodes, seconds, peakConnections, overloadConnections, storage,
};
overload.SetAction((parsed, _) => new OverloadRun(new OverloadOptions(
    parsed.GetValue(nodes),
    parsed.GetValue(seconds),
    parsed.GetValue(peakConnections),
    parsed.GetValue(overloadConnections),
    parsed.GetValue(storage)!)).RunAsync());

Command pages = new("pages", "Measure the portal's CPU usage, memory and update delay with many open pages under steady load")
{
    nodes, pageCount, rate, seconds,
};
pages.SetAction((parsed, _) => new PagesRun(new PagesOptions(
    parsed.GetValue(nodes), parsed.GetValue(pageCount), parsed.GetValue(rate), parsed.GetValue(seconds))).RunAsync());

Argument<string> baselineFolder = new("folder") { Description = "The other build, published to the subfolders 'node' and 'portal'" };
Option<int> baselineWarmUp = new("--warm-up") { Description = "How many seconds to warm up", DefaultValueFactory = _ => 120 };
Command cpuComparison = new("baseline", "Compare the nodes' CPU time per request with that of another build, while a portal polls each")
{
    baselineFolder, rate, seconds, rounds, baselineWarmUp,
};
cpuComparison.SetAction((parsed, _) => new BaselineRun(new BaselineOptions(
    parsed.GetValue(baselineFolder)!,
    parsed.GetValue(rate),
    parsed.GetValue(seconds),
    parsed.GetValue(rounds),
    parsed.GetValue(baselineWarmUp))).RunAsync());

Command tail = new("tail", "Measure tail latency at 70 % of the peak load, and again with one node frozen")
{
    nodes, seconds, connections, keyCount, valueSize,
};
tail.SetAction((parsed, _) => new TailRun(new TailOptions(
    parsed.GetValue(nodes),
    parsed.GetValue(seconds),
    parsed.GetValue(connections),
    parsed.GetValue(keyCount),
    parsed.GetValue(valueSize))).RunAsync());

Option<int> rateRounds = new("--rounds") { Description = "How many rounds of reads and creates to measure", DefaultValueFactory = _ => 3 };
Option<int> warmUp = new("--warm-up")
{
    Description = "How many seconds to warm up reads and creates, each",
    DefaultValueFactory = _ => 60,
};
Command rates = new("rates", "Measure tail latency at fixed rates of 11,000 reads and 3,500 creates per second")
{
    seconds, rateRounds, warmUp, connections, keyCount, valueSize, baseline,
};
rates.SetAction((parsed, _) => new FixedRatesRun(new FixedRatesOptions(
    parsed.GetValue(seconds),
    parsed.GetValue(rateRounds),
    parsed.GetValue(warmUp),
    parsed.GetValue(connections),
    parsed.GetValue(keyCount),
    parsed.GetValue(valueSize),
    parsed.GetValue(baseline))).RunAsync());

Option<int> deletedKeys = new("--keys") { Description = "How many keys are deleted", DefaultValueFactory = _ => 100_000 };
Option<int> grace = new("--grace") { Description = "The tombstone grace period in seconds", DefaultValueFactory = _ => 60 };
Command deletes = new(
    "deletes", "Delete many keys; exit code 1 unless their tombstones are reaped and the nodes idle two minutes after the grace period")
{
    threeNodes, deletedKeys, connections, grace,
};
deletes.SetAction((parsed, _) => new DeletesRun(new DeletesOptions(
    parsed.GetValue(threeNodes), parsed.GetValue(deletedKeys), parsed.GetValue(connections), parsed.GetValue(grace))).RunAsync());

Option<int> expiringKeys = new("--keys") { Description = "How many values expire", DefaultValueFactory = _ => 1_000_000 };
Option<int> permanentKeys = new("--staying")
{
    Description = "How many keys without a TTL the measured requests use",
    DefaultValueFactory = _ => 100_000,
};
Option<int> measuredRate = new("--rate") { Description = "How many measured requests to send per second", DefaultValueFactory = _ => 500 };
Option<int> maxWait = new("--wait")
{
    Description = "How many seconds the nodes have to purge the expired values",
    DefaultValueFactory = _ => 600,
};
Command expiry = new(
    "expiry", "Let many values expire within a minute; exit code 1 if the p99 latency doubles or the values are not purged from disk")
{
    threeNodes, expiringKeys, permanentKeys, connections, valueSize, measuredRate, grace, maxWait,
};
expiry.SetAction((parsed, _) => new ExpiryRun(new ExpiryOptions(
    parsed.GetValue(threeNodes),
    parsed.GetValue(expiringKeys),
    parsed.GetValue(permanentKeys),
    parsed.GetValue(connections),
    parsed.GetValue(valueSize),
    parsed.GetValue(measuredRate),
    parsed.GetValue(grace), parsed.GetValue(maxWait))).RunAsync());

Option<int> missingKeys = new("--keys") { Description = "How many missing keys are requested", DefaultValueFactory = _ => 1_000_000 };
Command absent = new(
    "absent", "Send strong reads and failing conditions for missing keys; exit code 1 if rows remain two minutes after the grace period")
{
    threeNodes, missingKeys, connections, grace,
};
absent.SetAction((parsed, _) => new AbsentRun(new AbsentOptions(
    parsed.GetValue(threeNodes), parsed.GetValue(missingKeys), parsed.GetValue(connections), parsed.GetValue(grace))).RunAsync());

Option<int> backupKeys = new("--keys") { Description = "How many keys are backed up", DefaultValueFactory = _ => 1_000_000 };
Option<int> loadRate = new("--rate") { Description = "How many requests per second run beside the backup", DefaultValueFactory = _ => 500 };
Command backup = new(
    "backup", "Back up five nodes under load and restore into three; exit code 1 if a key differs, a rate halves or the memory grows")
{
    backupKeys, valueSize, loadRate,
};
backup.SetAction((parsed, _) =>
    new BackupRun(new BackupOptions(parsed.GetValue(backupKeys), parsed.GetValue(valueSize), parsed.GetValue(loadRate))).RunAsync());

Command consistentBackup = new(
    "consistent-backup", "Take a consistent backup at half the peak write rate; exit code 1 if that or a write fails, or the memory grows")
{
    backupKeys, valueSize,
};
consistentBackup.SetAction((parsed, _) => new ConsistentBackupRun(parsed.GetValue(backupKeys), parsed.GetValue(valueSize)).RunAsync());

Command continuousBackup = new(
    "continuous-backup", "Follow a cluster during transfers, move it, and lose it; exit code 1 if a request fails or an account differs")
{
    backupKeys, valueSize, loadSeconds,
};
continuousBackup.SetAction((parsed, _) => new ContinuousBackupRun(
    parsed.GetValue(backupKeys), parsed.GetValue(valueSize), TimeSpan.FromSeconds(parsed.GetValue(loadSeconds))).RunAsync());

Option<int> reads = new("--reads") { Description = "How many replica reads each measurement takes", DefaultValueFactory = _ => 200_000 };
Command peers = new("peers", "Measure the CPU cost of a replica read on each carrier, without a store") { reads };
peers.SetAction((parsed, _) => new PeerRun(parsed.GetValue(reads)).RunAsync());

Option<int> watcherCount = new("--watchers") { Description = "How many clients watch a key", DefaultValueFactory = _ => 2000 };
Option<bool> streams = new("--streams") { Description = "Use change streams instead of long polls" };
Command watchers = new("watchers", "Measure the cost of idle watchers to a node; exit code 1 if it exceeds 1 % of a core or 20 MiB")
{
    threeNodes, watcherCount, seconds, streams,
};
watchers.SetAction((parsed, _) => new WatchersRun(new WatchersOptions(
    parsed.GetValue(threeNodes), parsed.GetValue(watcherCount), parsed.GetValue(seconds), parsed.GetValue(streams))).RunAsync());

Command routing = new("routing", "Measure the CPU time that nodes save when the typed client sends each request to a replica of its key")
{
    nodes, roundSeconds, rounds, connections, keyCount,
};
routing.SetAction((parsed, _) => new RoutingRun(new RoutingOptions(
    parsed.GetValue(nodes),
    parsed.GetValue(roundSeconds),
    parsed.GetValue(rounds),
    parsed.GetValue(connections),
    parsed.GetValue(keyCount))).RunAsync());

Option<int> rowDuration = new("--milliseconds") { Description = "How long each comparison takes", DefaultValueFactory = _ => 1000 };
Command codecs = new("codecs", "Compare our MD5 and protobuf field codec with the libraries that they replace") { rowDuration };
codecs.SetAction(parsed => CodecsRun.Run(TimeSpan.FromMilliseconds(parsed.GetValue(rowDuration))));

Command bare = new("bare", "Serve a constant JSON response; started by 'compare'") { port, valueSize };
bare.Hidden = true;
bare.SetAction((parsed, _) => BareEndpoint.ServeAsync(parsed.GetValue(port), parsed.GetValue(valueSize)));

RootCommand root = new("Benchmarks and load tests of DaprDynamo, against real node processes on this machine.")
{
    load, compare, growth, replication, overload, tail, rates, deletes, expiry, absent, pages, cpuComparison, peers, routing, watchers,
    listing, neighbours, coldStart, backup, consistentBackup, continuousBackup, codecs, bare,
    RestoreCpuRun.CreateCommand(valueSize), WorkflowsRun.CreateCommand(threeNodes), RangesRun.CreateCommand(manyKeys, baseline),
    ActorsRun.CreateCommand(), NamedClientsRun.CreateCommand(), FairnessRun.CreateCommand(), BlockingCacheRun.CreateCommand(),
    StateStoreRun.CreateCommand(), ScaleRun.CreateCommand(), FailoverRun.CreateCommand(threeNodes, etcdPrograms),
    TransactionSizesRun.CreateCommand(), TransactionLatencyRun.CreateCommand(etcdPrograms), SoakRun.CreateCommand(),
};
return await root.Parse(args).InvokeAsync();
