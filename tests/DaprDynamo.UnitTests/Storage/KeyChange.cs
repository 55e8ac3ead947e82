using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.UnitTests.Storage;

internal sealed class KeyChange(Key key, RegisterChange change) : IKeyChange
{
    public Key Key => key;

    public StoreException? Failure { get; set; }

    public StoredKey Apply(StoredKey current) => change(current);
}
