using System.Reflection;
using System.Text;
using DaprDynamo.Client.Routing;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Requests;
using DaprDynamo.HttpApi.Watches;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Watches;
using DaprDynamo.Portal.Proxy;
using DaprDynamo.TestKit;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.UnitTests.ServiceDefaults;

/// <summary>Compares <see cref="RequestDescription"/> with the interpretations that it replaces.</summary>
public sealed class OldClassificationTests
{
    private static readonly string?[] Bodies =
    [
        null, """{"operations":[{"get":"a"}]}""", """{"atomic":true,"operations":[{"get":"a"}]}""",
        """{"atomic":true,"operations":[{"delete":"a"}]}""", """{"operations":[{"get":"a","ttl":1}]}""", "{",
    ];

    [Fact]
    public void Description_agrees_with_the_old_interpretations()
    {
        var random = new Random(TestSeed.Value);
        var retrySafetyOf = typeof(FailoverHandler).GetMethod("RetrySafetyOf", BindingFlags.NonPublic | BindingFlags.Static)!;
        for (var i = 0; i < 300_000; i++)
        {
            var sample = RandomRequest.Next(random);
            var request = sample.ToReceived();
            var now = RequestDescription.Of(request);
            Assert.Equal((sample, RequestEffects.Of(request)), (sample, now.Effect));
            Assert.Equal((sample, RequestEffects.IsBatch(request)), (sample, now.IsBatch));
            Assert.Equal((sample, RequestEffects.TimeToLiveOf(sample.Target)), (sample, now.Query.TimeToLive));
            Assert.Equal(RequestEffects.WithoutTimeToLive(sample.Target), KeyQuery.ReplaceParameter(sample.Target, "ttl", null));
            Assert.Equal(EventStream.IsRequested(request) && RequestEffects.IsSafeMethod(sample.Method), now.IsStream);

            var isWaitValid = LongPollHandler.TryParseWaitParameter(request, out var wait, out _);
            Assert.Equal((sample, wait ?? TimeSpan.Zero), (sample, now.Wait));
            Assert.Equal(isWaitValid, now.IsLongPoll || now.Query.Wait == QueryChoice.Absent);
            var isValid = QueryOptions.TryRead(request, KeyEndpoint.Batch, out var options, out var problem);

            // A batch accepted "overwrite&overwrite=false" by accident, because joining the values drops the empty one.
            isValid &= request.Query["overwrite"].Count < 2;
            Assert.Equal(problem == Problem.BadConsistency, now.Query.StrongConsistency == QueryChoice.Invalid);
            Assert.Equal(isValid, now.Query is { StrongConsistency: not QueryChoice.Invalid, Overwrite: not QueryChoice.Invalid });
            if (isValid)
            {
                Assert.Equal(options.IsStrong, now.Query.StrongConsistency == QueryChoice.Chosen);
                Assert.Equal(
                    options.OverwritesAllSiblings,
                    now.Query.Overwrite == QueryChoice.Absent ? null : now.Query.Overwrite == QueryChoice.Chosen);
            }

            var isEncodingValid = QueryOptions.TryReadChoice(request.Query["encoding"], "base64url", out var isBase64Url);
            Assert.Equal(isEncodingValid, now.Query.Base64UrlEncoding != QueryChoice.Invalid);
            Assert.Equal(isBase64Url, now.Query.Base64UrlEncoding == QueryChoice.Chosen);
            Assert.Equal(request.Query["delimiter"] is [{ Length: > 0 }], now.Query.HasDelimiter);

            // The old interpretations disagree among themselves about requests that nodes reject.
            var isAccepted = isWaitValid && QueryOptions.TryRead(request, KeyEndpoint.Put, out _, out _);
            if (isAccepted && !sample.Target.Contains('#', StringComparison.Ordinal))
            {
                Assert.Equal((sample, KeyOperationNames.Of(request)), (sample, now.Operation));
                Assert.Equal(WatchRequests.IsLongPollOrStream(request), now.IsLongPoll || now.IsStream);
            }

            using var message = sample.ToMessage();
            var body = now.IsBatch ? random.GetItems(Bodies, 1)[0] : null;
            var batch = body is null ? null : BatchEffects.Of(Encoding.UTF8.GetBytes(body));
            message.Options.Set(FailoverHandler.BatchKey, batch);
            var sent = RequestDescription.Of(message) with { Batch = batch };
            var before = (RetrySafety)retrySafetyOf.Invoke(null, [message])!;
            var after = sent.IsRepeatableRead ? RetrySafety.ReadOnly
                : sent.IsDeduplicated ? RetrySafety.Idempotent : RetrySafety.NotIdempotent;
            Assert.True(isAccepted ? after == before : after >= before, sample.ToString());
            Assert.Equal((sample, batch?.Effect ?? now.Effect), (sample, sent.Effect));
        }
    }
}
