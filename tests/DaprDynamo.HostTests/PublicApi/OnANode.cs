using Xunit;

// Runs all contract tests against a node: one empty subclass per contract test class.
namespace DaprDynamo.HostTests.PublicApi;

[Collection(NodeApiCollection.Name)]
public sealed class CreatingOnANode(NodeApi node, ITestOutputHelper output) : CreatingContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ReadingOnANode(NodeApi node, ITestOutputHelper output) : ReadingContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class WritingOnANode(NodeApi node, ITestOutputHelper output) : WritingContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class DeletingOnANode(NodeApi node, ITestOutputHelper output) : DeletingContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ListingOnANode(NodeApi node, ITestOutputHelper output) : ListingContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class QueryEncodingOnANode(NodeApi node, ITestOutputHelper output) : QueryEncodingContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ETagOnANode(NodeApi node, ITestOutputHelper output) : ETagContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ConditionsOnANode(NodeApi node, ITestOutputHelper output) : ConditionsContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ExtendedLimitsOnANode(NodeApi node, ITestOutputHelper output) : ExtendedLimitsContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class NotAfterOnANode(NodeApi node, ITestOutputHelper output) : NotAfterContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class TimeToLiveOnANode(NodeApi node, ITestOutputHelper output) : TimeToLiveContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class QuorumOnANode(NodeApi node, ITestOutputHelper output) : QuorumContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ValuesOnANode(NodeApi node, ITestOutputHelper output) : ValuesContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class KeysOnANode(NodeApi node, ITestOutputHelper output) : KeysContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class Base64UrlKeysOnANode(NodeApi node, ITestOutputHelper output) : Base64UrlKeysContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class ResponsesOnANode(NodeApi node, ITestOutputHelper output) : ResponsesContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class OddRequestsOnANode(NodeApi node, ITestOutputHelper output) : OddRequestsContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class OpenApiOnANode(NodeApi node, ITestOutputHelper output) : OpenApiContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class BatchOnANode(NodeApi node, ITestOutputHelper output) : BatchContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class TransactionOnANode(NodeApi node, ITestOutputHelper output) : TransactionContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class PatchOnANode(NodeApi node, ITestOutputHelper output) : PatchContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class LongPollOnANode(NodeApi node, ITestOutputHelper output) : LongPollContract(node, output);

[Collection(NodeApiCollection.Name)]
public sealed class StreamingOnANode(NodeApi node, ITestOutputHelper output) : StreamingContract(node, output);
