using Microsoft.AspNetCore.Http;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>Defines which HTTP statuses count as errors. Others, such as 404 and 412, are results or the client's mistake.</summary>
public static class ResponseStatuses
{
    /// <summary>Returns whether a status means that the store failed to serve a request: any 5xx.</summary>
    public static bool IsFailed(int status) => status >= StatusCodes.Status500InternalServerError;

    /// <summary>Returns whether a status means that a guard rejected a request: 401, 403 or 429.</summary>
    public static bool IsRejected(int status) =>
        status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden or StatusCodes.Status429TooManyRequests;

    /// <summary>Returns whether a status means that a request failed or was rejected.</summary>
    public static bool IsError(int status) => IsFailed(status) || IsRejected(status);
}
