using DaprDynamo.HostTests.PublicApi;
using Xunit;

// Runs all contract tests against the portal's proxy: one empty subclass per contract test class.
namespace DaprDynamo.IntegrationTests.PublicApi;

[Collection(PortalApiCollection.Name)]
public sealed class CreatingOnThePortal(PortalApi portal, ITestOutputHelper output) : CreatingContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ReadingOnThePortal(PortalApi portal, ITestOutputHelper output) : ReadingContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class WritingOnThePortal(PortalApi portal, ITestOutputHelper output) : WritingContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class DeletingOnThePortal(PortalApi portal, ITestOutputHelper output) : DeletingContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ListingOnThePortal(PortalApi portal, ITestOutputHelper output) : ListingContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class QueryEncodingOnThePortal(PortalApi portal, ITestOutputHelper output) : QueryEncodingContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ETagOnThePortal(PortalApi portal, ITestOutputHelper output) : ETagContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ConditionsOnThePortal(PortalApi portal, ITestOutputHelper output) : ConditionsContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ExtendedLimitsOnThePortal(PortalApi portal, ITestOutputHelper output) : ExtendedLimitsContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class NotAfterOnThePortal(PortalApi portal, ITestOutputHelper output) : NotAfterContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class TimeToLiveOnThePortal(PortalApi portal, ITestOutputHelper output) : TimeToLiveContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class QuorumOnThePortal(PortalApi portal, ITestOutputHelper output) : QuorumContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ValuesOnThePortal(PortalApi portal, ITestOutputHelper output) : ValuesContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class KeysOnThePortal(PortalApi portal, ITestOutputHelper output) : KeysContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class Base64UrlKeysOnThePortal(PortalApi portal, ITestOutputHelper output) : Base64UrlKeysContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class ResponsesOnThePortal(PortalApi portal, ITestOutputHelper output) : ResponsesContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class OddRequestsOnThePortal(PortalApi portal, ITestOutputHelper output) : OddRequestsContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class OpenApiOnThePortal(PortalApi portal, ITestOutputHelper output) : OpenApiContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class BatchOnThePortal(PortalApi portal, ITestOutputHelper output) : BatchContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class TransactionOnThePortal(PortalApi portal, ITestOutputHelper output) : TransactionContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class PatchOnThePortal(PortalApi portal, ITestOutputHelper output) : PatchContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class LongPollOnThePortal(PortalApi portal, ITestOutputHelper output) : LongPollContract(portal, output);

[Collection(PortalApiCollection.Name)]
public sealed class StreamingOnThePortal(PortalApi portal, ITestOutputHelper output) : StreamingContract(portal, output);
