using System.Reflection;
using DaprDynamo.Client;

namespace DaprDynamo.TestKit.Client;

/// <summary>Calls a method of the client or of <see cref="KeyBatch"/> by reflection.</summary>
public static class ClientCalls
{
    /// <summary>
    /// Calls the method and awaits its result. If the method adds an operation to a batch, also sends the batch and throws that operation's
    /// failure.
    /// </summary>
    public static async Task InvokeAsync(DaprDynamoClient client, MethodInfo method, object?[] arguments)
    {
        var batch = new KeyBatch();
        var target = method.DeclaringType == typeof(KeyBatch) ? (object)batch : client;
        var result = method.Invoke(target, BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null);
        await (result as Task ?? client.BatchAsync(batch));
        if (result is BatchOperation { Failure: { } failure })
        {
            throw failure;
        }
    }
}
