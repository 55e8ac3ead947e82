using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.UnitTests.Node;

/// <summary>Checks how the host exits when one of the background services in a composite service fails or is stopped.</summary>
public class CompositeHostedServiceTests
{
    [Fact]
    public async Task Failed_inner_service_stops_the_host_with_a_failure_exit_code()
    {
        var fails = new TaskCompletionSource();
        var started = new TaskCompletionSource();
        var run = HostRunner.RunAsync(() =>
            Build(new DelegateService(_ => Task.CompletedTask), new DelegateService(RunUntilStoppedAsync), new DelegateService(_ =>
        {
            started.SetResult();
            return fails.Task;
        })));

        await started.Task.WithTimeoutAsync(() => "The services have not started.");
        Assert.False(run.IsCompleted);
        fails.SetException(new InvalidOperationException("It broke."));

        Assert.Equal(StartupFailure.ExitCodeFailed, await run.WithTimeoutAsync(() => "The host is still running."));
    }

    [Fact]
    public async Task Host_exits_with_0_when_its_inner_services_are_stopped()
    {
        using var stop = new CancellationTokenSource();
        var run = HostRunner.RunAsync(() => Build(new DelegateService(RunUntilStoppedAsync)), cancellationToken: stop.Token);
        await stop.CancelAsync();

        Assert.Equal(0, await run.WithTimeoutAsync(() => "The host is still running."));
    }

    private static Task RunUntilStoppedAsync(CancellationToken stopping) => Task.Delay(Timeout.Infinite, stopping);

    private static IHost Build(params BackgroundService[] services)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.ClearProviders();
        builder.Services.AddHostedService(_ => new CompositeHostedService(services));
        return builder.Build();
    }

    private sealed class DelegateService(Func<CancellationToken, Task> run) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => run(stoppingToken);
    }
}
