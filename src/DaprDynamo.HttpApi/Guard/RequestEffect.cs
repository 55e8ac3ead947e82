namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// The strongest effect that a request can have on the store. Each value requires at least the permissions of the values before it.
/// </summary>
public enum RequestEffect
{
    /// <summary>Changes nothing.</summary>
    Read,

    /// <summary>
    /// Reads values and extends their expiry. <see cref="TtlRenewalGuard.SkipTtlRenewal"/> turns it into <see cref="Read"/>.
    /// </summary>
    Renew,

    /// <summary>Changes keys, membership or anything else, or is not known to be harmless.</summary>
    Write,
}
