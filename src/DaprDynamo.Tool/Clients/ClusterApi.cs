namespace DaprDynamo.Tool.Clients;

/// <summary>The API that a command uses, which decides the only token that it may send.</summary>
internal enum ClusterApi
{
    Keys,
    Admin,
}
