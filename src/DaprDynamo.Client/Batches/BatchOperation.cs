using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <summary>One operation of a <see cref="KeyBatch"/> or a <see cref="KeyTransaction"/>.</summary>
public abstract class BatchOperation
{
    private protected BatchOperation()
    {
    }

    /// <summary>The exception with which the operation failed; null if it succeeded or has not been sent.</summary>
    public DaprDynamoException? Failure { get; private protected set; }

    internal abstract KeyRequest CreateRequest(ValueJson values);

    internal abstract void ApplyResponse(KeyResponse response, JsonSerializerOptions json);

    internal abstract void Fail(DaprDynamoException failure);
}

/// <summary>One operation of a <see cref="KeyBatch"/> or a <see cref="KeyTransaction"/>, with its result.</summary>
/// <typeparam name="T">The type of the result.</typeparam>
public sealed class BatchOperation<T> : BatchOperation
{
    private readonly Func<ValueJson, KeyRequest> _createRequest;
    private readonly Func<KeyResponse, JsonSerializerOptions, T> _parseResponse;
    private T? _result;

    internal BatchOperation(Func<ValueJson, KeyRequest> request, Func<KeyResponse, JsonSerializerOptions, T> read)
    {
        _createRequest = request;
        _parseResponse = read;
    }

    /// <summary>Whether the operation completed without an error, so that <see cref="Result"/> is available.</summary>
    public bool Succeeded { get; private set; }

    /// <summary>The result, as the corresponding method of <see cref="DaprDynamoClient"/> would return it.</summary>
    /// <exception cref="DaprDynamoException">The operation failed. See <see cref="BatchOperation.Failure"/>.</exception>
    /// <exception cref="InvalidOperationException">The batch has not been sent.</exception>
    [SuppressMessage("Design", "CA1065", Justification = "Like Task<T>.Result, it throws if the operation failed.")]
    public T Result => Succeeded
        ? _result!
        : throw Failure ?? (Exception)new InvalidOperationException("The operation has not been sent. Call BatchAsync or TransactAsync.");

    internal override KeyRequest CreateRequest(ValueJson values) => _createRequest(values);

    internal override void ApplyResponse(KeyResponse response, JsonSerializerOptions json)
    {
        try
        {
            Succeed(_parseResponse(response, json));
        }
        catch (DaprDynamoException failure)
        {
            Fail(failure);
        }
        catch (JsonException unreadable)
        {
            // Fail only this operation, so that one value that cannot be deserialized does not affect the rest of the batch.
            Fail(new DaprDynamoException(unreadable.Message, response.Status, unreadable));
        }
    }

    /// <summary>Runs a call that executes this operation outside a batch, and records its result or failure.</summary>
    internal async Task CompleteWithAsync(Func<Task<T>> call)
    {
        try
        {
            Succeed(await call().ConfigureAwait(false));
        }
        catch (DaprDynamoException failure)
        {
            Fail(failure);
        }
    }

    internal override void Fail(DaprDynamoException failure)
    {
        _result = default;
        Succeeded = false;
        Failure = failure;
    }

    internal void Succeed(T result)
    {
        _result = result;
        Succeeded = true;
        Failure = null;
    }
}
