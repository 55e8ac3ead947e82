namespace DaprDynamo.Client;

/// <summary>How an application loads its settings from a key.</summary>
public sealed class DaprDynamoConfigurationOptions
{
    /// <summary>Whether a missing key means no settings. It never excuses an outage or a rejected token. The default is false.</summary>
    public bool IsOptional { get; set; }

    /// <summary>Whether the settings follow the key. The default is true.</summary>
    public bool ReloadsOnChange { get; set; } = true;

    /// <summary>How long the first load retries, because nodes may start with the application. The default is 30 seconds.</summary>
    public TimeSpan StartupTimeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>Changes the options of the client that is created from the connection string; null to keep them.</summary>
    public Action<DaprDynamoClientOptions>? ConfigureClient { get; set; }
}
