namespace DaprDynamo.TestKit.Processes;

/// <summary>Starts Redis as a child process. It is durable: every write waits for an fsync.</summary>
public static class RedisProcess
{
    /// <summary>Starts Redis on a loopback port, and waits until it accepts connections.</summary>
    public static async Task<ChildProcess> StartAsync(int port, string folder)
    {
        string[] arguments = ["--port", $"{port}", "--bind", "127.0.0.1", "--appendonly", "yes", "--appendfsync", "always", "--save", ""];
        var process = ChildProcess.StartProgram("Redis", Needs.Program("redis-server"), arguments, folder);
        try
        {
            await Poll.UntilAsync(() => process.Output.Contains("Ready to accept connections"), process.Output.ToString);
            return process;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }
}
