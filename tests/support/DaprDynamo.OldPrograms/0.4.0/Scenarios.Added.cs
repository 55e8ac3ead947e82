using DaprDynamo.Client;
using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.OldProgram;

// Scenarios for the features that 0.4.0 added.
public static partial class Scenarios
{
    /// <summary>Creates two keys in a transaction, repeats that, moves an amount between them, and reads both atomically.</summary>
    public static async Task<string> Transact(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<IDaprDynamoClient>();
        var (from, to) = (key + "/from", key + "/to");

        var first = await store.TransactAsync(OpenAccounts());
        var second = await store.TransactAsync(OpenAccounts());
        await store.TransactAsync([from, to], (read, write) =>
        {
            write.Overwrite(from, read.Get<int>(from).Value - 3);
            write.Overwrite(to, read.Get<int>(to).Value + 3);
        });
        var audit = new KeyTransaction();
        var (left, received) = (audit.Get<int>(from), audit.Get<int>(to));
        await store.TransactAsync(audit);
        return $"opened {first.Committed}, again {second.Committed}, {left.Result.Value} and {received.Result.Value}";

        KeyTransaction OpenAccounts()
        {
            var opening = new KeyTransaction();
            opening.Create(from, 10);
            opening.Create(to, 0);
            return opening;
        }
    }

    /// <summary>Lists a folder, and reads the lost records and the tokens.</summary>
    public static async Task<string> ListFolderAndReports(Uri node, string key)
    {
        await using var services = Register(node).BuildServiceProvider();
        var store = services.GetRequiredService<IDaprDynamoClient>();
        using var admin = NewAdminClient();

        await store.OverwriteAsync(key + "/a/1", 1);
        await store.OverwriteAsync(key + "/b", 1);
        var entries = await store.ListFolderAsync(key + "/", "/").ToListAsync();
        var lost = await admin.ReadLostRecordsAsync(new NodeAddress(key, node));
        await admin.ReadTokensAsync(new NodeAddress(key, node));
        return $"{entries.Count(entry => entry.IsFolder)} folder of {entries.Count}, lost {lost.Total}";
    }
}
