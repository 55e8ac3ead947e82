using System.Runtime.InteropServices;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>The party to which a request's permits are charged.</summary>
/// <param name="Name">The named client; null for any other caller.</param>
/// <param name="CallerHash">Distinguishes the callers without a name, by a label that they can choose themselves.</param>
internal readonly record struct ClientId(string? Name, int CallerHash = 0)
{
    internal bool IsNamed => Name is not null;
}

/// <summary>Permits that a request holds in a pool.</summary>
/// <param name="IsOverdraft">Whether they were granted although the pool was full.</param>
internal readonly record struct Grant(PermitPool Pool, int Count, bool IsOverdraft);

/// <summary>
/// Shares a limit among clients. Below the limit, any client gets permits, so one client alone can use the whole node. At the limit, only
/// a client that holds less than an equal share does, from a bounded overdraft. The clients that hold the most are then rejected until
/// the total is below the limit again. Not thread-safe.
/// </summary>
internal sealed class PermitPool(int limit)
{
    // Only clients that hold permits have an entry, so the limit bounds the size.
    private readonly Dictionary<ClientId, int> _heldByClient = [];
    private int _unnamedCount;
    private int _overdraft;

    internal int Limit { get; set; } = limit;

    internal int InUse { get; private set; }

    internal bool IsFull => InUse >= Limit;

    internal int HeldBy(ClientId client) => _heldByClient.GetValueOrDefault(client);

    /// <summary>Whether a client may take permits. One free permit suffices, or small requests would starve larger ones.</summary>
    internal bool HasRoomFor(ClientId client)
    {
        if (!IsFull)
        {
            return true;
        }

        // Callers without a name divide one share, and cannot use up the overdraft, because any of them can pose as many.
        var held = HeldBy(client);
        var namedCount = _heldByClient.Count - _unnamedCount + (held == 0 && client.IsNamed ? 1 : 0);
        var unnamedCount = _unnamedCount + (held == 0 && !client.IsNamed ? 1 : 0);
        var shareCount = (long)(namedCount + Math.Min(unnamedCount, 1)) * (client.IsNamed ? 1 : unnamedCount);
        var maxOverdraft = Limit / (client.IsNamed ? 2 : 4);
        return held * shareCount < Limit && _overdraft < maxOverdraft;
    }

    /// <summary>Takes permits, but at most half of the limit, so that no single request locks out all others.</summary>
    internal Grant Take(ClientId client, int count)
    {
        var grant = new Grant(this, Math.Min(count, Math.Max(1, Limit / 2)), IsOverdraft: IsFull);
        Add(client, grant.Count, grant.IsOverdraft);
        return grant;
    }

    internal void Return(ClientId client, Grant grant) => Add(client, -grant.Count, grant.IsOverdraft);

    private void Add(ClientId client, int count, bool isOverdraft)
    {
        InUse += count;
        _overdraft += isOverdraft ? count : 0;
        ref var held = ref CollectionsMarshal.GetValueRefOrAddDefault(_heldByClient, client, out var wasPresent);
        held += count;
        if (held == 0)
        {
            _heldByClient.Remove(client);
            _unnamedCount -= client.IsNamed ? 0 : 1;
        }
        else if (!wasPresent)
        {
            _unnamedCount += client.IsNamed ? 0 : 1;
        }
    }
}
