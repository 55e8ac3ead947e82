using System.Runtime.Versioning;
using System.Security.AccessControl;
using System.Security.Principal;

namespace DaprDynamo.Disk;

/// <summary>
/// Creates files and directories with an access control list (ACL) that inherits nothing. Outside a user's profile, the inherited one
/// usually admits every account. The ACL is part of the creation, because a handle that was opened before a change keeps its rights.
/// </summary>
[SupportedOSPlatform("windows")]
internal static class WindowsAcl
{
    private const InheritanceFlags AllChildren = InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit;

    // OWNER RIGHTS stands for the owner of each file. A file server may know the user under another account than this machine does.
    private const string OwnerRightsSid = "S-1-3-4";

    // The counterpart of "others" on Unix. Windows grants these groups access by default, so an entry does not show an intent to share.
    private static readonly WellKnownSidType[] GeneralGroups =
    [
        WellKnownSidType.WorldSid, WellKnownSidType.AuthenticatedUserSid, WellKnownSidType.BuiltinUsersSid,
        WellKnownSidType.InteractiveSid, WellKnownSidType.ServiceSid, WellKnownSidType.BatchSid,
    ];

    internal static void CreateDirectory(string path, string parent, FileAudience audience)
    {
        var security = new DirectorySecurity();
        RestrictToOwner(security, AllChildren);
        if (audience == FileAudience.OwnerAndGrantedGroup)
        {
            foreach (var rule in ReadRules(parent).Where(IsPassedOn))
            {
                // Unlike the rule's constructor, the factory accepts generic rights.
                security.AddAccessRule((FileSystemAccessRule)security.AccessRuleFactory(
                    rule.IdentityReference, (int)rule.FileSystemRights, isInherited: false, rule.InheritanceFlags, PropagationFlags.None,
                    rule.AccessControlType));
            }
        }

        security.CreateDirectory(path);
    }

    /// <summary>Opens a file for writing. A new one is for <see cref="FileAudience.Owner"/>. The stream does not know its name.</summary>
    internal static FileStream OpenFile(string path, FileStreamOptions options)
    {
        var security = new FileSecurity();
        RestrictToOwner(security, InheritanceFlags.None);
        var rights = options.Access == FileAccess.Write ? FileSystemRights.Write : FileSystemRights.Read | FileSystemRights.Write;

        // Both 0 and 1 mean no buffer, but this method rejects 0.
        var bufferSize = Math.Max(options.BufferSize, 1);
        var file = new FileInfo(path).Create(options.Mode, rights, options.Share, bufferSize, options.Options, security);
        if (options.Mode == FileMode.Append)
        {
            file.Seek(0, SeekOrigin.End);
        }

        return file;
    }

    private static void RestrictToOwner(FileSystemSecurity security, InheritanceFlags inheritance)
    {
        // The user is named too, because the administrators own what an elevated process creates. They and the system correspond to root.
        using var identity = WindowsIdentity.GetCurrent();
        SecurityIdentifier[] accounts =
        [
            identity.User!,
            new(OwnerRightsSid),
            new(WellKnownSidType.LocalSystemSid, domainSid: null),
            new(WellKnownSidType.BuiltinAdministratorsSid, domainSid: null),
        ];
        security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
        foreach (var account in accounts)
        {
            security.AddAccessRule(new(account, FileSystemRights.FullControl, inheritance, PropagationFlags.None, AccessControlType.Allow));
        }
    }

    private static bool IsPassedOn(FileSystemAccessRule rule)
    {
        if (rule.InheritanceFlags == InheritanceFlags.None || rule.PropagationFlags.HasFlag(PropagationFlags.NoPropagateInherit))
        {
            return false;
        }

        var account = (SecurityIdentifier)rule.IdentityReference;
        return rule.AccessControlType == AccessControlType.Deny || !GeneralGroups.Any(account.IsWellKnown);
    }

    private static IEnumerable<FileSystemAccessRule> ReadRules(string directory)
    {
        try
        {
            return new DirectoryInfo(directory).GetAccessControl(AccessControlSections.Access)
                .GetAccessRules(includeExplicit: true, includeInherited: true, typeof(SecurityIdentifier))
                .Cast<FileSystemAccessRule>();
        }
        catch (Exception error) when (error is UnauthorizedAccessException or NotSupportedException or InvalidOperationException)
        {
            // The user may not read the ACL, or the file system has none. Neither prevents the creation of a directory.
            return [];
        }
    }
}
