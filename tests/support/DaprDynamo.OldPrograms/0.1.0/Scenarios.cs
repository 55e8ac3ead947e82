using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Telemetry;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.OldProgram;

/// <summary>
/// Scenarios written against the 0.1.0 client. Each takes a node and an unused key, and returns a description of what it observed.
/// </summary>
public static partial class Scenarios
{
    private const int TimeoutMs = 120_000;

    /// <summary>The version of the client that the program runs with.</summary>
    public static string ClientVersion => typeof(DaprDynamoClient).Assembly.GetName().Version!.ToString(3);

    /// <summary>Creates, updates, reads and deletes a key.</summary>
    public static async Task<string> CreatePutDelete(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<DaprDynamoClient>();

        // Pass the literal 'default' as the last argument on purpose. This call must bind to the same overload in newer clients as in
        // 0.1.0.
        var first = await store.CreateAsync(key, 1, default);
        var second = await store.CreateAsync(key, 5);
        await store.PutAsync(key, 2, (await store.GetAsync<int>(key, default)).Clock!, null);
        var written = await store.GetAsync<int>(key);
        var isDeleted = await store.DeleteAsync(key);
        var deleted = await store.GetAsync<int>(key);
        return $"created {first.Created}, again {second.Created}, read {written.Value}, deleted {isDeleted}, exists {deleted.Exists}";
    }

    /// <summary>Merges the siblings of two concurrent writes, as the shopping cart in the README does.</summary>
    public static async Task<string> MergeSiblings(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<DaprDynamoClient>();

        var clock = (await store.CreateAsync<string[]>(key, ["milk"])).Current.Clock!;
        await store.PutAsync<string[]>(key, ["milk", "eggs"], clock);
        await store.PutAsync<string[]>(key, ["milk", "jam"], clock);
        var before = await store.GetAsync<string[]>(key);
        await store.UpdateAsync<string[]>(key, carts => [.. carts.SelectMany(items => items).Append("tea").Distinct().Order()]);
        var after = await store.GetAsync<string[]>(key);
        return $"{before.Siblings.Count} siblings, then {string.Join(' ', after.Value)}";
    }

    /// <summary>Catches the exception for an invalid request.</summary>
    public static async Task<string> CatchRejection(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        try
        {
            return await services.GetRequiredService<DaprDynamoClient>().PutAsync(key, 1, "not-a-clock");
        }
        catch (DaprDynamoRequestException rejection) when (rejection.Status == HttpStatusCode.BadRequest)
        {
            return "rejected";
        }
    }

    /// <summary>Registers the client a second time, as a test host does to replace the application's address.</summary>
    public static async Task<string> RegisterTwice(Uri node, string key)
    {
        var application = Register(new Uri(node, "/not-the-store/"));
        application.AddDaprDynamoClient(options => options.BaseAddress = node);
        await using var services = application.BuildServiceProvider();
        var result = await services.GetRequiredService<DaprDynamoClient>().CreateAsync(key, 1);
        return $"created {result.Created}";
    }

    /// <summary>Reads every report of the admin API.</summary>
    public static async Task<string> ReadAdminApi(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        await services.GetRequiredService<DaprDynamoClient>().CreateAsync(key, 1, quorum: 3);
        using var admin = NewAdminClient();
        var address = new NodeAddress("node", node);

        var members = (await admin.ReadMembersAsync(address)).Members;
        var ring = await admin.ReadRingAsync(address, key);
        var stats = await admin.ReadStatsAsync(address);
        var keys = await admin.ReadKeysAsync(address, key, "", 10);
        var replica = await admin.ReadReplicaAsync(address, key);
        var plan = await admin.ReadPlanAsync(address, "join=node-9");
        return $"{members.Count} {members[0].State} {members[0].Health}, N={ring.Replicas}, {stats.NodeId}, {keys.Keys.Count} key, "
            + $"stored {replica.Record is not null}, {plan.Members.Count} planned";
    }

    /// <summary>Reads all events of the node, and returns the statuses of the requests for the key.</summary>
    public static async Task<string> ReadEvents(Uri node, string key)
    {
        using var admin = NewAdminClient();
        var events = (await admin.ReadEventsAsync(new NodeAddress("node", node), 0, TimeSpan.Zero)).Events;
        return string.Join(' ', events.OfType<RequestEvent>().Where(request => request.Key == key).Select(request => request.Status));
    }

    private static DaprDynamoAdminClient NewAdminClient() => new(new SocketsHttpHandler(), timeout: TimeSpan.FromMilliseconds(TimeoutMs));

    private static ServiceCollection Register(Uri node)
    {
        var services = new ServiceCollection();
        services.AddDaprDynamoClient(options => (options.BaseAddress, options.TimeoutMs) = (node, TimeoutMs));
        return services;
    }
}
