namespace DaprDynamo.Core.Membership;

/// <summary>
/// The messages and stored formats that a member supports. The numbers are stored and sent to peers, so they must never change. Releases
/// before 0.8.0 announce numbers from 0 to 18.
/// </summary>
public enum Feature
{
    /// <summary>The member has announced no feature, as in release 0.1.0.</summary>
    None = 0,

    /// <summary>The member runs release 0.8.0, and its operator keeps the upgrade to that release from becoming final.</summary>
    Release8Held = 19,

    /// <summary>The member runs release 0.8.0, and still uses the protocols of 0.7.0.</summary>
    Release8Staged = 20,

    /// <summary>The member runs release 0.8.0, and its upgrade to that release is final.</summary>
    Release8 = 21,

    /// <summary>The member runs release 0.9.0, and its operator keeps the upgrade from becoming final.</summary>
    Release9Held = 22,

    /// <summary>The member runs release 0.9.0, and release 0.8.0 can still open its data.</summary>
    Release9Staged = 23,

    /// <summary>Release 0.8.0 can no longer open the member's data, so the member may receive and store the formats of 0.9.0.</summary>
    Release9 = 24,
}

/// <summary>
/// How far a cluster has come in the upgrade from the previous release. It is a function of the member records, and the one gate for new
/// messages and stored formats. Each node announces its own step:
/// <list type="number">
/// <item>An upgraded node is staged, or held. It sends and stores only what the previous release can read, so it can be rolled back.</item>
/// <item>Once all members are staged, a node marks its store so that the previous release rejects it, and then announces that the upgrade
/// is final. Every node that learns of this does the same.</item>
/// <item>New formats are used once all members have announced that. A node that has yet to learn of step 2 may still be rolled back, so it
/// must not receive them earlier.</item>
/// </list>
/// </summary>
/// <param name="IsFinal">Whether any member has made the upgrade final, so that the cluster cannot go back.</param>
/// <param name="OldestFeature">The lowest feature among the members, including those that are down.</param>
/// <param name="CommonFeature">The lowest feature among the members with which this release exchanges data.</param>
public readonly record struct UpgradeState(bool IsFinal, Feature OldestFeature, Feature CommonFeature)
{
    /// <summary>The release that introduced the newest <see cref="Feature"/>.</summary>
    public const string CurrentRelease = "0.9.0";

    /// <summary>The only other release that can run in one cluster with this one.</summary>
    public const string PreviousRelease = "0.8.0";

    /// <summary>Whether every member runs this release, and none holds the upgrade.</summary>
    public bool MayBecomeFinal => OldestFeature >= Feature.Release9Staged;

    /// <summary>Computes the state from all member records, including those of members that have left.</summary>
    public static UpgradeState Of(IReadOnlyCollection<MemberRecord> records)
    {
        var isFinal = records.Any(static record => record.NewestSupportedFeature >= Feature.Release9);
        var features = records.Where(static record => record.IsInCluster).Select(static record => record.NewestSupportedFeature).ToList();
        var compatible = features.Where(feature => feature >= OldestCompatibleFeature(isFinal));
        return new(isFinal, features.DefaultIfEmpty().Min(), compatible.DefaultIfEmpty().Min());
    }

    /// <summary>Returns whether a member's record shows that it has not completed the upgrade to the previous release.</summary>
    public static bool PredatesPreviousRelease(MemberRecord member) => member is { NewestSupportedFeature: < Feature.Release8 };

    /// <summary>Returns whether a member's record shows this release or a later one.</summary>
    public static bool IsUpgraded(MemberRecord member) => member is { NewestSupportedFeature: >= Feature.Release9Held };

    /// <summary>Returns whether a member's record shows that it runs this release, and holds the upgrade.</summary>
    public static bool IsHeldBy(MemberRecord member) => member is { NewestSupportedFeature: Feature.Release9Held };

    /// <summary>Returns whether this release exchanges data with a member. Any other member counts as down until it is upgraded.</summary>
    public bool IsCompatible(MemberRecord member) => member?.NewestSupportedFeature >= OldestCompatibleFeature(IsFinal);

    /// <summary>Returns the feature that a node of this release announces.</summary>
    /// <param name="isHeld">Whether the node is configured to hold the upgrade. That cannot undo a final upgrade.</param>
    public Feature FeatureToAnnounce(bool isHeld) => (IsFinal, isHeld) switch
    {
        (true, _) => Feature.Release9,
        (false, true) => Feature.Release9Held,
        (false, false) => Feature.Release9Staged,
    };

    private static Feature OldestCompatibleFeature(bool isFinal) => isFinal ? Feature.Release9Held : Feature.Release8;
}
