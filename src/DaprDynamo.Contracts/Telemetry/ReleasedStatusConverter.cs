using System.ComponentModel;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>
/// Writes <see cref="RequestEvent.Status"/> as the nearest status of release 0.1.0, whose clients throw on any other and cannot be
/// distinguished from those of 0.2.0. It is public because source-generated serializers must be able to create it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReleasedStatusConverter : TolerantEnumConverter<RequestStatus>
{
    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, RequestStatus value, JsonSerializerOptions options) =>
        base.Write(writer, NearestOf(value), options);

    // Each replacement also means that nothing was changed.
    private static RequestStatus NearestOf(RequestStatus status) => status switch
    {
        RequestStatus.ConditionFailed => RequestStatus.AlreadyExists,
        RequestStatus.NotSupportedYet => RequestStatus.NotServing,
        RequestStatus.LeftOut => RequestStatus.Overloaded,
        _ => status,
    };
}
