using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace DaprDynamo.IntegrationTests.Storage.FileFaults;

/// <summary>The portal opens its history. It replaces a corrupt file, so it must not mistake a failed read for corruption.</summary>
internal sealed class HistoryScenario : FaultScenario
{
    /// <summary>Opening stores nothing that could be lost.</summary>
    public override string DispensableOperations => "";

    public override Task PrepareAsync(string folder)
    {
        Open(folder);
        Execute(folder, "CREATE TABLE earlier (content)");
        return Task.CompletedTask;
    }

    public override async Task<FaultOutcome> RunAsync(string folder, FaultInjector faults)
    {
        var problem = await faults.RunAsync(() => Task.FromResult(Open(folder)));

        Execute(folder, "SELECT * FROM earlier");
        return new(IsSuccess: problem is null, problem ?? "");
    }

    private static string? Open(string folder)
    {
        using var history = new HistoryDatabase(new PortalOptions { DataDirectory = folder }, TimeProvider.System, NullLogger.Instance);
        return history.Retention.Problem;
    }

    private static void Execute(string folder, string sql)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(folder, HistoryFile.FileName)};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The statements are constants of this class.
        command.CommandText = sql;
#pragma warning restore CA2100
        command.ExecuteNonQuery();
    }
}
