using System.Buffers;
using System.IO.Pipelines;
using System.Security.Cryptography;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Ring;
using DaprDynamo.Transport.Frames;
using DaprDynamo.Transport.Protocol;
using Google.Protobuf;

namespace DaprDynamo.Transport.Links;

/// <summary>
/// Negotiates the protocol version and authenticates both nodes before the first request. The nodes exchange a <see cref="Hello"/>, a
/// <see cref="Challenge"/> and one <see cref="Proof"/> each; the accepting node may send a <see cref="Refusal"/> instead. Later releases
/// may add fields to these messages but must not otherwise change them or their frames, so that even incompatible releases can reject each
/// other with a readable message.
/// </summary>
internal static class LinkHandshake
{
    internal const uint MinVersion = 1;
    internal const uint MaxVersion = 1;

    // The maximum size of a handshake message. It limits the memory that an unauthenticated peer can make this node allocate.
    private const int MaxMessageSizeBytes = 4 * 1024;

    /// <summary>Runs the handshake on the connecting side.</summary>
    /// <returns>The features that both nodes support, and <see cref="LinkTokens.OwnReplaced"/> of the token that was used.</returns>
    /// <exception cref="LinkRejectedException">The peer rejected the link, or did not prove that it knows the cluster token.</exception>
    internal static async Task<(LinkFeatures Features, CancellationToken TokenReplaced)> OpenAsync(
        IDuplexPipe pipe, LinkIdentity self, string peerId, CancellationToken cancellationToken)
    {
        var hello = new Hello
        {
            MinVersion = MinVersion,
            MaxVersion = MaxVersion,
            Features = (ulong)LinkFeatures.All,
            Cluster = self.Cluster,
            Sender = self.NodeId,
            ProcessId = self.ProcessId,
            Recipient = NodeId.IsValid(peerId) ? peerId : "",
            Nonce = NewNonce(),
        };
        await SendAsync(pipe.Output, FrameKind.Hello, hello, cancellationToken).ConfigureAwait(false);
        var challenge = await ReadAsync(pipe.Input, FrameKind.Challenge, peerId, cancellationToken).ConfigureAwait(false);

        var helloBytes = hello.ToByteArray();
        var tokens = self.ReadTokens?.Invoke();
        var ownProof = ProofOf(LinkProof.ForConnectingSide(tokens?.Own, helloBytes, challenge));
        await SendAsync(pipe.Output, FrameKind.Proof, ownProof, cancellationToken).ConfigureAwait(false);
        var welcome = await ReadAsync(pipe.Input, FrameKind.Welcome, peerId, cancellationToken).ConfigureAwait(false);
        var peerProof = Proof.Parser.ParseFrom(welcome);
        if (tokens is not null && !LinkProof.Verify(peerProof.Proof_.Span, LinkProof.ForAcceptingSide(tokens.Own, helloBytes, challenge)))
        {
            throw new LinkRejectedException(new PeerFailure(
                PeerFailureKind.Refused,
                $"{peerId} did not prove that it knows the cluster token. All nodes need the same Dynamo:ClusterToken."));
        }

        return ((LinkFeatures)Challenge.Parser.ParseFrom(challenge).Features, tokens?.OwnReplaced ?? CancellationToken.None);
    }

    /// <summary>Runs the handshake on the accepting side. If it rejects the peer, it sends the rejection before it returns.</summary>
    /// <returns>The peer's hello, the token that it used, if any, and the rejection, which is null if the peer was accepted.</returns>
    /// <exception cref="InvalidDataException">The peer sent something other than a handshake.</exception>
    internal static async Task<(Hello Hello, LinkToken? Token, Refusal? Refusal)> AcceptAsync(
        IDuplexPipe pipe, LinkIdentity self, bool isStopping, CancellationToken cancellationToken)
    {
        var helloBytes = await ReadAsync(pipe.Input, FrameKind.Hello, "", cancellationToken).ConfigureAwait(false);
        var hello = Hello.Parser.ParseFrom(helloBytes);
        var version = Math.Min(hello.MaxVersion, MaxVersion);
        var rejection = isStopping
            ? CreateRejection(Refusal.Types.Reason.Stopping, $"{self.NodeId} is shutting down.")
            : RejectIfVersionUnsupported(hello, self, version);
        if (rejection is null)
        {
            var challenge = new Challenge { Version = version, Features = hello.Features & (ulong)LinkFeatures.All, Nonce = NewNonce() };
            await SendAsync(pipe.Output, FrameKind.Challenge, challenge, cancellationToken).ConfigureAwait(false);
            var proofBytes = await ReadAsync(pipe.Input, FrameKind.Proof, hello.Sender, cancellationToken).ConfigureAwait(false);
            var challengeBytes = challenge.ToByteArray();
            var proof = Proof.Parser.ParseFrom(proofBytes).Proof_;
            var tokens = self.ReadTokens?.Invoke();
            var token = tokens?.Accepted.FirstOrDefault(
                accepted => LinkProof.Verify(proof.Span, LinkProof.ForConnectingSide(accepted.Secret, helloBytes, challengeBytes)));
            rejection = RejectIfIdentityInvalid(hello, self, knowsToken: tokens is null || token is not null);
            if (rejection is null)
            {
                // Respond with the peer's token, which may be the only one that it knows.
                var ownProof = ProofOf(LinkProof.ForAcceptingSide(token?.Secret, helloBytes, challengeBytes));
                await SendAsync(pipe.Output, FrameKind.Welcome, ownProof, cancellationToken).ConfigureAwait(false);
                return (hello, token, null);
            }
        }

        await SendAsync(pipe.Output, FrameKind.Refusal, rejection, cancellationToken).ConfigureAwait(false);
        return (hello, null, rejection);
    }

