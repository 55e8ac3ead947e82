using System.CommandLine;
using DaprDynamo.Benchmarks.Backups;
using DaprDynamo.Benchmarks.Codecs;
using DaprDynamo.Benchmarks.Compare;
using DaprDynamo.Benchmarks.Failover;
using DaprDynamo.Benchmarks.Fairness;
using DaprDynamo.Benchmarks.Filters;
using DaprDynamo.Benchmarks.Growth;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.Overload;
using DaprDynamo.Benchmarks.Pages;
using DaprDynamo.Benchmarks.Scale;
using DaprDynamo.Benchmarks.Soak;
using DaprDynamo.Benchmarks.StateStore;
using DaprDynamo.Benchmarks.Transactions;
using DaprDynamo.Benchmarks.WarmUp;
using DaprDynamo.Benchmarks.Workflows;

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
    ColdRun.Option, json,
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

Option<int> rowDuration = new("--milliseconds") { Description = "How long each comparison takes", DefaultValueFactory = _ => 1000 };
Command codecs = new("codecs", "Compare our MD5 and protobuf field codec with the libraries that they replace") { rowDuration };
codecs.SetAction(parsed => CodecsRun.Run(TimeSpan.FromMilliseconds(parsed.GetValue(rowDuration))));

Command bare = new("bare", "Serve a constant JSON response; started by 'compare'") { port, valueSize };
bare.Hidden = true;
bare.SetAction((parsed, _) => BareEndpoint.ServeAsync(parsed.GetValue(port), parsed.GetValue(valueSize)));

RootCommand root = new("Benchmarks and load tests of DaprDynamo, against real node processes on this machine.")
{
    load, compare, overload, pages, coldStart, backup, consistentBackup, continuousBackup, codecs, bare,
    RestoreCpuRun.CreateCommand(valueSize), WorkflowsRun.CreateCommand(threeNodes),
    RangesRun.CreateCommand(threeNodes, manyKeys, baseline), FiltersRun.CreateCommand(), FollowRun.CreateCommand(threeNodes),
    ActorsRun.CreateCommand(), FairnessRun.CreateCommand(), CallersRun.CreateCommand(threeNodes, roundSeconds),
    StateStoreRun.CreateCommand(), ScaleRun.CreateCommand(), FailoverRun.CreateCommand(threeNodes, etcdPrograms),
    TransactionSizesRun.CreateCommand(), TransactionLatencyRun.CreateCommand(etcdPrograms), SoakRun.CreateCommand(),
};
return await root.Parse(args).InvokeAsync();
