using System.Net;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>
/// Converts responses into the results of the client's methods. Single requests and operations of a batch share these conversions.
/// </summary>
internal static class KeyResults
{
    internal static Versioned<T> ToGetResult<T>(this KeyResponse response, JsonSerializerOptions json) => response switch
    {
        { Status: HttpStatusCode.OK } => response.Read<T>(json),
        { IsNotFound: true } => response.ToEmptyResult<T>(),
        _ => throw response.ToException(),
    };

    internal static Versioned<RawJson> ToRawRead(this KeyResponse response) =>
        response.Status == HttpStatusCode.OK || response.IsNotFound ? response.ToRawGetResult() : throw response.ToException();

    internal static CreateResult<T> ToCreateResult<T>(
        this KeyResponse response, T value, JsonSerializerOptions json) => response.Status switch
        {
            HttpStatusCode.Created => new(true, response.ToWriteResult(value)),
            HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed => new(false, response.Read<T>(json)),
            _ => throw response.ToException(),
        };

    internal static ReplaceResult<T> ToReplaceResult<T>(
        this KeyResponse response, T value, JsonSerializerOptions json) => response.Status switch
        {
            HttpStatusCode.OK => new(true, response.ToWriteResult(value)),
            HttpStatusCode.PreconditionFailed => new(false, response.Read<T>(json)),
            _ => throw response.ToException(),
        };

    internal static Versioned<T> ToOverwriteResult<T>(this KeyResponse response, T value) =>
        response.Status is HttpStatusCode.OK or HttpStatusCode.Created ? response.ToWriteResult(value) : throw response.ToException();

    internal static string ToPutResult<T>(this KeyResponse response, T value) =>
        response.Status == HttpStatusCode.OK ? response.ToWriteResult(value).Clock! : throw response.ToException();

    internal static bool ToDeleteResult(this KeyResponse response) => response switch
    {
        { Status: HttpStatusCode.OK } => true,
        { IsNotFound: true } => false,
        _ => throw response.ToException(),
    };

    internal static bool ToConditionalDeleteResult(this KeyResponse response) =>
        response.Status != HttpStatusCode.PreconditionFailed && response.ToDeleteResult();
}
