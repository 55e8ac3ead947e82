using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>The result of one operation of a batch, in place of the response that it would have got alone.</summary>
internal sealed class OperationResponseMessage(BatchOperationResponse result) : HttpResponseMessage((HttpStatusCode)result.Status)
{
    internal BatchOperationResponse Result => result;

    /// <summary>Null if the operation has succeeded.</summary>
    internal ErrorBody? Error { get; } = ErrorBody.Of(result);

    /// <summary>The node that has executed the batch.</summary>
    internal string? Coordinator { get; init; }

    /// <summary>The ID of the operation's own trace; null if it has none.</summary>
    internal string? TraceId { get; init; }
}
