using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.Filters;

internal enum SearchRequest
{
    /// <summary>Reads all devices, to select those of the searched site in the client.</summary>
    ListAll,

    /// <summary>Lets the store select the devices of the searched site.</summary>
    Find,

    /// <summary>Reads as many devices as a site has, without a filter.</summary>
    Page,

    /// <summary>Moves a random device to another site. Neither is the searched one.</summary>
    Overwrite,

    /// <summary>Reads a key that is not a device.</summary>
    GetOther,
}

/// <summary>A store that holds the <see cref="Devices"/>.</summary>
internal interface ISearchedStore
{
    string Name { get; }

    /// <summary>The CPU time of the servers.</summary>
    TimeSpan ProcessorTime { get; }

    /// <summary>Sends one kind of request for a time, and at least once.</summary>
    /// <param name="rate">The total requests per second, or null to send as fast as responses arrive.</param>
    Task<RequestStatistics> SendAsync(SearchRequest request, int connections, double? rate, TimeSpan duration);

    /// <summary>Adds or removes the index of the sites, and waits until that has taken effect.</summary>
    Task SetIndexAsync(bool isPresent);

    /// <summary>Waits for the background work that earlier requests have caused.</summary>
    Task SettleAsync();
}
