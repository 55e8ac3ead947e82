using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Components.Pages.Traces;

/// <summary>The state of the traces page. It is stored in the URL, so that links can be shared and the back button restores it.</summary>
public sealed record TracesPageState
{
    /// <summary>The filter of the list.</summary>
    public TraceFilter Filter { get; init; } = new();

    /// <summary>The sort order of the list.</summary>
    public TraceOrder Order { get; init; }

    /// <summary>The trace shown in the details pane, in the format of <see cref="TraceReference"/>; null for none.</summary>
    public string? OpenTraceReference { get; init; }

    /// <summary>Parses the state from query parameters.</summary>
    /// <param name="query">Returns a query parameter's value by name.</param>
    public static TracesPageState Of(Func<string, string?> query)
    {
        return new()
        {
            Filter = TraceFilter.Of(query),
            Order = Enum.TryParse<TraceOrder>(query("sort"), ignoreCase: true, out var order) && Enum.IsDefined(order) ? order : default,
            OpenTraceReference = query("trace") is { Length: > 0 } open ? open : null,
        };
    }

    /// <summary>Returns the URL that opens a trace with the current filter and order.</summary>
    public string UrlToOpen(RequestTrace trace) => (this with { OpenTraceReference = TraceReference.Format(trace) }).ToString();

    /// <summary>Returns the URL, relative to the portal's base URL.</summary>
    public override string ToString() => QueryHelpers.AddQueryString("traces", Filter.ToQuery()
        .Append(new("sort", Order == default ? null : Order.ToString().ToLowerInvariant()))
        .Append(new("trace", OpenTraceReference))
        .Where(static parameter => parameter.Value is not null));
}
