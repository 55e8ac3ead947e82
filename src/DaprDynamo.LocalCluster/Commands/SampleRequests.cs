namespace DaprDynamo.LocalCluster.Commands;

/// <summary>
/// The example write and read that <c>start</c> prints. Windows gets PowerShell commands, because its shells would break the quoting of the
/// curl commands.
/// </summary>
/// <param name="WriteNodeAddress">The address of the node that creates a key.</param>
/// <param name="ReadNodeAddress">The address of the node that reads it.</param>
/// <param name="TokenVariable">The environment variable with the API token, which is never printed; null if nodes need none.</param>
internal sealed record SampleRequests(string WriteNodeAddress, string ReadNodeAddress, string? TokenVariable)
{
    private const string Body = """'{"value":"world"}'""";

    internal string[] ForPosixShell()
    {
        var token = TokenVariable is null ? "" : $" -H \"Authorization: Bearer ${TokenVariable}\"";
        return [$"curl -X POST {WriteNodeAddress}/v1/hello -H 'Content-Type: application/json'{token} -d {Body}",
            $"curl {ReadNodeAddress}/v1/hello{token}"];
    }

    internal string[] ForPowerShell()
    {
        var token = TokenVariable is null ? "" : $" -Headers @{{ Authorization = \"Bearer $env:{TokenVariable}\" }}";
        return
        [
            $"Invoke-RestMethod -Method Post {WriteNodeAddress}/v1/hello -ContentType application/json{token} -Body {Body}",
            $"Invoke-RestMethod {ReadNodeAddress}/v1/hello{token}",
        ];
    }
}
