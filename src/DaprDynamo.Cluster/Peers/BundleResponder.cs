using System.Collections.Concurrent;
using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Answers the requests of one message side by side, each as if it had come by itself. What takes much longer than the others, or no longer fits the
/// answer, is left out of it: the sender asks for it again.
/// </summary>
internal sealed class BundleResponder(NodeContext node, ReplicaClient replicas)
{
    /// <summary>How long those that are answered wait for the others.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(200);

    // An operation is carried out once, and of its outcome no values are remembered: see ForwardedOperations.
    private readonly ConcurrentDictionary<OperationId, Task<PeerAnswer>> _leftOut = new();

    /// <summary>The answer to an operation that was left out before; null for others.</summary>
    internal Task<PeerAnswer>? TakeLeftOut(CoordinateOperation request) => _leftOut.TryRemove(request.Id, out var answer) ? answer : null;

    /// <summary>Answers.</summary>
    /// <param name="bundle">The requests.</param>
    /// <param name="answer">Answers one of them. What that asks of others goes together, too.</param>
    internal async Task<PeerAnswer> AnswerAsync(RequestBundle bundle, Func<PeerRequest, RequestBundler, Task<PeerAnswer>> answer)
    {
        // 1. Begin all of them.
        var bundler = replicas.NewBundler();
        Task<PeerAnswer>?[] answers;
        using (bundler.Hold())
        {
            answers = await BeginAsync(bundle, request => SettleAsync(answer(request, bundler)));
        }

        // 2. Wait for most of them.
        await WaitAsync(Task.WhenAll(answers.OfType<Task<PeerAnswer>>()));

        // 3. Answer what is there.
        var (there, leftOut) = (ImmutableArray.CreateBuilder<PeerAnswer>(answers.Length), ImmutableArray.CreateBuilder<int>());
        var sizeBytes = 0L;
        for (var i = 0; i < answers.Length; i++)
        {
            if (answers[i] is { IsCompleted: true } done && await done is var one && SizeBytesOf(one) is var oneBytes
                && (sizeBytes == 0 || oneBytes == 0 || sizeBytes + oneBytes <= node.Options.Capacity.BundleResponseSizeBytes))
            {
                there.Add(one);
                sizeBytes += oneBytes;
            }
            else
            {
                leftOut.Add(i);
                Keep(bundle.Requests[i], answers[i]);
            }
        }

        return new AnswerBundle(there.DrainToImmutable(), leftOut.DrainToImmutable());
    }

    private void Keep(PeerRequest request, Task<PeerAnswer>? answer)
    {
        if (request is CoordinateOperation { Id: var id } && answer is not null)
        {
            _leftOut[id] = answer;
            _ = ForgetAsync(id);
        }
    }

    private async Task ForgetAsync(OperationId id)
    {
        await Task.Delay(TimeSpan.FromMilliseconds(node.Options.Capacity.ForwardedRetentionMs), node.Time, CancellationToken.None);
        _leftOut.TryRemove(id, out _);
    }

    private static long SizeBytesOf(PeerAnswer answer) => answer switch
    {
        ReplicaRead { Versions: var versions } => versions.ValuesSizeBytes,
        OperationCoordinated { Result.Versions: var versions } => versions.ValuesSizeBytes,
        _ => 0,
    };

    /// <summary>Begins all requests, but reads no more than fits the answer.</summary>
    private async ValueTask<Task<PeerAnswer>?[]> BeginAsync(RequestBundle bundle, Func<PeerRequest, Task<PeerAnswer>> answer)
    {
        var answers = new Task<PeerAnswer>?[bundle.Requests.Length];
        var (readSizeBytes, reading) = (0L, new List<Task<PeerAnswer>>());
        for (var i = 0; i < answers.Length; i++)
        {
            var request = bundle.Requests[i] with { SenderId = bundle.SenderId };
            if (request is not ReadReplica)
            {
                answers[i] = answer(request);
            }
            else if (readSizeBytes < node.Options.Capacity.BundleSizeBytes)
            {
                var read = answers[i] = answer(request);
                reading.Add(read);
                if ((read.IsCompleted && reading.Count == 1) || reading.Count == node.Options.Capacity.ConcurrentBundleReads)
                {
                    readSizeBytes += await SizeBytesOfAsync(reading);
                    reading.Clear();
                }
            }
        }

        return answers;
    }

    private async Task WaitAsync(Task all)
    {
        var until = Deadline.After(Patience, node.Time);
        var answered = new AnswerSignal(node.Waits);
        answered.Follow(all);
        while (!all.IsCompleted && !until.HasPassed(node.Time))
        {
            await answered.WaitAsync(until, CancellationToken.None);
        }
    }

    /// <summary>A failure of one is its own.</summary>
    private Task<PeerAnswer> SettleAsync(Task<PeerAnswer> answer)
    {
        return answer.IsCompletedSuccessfully ? answer : SettleLaterAsync();

        async Task<PeerAnswer> SettleLaterAsync()
        {
            try
            {
                return await answer;
            }
            catch (OperationCanceledException)
            {
                return new PeerFailure(PeerFailureKind.NoAnswer, "The request was cancelled.");
            }
            catch (Exception failure)
            {
                node.Logger.LogError(failure, "Failed to handle a peer's request");
                return new PeerFailure(PeerFailureKind.Failed, "Internal error; see the node's log.");
            }
        }
    }

    private static async ValueTask<long> SizeBytesOfAsync(List<Task<PeerAnswer>> reading)
    {
        var sizeBytes = 0L;
        foreach (var read in reading)
        {
            sizeBytes += SizeBytesOf(await read);
        }

        return sizeBytes;
    }
}
