namespace DaprDynamo.Portal.Polling;

internal static class PollingSetup
{
    /// <summary>Registers a singleton whose jobs <see cref="PollScheduler"/> runs.</summary>
    internal static IServiceCollection AddPollSource<TSource>(this IServiceCollection services)
        where TSource : class, IPollSource => services
        .AddSingleton<TSource>()
        .AddSingleton<IPollSource>(provider => provider.GetRequiredService<TSource>());
}
