using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.StateStore;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Filters;

/// <summary>Searches a <c>jsonb</c> column. Its index is a B-tree on the member, which is PostgreSQL's fastest for an equality.</summary>
internal sealed class SearchedPostgres(PostgresCluster cluster, Devices devices) : ISearchedStore
{
    public string Name => cluster.Name;

    public TimeSpan ProcessorTime => cluster.ProcessorTime;

    private static string FindQuery => $"select * from devices where value ->> 'site' = '{Devices.SearchedSite}' order by key";

    public async Task LoadAsync()
    {
        await CreateTableAsync("devices", devices.Count);
        await CreateTableAsync("others", Devices.OtherKeyCount);
        var found = await cluster.QueryAsync($"select count(*) from ({FindQuery}) found");
        if (found != Invariant($"{Devices.PerSite}"))
        {
            throw new InvalidOperationException($"The searched site has {found} devices.");
        }
    }

    public Task<RequestStatistics> SendAsync(SearchRequest request, int connections, double? rate, TimeSpan duration) =>
        cluster.RunScriptAsync(ScriptOf(request), connections, rate, duration);

    public Task SetIndexAsync(bool isPresent) =>
        cluster.QueryAsync(isPresent ? "create index sites on devices ((value ->> 'site')); analyze devices" : "drop index sites");

    public Task SettleAsync() => cluster.QueryAsync("checkpoint");

    private static string KeyOf(string table, string number) => $"'{table}/' || lpad(cast({number} as text), 9, '0')";

    private static string ValueAt(string site) =>
        $"jsonb_build_object('site', 'site-' || lpad(cast({site} as text), 6, '0'), 'online', true, 'notes', '{Devices.Notes}')";

    private async Task CreateTableAsync(string table, int count)
    {
        await cluster.QueryAsync($"create table {table} (key text primary key, value jsonb not null)");
        var columns = $"{KeyOf(table, "n")}, {ValueAt(Invariant($"n % {devices.SiteCount}"))}";
        await cluster.QueryAsync(Invariant($"insert into {table} select {columns} from generate_series(0, {count - 1}) n"));
        await cluster.QueryAsync($"vacuum analyze {table}");
    }

    private string ScriptOf(SearchRequest request) => request switch
    {
        SearchRequest.ListAll => "select * from devices order by key",
        SearchRequest.Find => FindQuery,
        SearchRequest.Page => Invariant($"select * from devices order by key limit {Devices.PerSite}"),
        SearchRequest.Overwrite => Invariant($"""
            \set n random(0, {Devices.PerSite - 1}) * {devices.SiteCount} + random(1, {devices.SiteCount - 1})
            \set site random(1, {devices.SiteCount - 1})
            update devices set value = {ValueAt(":site")} where key = {KeyOf("devices", ":n")}
            """),
        _ => Invariant($"""
            \set n random(0, {Devices.OtherKeyCount - 1})
            select * from others where key = {KeyOf("others", ":n")}
            """),
    };
}
