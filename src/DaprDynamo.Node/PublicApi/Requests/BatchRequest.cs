using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Access;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>A request to <c>POST /v1</c> whose operations are parsed, but not validated yet.</summary>
/// <param name="Items">The operations.</param>
/// <param name="IsAtomic">Whether they form a transaction.</param>
/// <param name="Defaults">The options in the query and the headers.</param>
/// <param name="Rights">The caller's rights, against which each operation is checked.</param>
internal sealed record BatchRequest(IReadOnlyList<BatchItem> Items, bool IsAtomic, OperationOptions Defaults, KeyRights Rights)
{
    /// <summary>Fills in the options that an operation takes, but does not set, from <see cref="Defaults"/>.</summary>
    internal OperationOptions OptionsOf(BatchItem item)
    {
        var own = item.Options;
        var isPut = HttpMethods.IsPut(item.Method);

        // A put with a clock asks to keep the values that the client has not seen.
        var defaultOverwrite = isPut && item.Body.CausalContextToken is null ? Defaults.OverwritesAllSiblings : null;

        // A get must not inherit the TTL. Portals authorize a batch by its body, so a caller who may only read could renew keys.
        var inheritsTtl =
            isPut || HttpMethods.IsPatch(item.Method) || (HttpMethods.IsPost(item.Method) && Defaults.TimeToLive != KeyApi.KeepEnd);
        var defaultTtl = inheritsTtl ? Defaults.TimeToLive : null;
        return own with
        {
            Quorum = own.Quorum ?? Defaults.Quorum,
            IsStrong = own.IsStrong || Defaults.IsStrong,
            OverwritesAllSiblings = own.OverwritesAllSiblings ?? defaultOverwrite,
            TimeToLive = own.TimeToLive ?? defaultTtl,
            NotAfterMs = Defaults.NotAfterMs,
            MaxWaitMs = Defaults.MaxWaitMs,
            HasExtendedLimits = Defaults.HasExtendedLimits,
        };
    }
}
