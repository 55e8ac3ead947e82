using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Transactions;

/// <summary>The errors that only transactions have.</summary>
internal static class TransactionProblems
{
    internal static Problem TooManyOperations { get; } = new(
        413, ProblemTypes.TooLarge, "A transaction can contain at most 10,000 operations. Nothing was changed.");

    internal static Problem ResponseTooLarge { get; } = new(
        413, ProblemTypes.TooLarge, "The values of a transaction's gets can have at most 4,194,304 bytes in total. Read fewer keys.");

    internal static Problem GetAmongWrites { get; } = Problem.BadRequest(
        "A transaction that writes cannot contain a 'get'. Read the key first, and send its ETag in a 'check'.");

    internal static Problem ConditionFailed { get; } = new(
        412, ProblemTypes.ConditionFailed, "The condition was not met. Nothing was changed.");

    internal static Problem AlreadyExists { get; } = new(
        409, ProblemTypes.AlreadyExists, "The key already has a value. Nothing was changed.");

    internal static Problem Overloaded(Key? busyKey) => busyKey is null
        ? Problem.Overloaded
        : Problem.Overloaded with
        {
            Detail = $"The key '{busyKey}' is busy, so the transaction did not get its turn. Nothing was changed; try again shortly.",
            WriteExtraJsonProperties = writer => writer.WriteString("key", busyKey.ToString()),
        };

    /// <summary>Names the operation that has caused a problem.</summary>
    /// <param name="index">The operation's position, from 0.</param>
    /// <param name="key">Its key; null if the operation could not be parsed.</param>
    internal static Problem AtOperation(Problem problem, int index, Key? key) => problem with
    {
        Detail = $"operations[{index}]: {problem.Detail}",
        WriteExtraJsonProperties = writer =>
        {
            writer.WriteNumber("operation", index);
            if (key is not null)
            {
                writer.WriteString("key", key.ToString());
            }

            problem.WriteExtraJsonProperties?.Invoke(writer);
        },
    };
}
