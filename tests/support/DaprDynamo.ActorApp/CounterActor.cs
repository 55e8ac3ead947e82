using Dapr.Actors;
using Dapr.Actors.Runtime;

namespace DaprDynamo.ActorApp;

public interface ICounterActor : IActor
{
    /// <summary>Increments several keys in one turn, and returns their values. They differ if a transaction was applied in part.</summary>
    Task<int[]> IncrementAsync(int keys);

    Task StartReminderAsync();

    Task<int> CountRemindersAsync();
}

internal sealed class CounterActor(ActorHost host) : Actor(host), ICounterActor, IRemindable
{
    private const string Reminders = "reminders";

    public async Task<int[]> IncrementAsync(int keys)
    {
        var values = new int[keys];
        for (var index = 0; index < keys; index++)
        {
            values[index] = await IncrementKeyAsync($"count-{index}");
        }

        return values;
    }

    public Task StartReminderAsync() => RegisterReminderAsync(Reminders, state: null, TimeSpan.Zero, period: TimeSpan.FromSeconds(1));

    public async Task<int> CountRemindersAsync() => (await StateManager.TryGetStateAsync<int>(Reminders)).Value;

    public Task ReceiveReminderAsync(string reminderName, byte[] state, TimeSpan dueTime, TimeSpan period) => IncrementKeyAsync(Reminders);

    private Task<int> IncrementKeyAsync(string key) => StateManager.AddOrUpdateStateAsync(key, 1, static (_, value) => value + 1);
}
