namespace DaprDynamo.DaprState.Keys;

/// <summary>A key in one of the forms in which a sidecar stores state.</summary>
/// <param name="AppId">The application that wrote the key.</param>
/// <param name="Name">The name that the application, the actor or the workflow engine has given to the value.</param>
public closed record DaprKey(string AppId, string Name)
{
    /// <summary>The text with which Dapr joins an app ID, an actor's type and ID, and a state's name.</summary>
    public const string Delimiter = "||";

    /// <summary>
    /// Parses a key. An actor's ID and its state's name can both contain the delimiter, so the last one is taken to separate them. That is
    /// always right for workflows, whose names contain none.
    /// </summary>
    /// <returns>Null if the key does not have one of Dapr's forms.</returns>
    public static DaprKey? Parse(string key) =>
        key.Split(Delimiter, 3) switch
        {
            [{ Length: > 0 } appId, { Length: > 0 } name] => new ApplicationKey(appId, name),
            [{ Length: > 0 } appId, { Length: > 0 } type, var idAndName] => ParseActorKey(appId, type, idAndName),
            _ => null,
        };

    private static DaprKey? ParseActorKey(string appId, string type, string idAndName)
    {
        var idLength = idAndName.LastIndexOf(Delimiter, StringComparison.Ordinal);
        if (idLength <= 0 || idLength + Delimiter.Length == idAndName.Length)
        {
            return null;
        }

        var id = idAndName[..idLength];
        var name = idAndName[(idLength + Delimiter.Length)..];
        return WorkflowApp.FromActorType(appId, type) is { } app
            ? new WorkflowKey(new(app, id), name)
            : new ActorKey(appId, type, id, name);
    }
}

/// <summary>A key of Dapr's state API: <c>app||name</c>.</summary>
public sealed record ApplicationKey(string AppId, string Name) : DaprKey(AppId, Name);

/// <summary>A key of an actor's state: <c>app||type||id||name</c>.</summary>
public sealed record ActorKey(string AppId, string ActorType, string ActorId, string Name) : DaprKey(AppId, Name);
