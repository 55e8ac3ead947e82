namespace DaprDynamo.HttpApi.Requests;

/// <summary>
/// Observes every request to the key API that a node or the portal completes, including the requests that a guard rejects. Register an
/// implementation as a singleton of this type.
/// </summary>
public interface IKeyRequestObserver
{
    /// <summary>
    /// Called once per request, after the response was written. It runs on the request's path, so it must not block or throw, and must not
    /// keep the request's <see cref="CompletedKeyRequest.Context"/>.
    /// </summary>
    void OnCompleted(in CompletedKeyRequest request);
}
