using System.Buffers;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.ServiceDefaults.Guard;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Reads request bodies within a shared memory budget. Only received bytes count, so a client cannot exhaust the budget by announcing a
/// large Content-Length. The budget of a small process cannot hold the largest body with <see cref="KeyApi.LimitsHeader"/>, so one such
/// body at a time is read outside it. Thread-safe.
/// </summary>
/// <param name="maxSizeBytes">The budget for the bodies of all requests in flight; null for a share of the process's memory.</param>
public sealed class RequestBodyReader(long? maxSizeBytes = null)
{
    private const long MaxBudgetBytes = 256L * 1024 * 1024;

    // The fraction of the process's memory that request bodies may use. It is small, because a value is copied several times while it is
    // checked, stored and sent to its replicas.
    private const double MaxProcessMemoryFraction = 1 / 24.0;

    // Small bodies may exceed the budget by this fraction, so that queued batches cannot lock out single writes.
    private const double SmallBodyReserveFraction = 1 / 8.0;
    private const int MaxSmallBodySizeBytes = 16 * 1024;

    private readonly long _maxSizeBytes = maxSizeBytes ?? ProcessLimits.ShareOfMemory(MaxProcessMemoryFraction, MaxBudgetBytes);
    private long _inFlightSizeBytes;
    private Reservation? _outsideBudget;

    /// <summary>The total size of the bodies of the requests in flight, in bytes.</summary>
    public long InFlightSizeBytes => Interlocked.Read(ref _inFlightSizeBytes);

    /// <summary>Returns how many bytes of a request's body <see cref="ReadAsync(HttpRequest)"/> has accepted.</summary>
    public static long ReceivedSizeBytesOf(HttpContext context) => context.Features.Get<Reservation>()?.SizeBytes ?? 0;

    /// <summary>Returns whether a request announces a body that exceeds the whole budget, so that no retry can succeed.</summary>
    public bool CanNeverRead(HttpRequest request) =>
        request.ContentLength > Math.Max(_maxSizeBytes, RequestLimits.AreExtended(request) ? KeyApi.MaxExtendedBodySizeBytes : 0);

    /// <summary>Reads a request's whole body, which counts against the budget until the request completes.</summary>
    /// <returns>The body; null if it would exceed the budget.</returns>
    /// <exception cref="IOException">The body is malformed, incomplete, or larger than the server allows.</exception>
    public async ValueTask<byte[]?> ReadAsync(HttpRequest request)
    {
        if (request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
        {
            return [];
        }

        var reservation = new Reservation(this);
        request.HttpContext.Response.RegisterForDispose(reservation);
        request.HttpContext.Features.Set(reservation);
        if (RequestLimits.AreExtended(request))
        {
            RequestLimits.RaiseBodySizeLimit(request, KeyApi.MaxExtendedBodySizeBytes);
            reservation.LeaveBudgetIfAlone();
        }

        return await ReadAsync(request, reservation).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads a body that the caller only inspects and then discards. It counts against the budget only while it arrives, so that a
    /// long-lived request does not keep its share.
    /// </summary>
    /// <inheritdoc cref="ReadAsync(HttpRequest)"/>
    public async ValueTask<byte[]?> ReadAndReleaseReservationAsync(HttpRequest request)
    {
        using var share = new Reservation(this);
        return await ReadAsync(request, share).ConfigureAwait(false);
    }

    private static async ValueTask<byte[]?> ReadAsync(HttpRequest request, Reservation reservation)
    {
        while (true)
        {
            // Read the body without consuming it, so that it stays in Kestrel's buffers until it is complete. Pass no cancellation token:
            // the read ends anyway when the client disconnects, and a cancelled read would remain in progress, which Kestrel logs as an
            // error.
            var read = await request.BodyReader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
            var isWithinBudget = reservation.TryGrowTo(read.Buffer.Length);
            if (isWithinBudget && !read.IsCompleted)
            {
                request.BodyReader.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                continue;
            }

            var body = isWithinBudget ? read.Buffer.ToArray() : null;
            request.BodyReader.AdvanceTo(read.Buffer.End);
            return body;
        }
    }

    /// <summary>One request's reservation in the budget. Disposal releases it.</summary>
    private sealed class Reservation(RequestBodyReader owner) : IDisposable
    {
        private long _sizeBytes;

        // The first bytes of the body, which do not count against the budget.
        private long _exemptSizeBytes;

        internal long SizeBytes => _sizeBytes;

        public void Dispose()
        {
            var reserved = Interlocked.Exchange(ref _sizeBytes, 0);
            Interlocked.Add(ref owner._inFlightSizeBytes, -CountedPartOf(reserved));
            Interlocked.CompareExchange(ref owner._outsideBudget, null, this);
        }

        internal void LeaveBudgetIfAlone()
        {
            var other = Interlocked.CompareExchange(ref owner._outsideBudget, this, null);
            _exemptSizeBytes = other is null ? KeyApi.MaxExtendedBodySizeBytes : 0;
        }

        internal bool TryGrowTo(long sizeBytes)
        {
            var more = CountedPartOf(sizeBytes) - CountedPartOf(_sizeBytes);
            var total = Interlocked.Add(ref owner._inFlightSizeBytes, more);
            var reserveBytes = sizeBytes <= MaxSmallBodySizeBytes ? (long)(owner._maxSizeBytes * SmallBodyReserveFraction) : 0;
            if (more > 0 && total > owner._maxSizeBytes + reserveBytes)
            {
                Interlocked.Add(ref owner._inFlightSizeBytes, -more);
                return false;
            }

            _sizeBytes = sizeBytes;
            return true;
        }

        private long CountedPartOf(long sizeBytes) => Math.Max(0, sizeBytes - _exemptSizeBytes);
    }
}
