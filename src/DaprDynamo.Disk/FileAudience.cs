namespace DaprDynamo.Disk;

/// <summary>The accounts that may use a new file or directory, besides root or the administrators of Windows.</summary>
public enum FileAudience
{
    /// <summary>Only the owner. This is for credentials and backups.</summary>
    Owner,

    /// <summary>
    /// The owner, and the group of a parent directory that has the setgid bit, with the rights that it has there. Kubernetes's fsGroup sets
    /// up a volume that way, so that a later pod can use it under another user ID. On Windows, a directory admits the accounts and groups
    /// that its parent passes on, except general ones such as Users, and a file has the permissions of its directory.
    /// </summary>
    OwnerAndGrantedGroup,
}
