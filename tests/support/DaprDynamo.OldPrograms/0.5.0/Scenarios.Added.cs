using DaprDynamo.Client;

namespace DaprDynamo.OldProgram;

// Scenarios for the features that 0.5.0 added.
public static partial class Scenarios
{
    /// <summary>Reads the problems of all members, and the state of the upgrade.</summary>
    public static async Task<string> ReadProblemsAndUpgrade(Uri node, string key)
    {
        using var admin = NewAdminClient();
        var address = new NodeAddress(key, node);

        var problems = await admin.ReadProblemsAsync(address);
        var members = await admin.ReadMembersAsync(address);
        return $"{problems.ByNode.Count} lists, can go back {members.Upgrade!.CanRollBack}";
    }
}
