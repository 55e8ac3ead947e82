namespace DaprDynamo.Simulation.Transactions;

/// <summary>Picks the requests that <see cref="TransactionClients"/> send to one set of keys.</summary>
internal interface IRequestGenerator
{
    TransactionEntry Next(int number, TimeSpan now);

    TransactionEntry ReadAll(int number, TimeSpan now);

    /// <summary>Receives a request after each of its responses.</summary>
    void Learn(TransactionEntry entry)
    {
    }
}
