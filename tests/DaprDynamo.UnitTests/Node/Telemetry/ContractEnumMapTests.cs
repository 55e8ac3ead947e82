using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.Telemetry;
using Xunit;
using Told = DaprDynamo.Contracts.Admin;

namespace DaprDynamo.UnitTests.Node.Telemetry;

/// <summary>Checks that every enum value of the engine maps to the contract's value of the same name.</summary>
public sealed class ContractEnumMapTests
{
    private static readonly Key SomeKey = Key.FromText("cart");

    private static readonly KeyOperation[] Operations =
        [
            new ReadKey(SomeKey, null), WriteKey.Create(SomeKey, null, default), WriteKey.Put(SomeKey, null, default, VersionVector.Empty),
            WriteKey.Delete(SomeKey, null, null),
            WriteKey.Linearizable(SomeKey, null, null, Condition.None).WithPatch(Patch.Parse(PatchFormat.MergePatch, "1"u8.ToArray())),
        ];

    [Fact]
    public void Every_engine_status_maps_to_the_public_enum_value_of_the_same_name()
    {
        Assert.All(
            Enum.GetValues<OperationStatus>().Except([OperationStatus.StepExecuted, OperationStatus.StillQueued, OperationStatus.TooLate]),
            status => Assert.Equal(status.ToString(), RequestOutcome.Of(status).Status.ToString()));
        AssertSameNames<CallKind, RequestCallKind>(kind => ContractEnumMap<CallKind, RequestCallKind>.Of(kind, RequestCallKind.Unknown));
        AssertSameNames<PeerFailureKind, RequestCallOutcome>(kind =>
            ContractEnumMap<PeerFailureKind, RequestCallOutcome>.Of(kind, RequestCallOutcome.Unknown));
        AssertSameNames<MemberState, Told.MemberState>(MemberStateMapper.Of);
        AssertSameNames<ChangePhase, Told.ChangePhase>(MemberStateMapper.Of);
    }

    [Fact]
    public void Every_engine_verb_maps_to_the_public_enum_value_of_the_same_name()
    {
        Assert.Equal(RequestVerbs.All, Enum.GetNames<Verb>(), StringComparer.OrdinalIgnoreCase);
        Assert.Equal(RequestVerbs.All, Operations.Select(ExecutedOperation.VerbOf));
    }

    [Fact]
    public void Unmapped_status_is_reported_as_unknown() =>
        Assert.Equal(RequestStatus.Unknown, RequestOutcome.Of((OperationStatus)(Enum.GetValues<OperationStatus>().Max() + 1)).Status);

    private static void AssertSameNames<TEngine, TContract>(Func<TEngine, TContract> map)
        where TEngine : struct, Enum
        where TContract : struct, Enum =>
        Assert.Equal(Enum.GetNames<TEngine>(), Enum.GetValues<TEngine>().Select(value => map(value).ToString()));
}