    /// <summary>Checks that both nodes support the negotiated protocol version.</summary>
    /// <returns>The rejection to send to the peer; null if the check passes.</returns>
    private static Refusal? RejectIfVersionUnsupported(Hello hello, LinkIdentity self, uint version)
    {
        if (version >= MinVersion && version >= hello.MinVersion)
        {
            return null;
        }

        return CreateRejection(
            Refusal.Types.Reason.Version,
            $"{self.NodeId} supports versions {MinVersion} to {MaxVersion} of the peer protocol, "
            + $"but {hello.Sender} supports {hello.MinVersion} to {hello.MaxVersion}. Upgrade the older node.");
    }

    /// <summary>Checks that the peer knows the cluster token, intended to reach this node, and belongs to the same cluster.</summary>
    /// <returns>The rejection to send to the peer; null if all checks pass.</returns>
    private static Refusal? RejectIfIdentityInvalid(Hello hello, LinkIdentity self, bool knowsToken)
    {
        if (!knowsToken)
        {
            return CreateRejection(
                Refusal.Types.Reason.Token, "The cluster token is missing or wrong. All nodes need the same Dynamo:ClusterToken.");
        }

        if (hello.Recipient.Length > 0 && hello.Recipient != self.NodeId)
        {
            return CreateRejection(Refusal.Types.Reason.Recipient, $"This is {self.NodeId}, not {hello.Recipient}.");
        }

        if (hello.Cluster != self.Cluster)
        {
            return CreateRejection(
                Refusal.Types.Reason.Cluster,
                $"This node belongs to the cluster {self.Cluster}, but the sender belongs to {hello.Cluster}.");
        }

        return null;
    }

    private static Refusal CreateRejection(Refusal.Types.Reason reason, string detail) => new() { Reason = reason, Detail = detail };

    private static LinkRejectedException ToException(string peerId, Refusal rejection) => new(
        new PeerFailure(
            rejection.Reason is Refusal.Types.Reason.Recipient or Refusal.Types.Reason.Stopping
                ? PeerFailureKind.Unreachable
                : PeerFailureKind.Refused,
            $"{peerId} rejected the connection: {rejection.Detail}"),
        rejection.Detail);

    private static ByteString NewNonce() => UnsafeByteOperations.UnsafeWrap(RandomNumberGenerator.GetBytes(LinkProof.NonceSizeBytes));

    private static Proof ProofOf(byte[] proof) => new() { Proof_ = UnsafeByteOperations.UnsafeWrap(proof) };

    private static async Task SendAsync(PipeWriter output, FrameKind kind, IMessage message, CancellationToken cancellationToken)
    {
        FrameCodec.Write(output, kind, message: new EncodedMessage(message.ToByteArray()));
        await output.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the next frame, which must be of the expected kind, and returns its payload.</summary>
    private static async Task<byte[]> ReadAsync(PipeReader input, FrameKind expected, string peerId, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
            var buffer = read.Buffer;
            if (!FrameCodec.TryRead(ref buffer, MaxMessageSizeBytes, out var frame))
            {
                input.AdvanceTo(buffer.Start, buffer.End);
                if (read.IsCompleted)
                {
                    throw new EndOfStreamException("The connection was closed during the handshake.");
                }

                continue;
            }

            var kind = frame.Kind;
            var payload = frame.Payload.ToArray();
            input.AdvanceTo(buffer.Start);
            if (kind == expected)
            {
                return payload;
            }

            if (kind == FrameKind.Refusal)
            {
                throw ToException(peerId, Refusal.Parser.ParseFrom(payload));
            }

            throw new InvalidDataException($"Unexpected frame of kind {(int)kind} instead of {(int)expected}.");
        }
    }
}
