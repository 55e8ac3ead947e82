namespace DaprDynamo.Core.Membership;

/// <summary>
/// The messages and stored formats that a member supports. The numbers are stored and sent to peers, so they must never change. Releases
/// before 0.7.0 announce numbers from 0 to 15.
/// </summary>
public enum Feature
{
    /// <summary>The member has announced no feature, as in release 0.1.0.</summary>
    None = 0,

    /// <summary>The member runs release 0.7.0, and its operator keeps the upgrade to that release from becoming final.</summary>
    Release7Held = 16,

    /// <summary>The member runs release 0.7.0, and still uses the protocols of 0.6.0.</summary>
    Release7Staged = 17,

    /// <summary>The member runs release 0.7.0, and its upgrade to that release is final.</summary>
    Release7 = 18,

    /// <summary>The member runs release 0.8.0, and its operator keeps the upgrade from becoming final.</summary>
    Release8Held = 19,

    /// <summary>The member runs release 0.8.0, and release 0.7.0 can still open its data.</summary>
    Release8Staged = 20,

    /// <summary>Release 0.7.0 can no longer open the member's data, so the member may receive and store the formats of 0.8.0.</summary>
    Release8 = 21,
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
    public const string CurrentRelease = "0.8.0";

    /// <summary>The only other release that can run in one cluster with this one.</summary>
    public const string PreviousRelease = "0.7.0";

    /// <summary>The commit of each earlier release, for an operator who upgrades one release at a time.</summary>
    public const string EarlierCommits = "0.1.0 is commit 1b46091, 0.2.0 is 60a1892, 0.3.0 is 8ed23d1f, 0.4.0 is d17789a0, "
        + "0.5.0 is 00fee04c, 0.6.0 is 2a4df280, and 0.7.0 is fde38ef7";

    /// <summary>Whether every member runs this release, and none holds the upgrade.</summary>
    public bool MayBecomeFinal => OldestFeature >= Feature.Release8Staged;

    /// <summary>Computes the state from all member records, including those of members that have left.</summary>
    public static UpgradeState Of(IReadOnlyCollection<MemberRecord> records)
    {
        var isFinal = records.Any(static record => record.NewestSupportedFeature >= Feature.Release8);
        var features = records.Where(static record => record.IsInCluster).Select(static record => record.NewestSupportedFeature).ToList();
        var compatible = features.Where(feature => feature >= OldestCompatibleFeature(isFinal));
        return new(isFinal, features.DefaultIfEmpty().Min(), compatible.DefaultIfEmpty().Min());
    }

    /// <summary>Returns whether a member's record shows that it has not completed the upgrade to the previous release.</summary>
    public static bool PredatesPreviousRelease(MemberRecord member) => member is { NewestSupportedFeature: < Feature.Release7 };

    /// <summary>Returns whether a member's record shows this release or a later one.</summary>
    public static bool IsUpgraded(MemberRecord member) => member is { NewestSupportedFeature: >= Feature.Release8Held };

    /// <summary>Returns whether a member's record shows that it runs this release, and holds the upgrade.</summary>
    public static bool IsHeldBy(MemberRecord member) => member is { NewestSupportedFeature: Feature.Release8Held };

    /// <summary>Returns whether this release exchanges data with a member. Any other member counts as down until it is upgraded.</summary>
    public bool IsCompatible(MemberRecord member) => member?.NewestSupportedFeature >= OldestCompatibleFeature(IsFinal);

    /// <summary>Returns the feature that a node of this release announces.</summary>
    /// <param name="isHeld">Whether the node is configured to hold the upgrade. That cannot undo a final upgrade.</param>
    public Feature FeatureToAnnounce(bool isHeld) => (IsFinal, isHeld) switch
    {
        (true, _) => Feature.Release8,
        (false, true) => Feature.Release8Held,
        (false, false) => Feature.Release8Staged,
    };

    private static Feature OldestCompatibleFeature(bool isFinal) => isFinal ? Feature.Release8Held : Feature.Release7;
}
