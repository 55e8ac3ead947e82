using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Versioning;

public class ConditionTests
{
    [Fact]
    public void AnyValue_condition_holds_exactly_when_NoValue_does_not() =>
        Prop.ForAll(Replicas(), replicas => replicas.All(record =>
            Condition.None.IsMetBy(record)
            && Condition.AnyValue.IsMetBy(record) == record.Values.Any()
            && Condition.NoValue.IsMetBy(record) != Condition.AnyValue.IsMetBy(record))).CheckSeeded();

    [Fact]
    public void AnyValue_condition_holds_after_a_write_and_NoValue_holds_after_a_delete() =>
        Prop.ForAll(Replicas(), replicas => replicas.All(record =>
            Condition.AnyValue.IsMetBy(record.Write(VersionVector.Empty, new Actor("writer", 1, 1), default, out _))
            && Condition.NoValue.IsMetBy(record.Delete(record.Context)))).CheckSeeded();

    /// <summary>
    /// The condition of a create holds after a delete even if a stale replica still has the deleted value. It fails if any replica that the
    /// create reads has a value that the delete did not see.
    /// </summary>
    [Fact]
    public void Merged_record_meets_NoValue_only_if_the_delete_covered_every_sibling() =>
        Prop.ForAll(Replicas(), replicas =>
        {
            var deleted = replicas[0].Delete(replicas[0].Context);
            var other = replicas[1];
            return Condition.NoValue.IsMetBy(deleted.Merge(other)) == other.Siblings.All(sibling => deleted.Context.Contains(sibling.Dot));
        }).CheckSeeded();

    /// <summary>Generates the records of two replicas after a random series of writes, deletes and merges.</summary>
    private static Arbitrary<DottedVersionVectorSet[]> Replicas() =>
        Gen.ListOf(Gen.Choose(0, 7)).Select(steps =>
        {
            var replicas = new[] { DottedVersionVectorSet.Empty, DottedVersionVectorSet.Empty };
            foreach (var step in steps)
            {
                var kind = step / 2;
                var at = step % 2;
                replicas[at] = kind switch
                {
                    0 => replicas[at].Write(VersionVector.Empty, new Actor($"node-{at}", 1, 1), default, out _),
                    1 => replicas[at].Write(replicas[at].Context, new Actor($"node-{at}", 1, 1), default, out _),
                    2 => replicas[at].Delete(replicas[at].Context),
                    _ => replicas[at].Merge(replicas[1 - at]),
                };
            }

            return replicas;
        }).ToArbitrary();
}
