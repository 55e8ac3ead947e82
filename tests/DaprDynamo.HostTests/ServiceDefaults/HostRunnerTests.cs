using System.Net;
using System.Net.Sockets;
using DaprDynamo.ServiceDefaults;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class HostRunnerTests : IDisposable
{
    private readonly CapturedLog _log = new();
    private readonly StringWriter _error = new();

    private string Console => _log.Output.ToString();

    private string Error => _error.ToString();

    public void Dispose() => _error.Dispose();

    private async Task<int> RunAsync(
        Action<WebApplicationBuilder> configure,
        Func<Exception, StartupFailure?>? recognize = null,
        params (string Key, string? Value)[] settings)
    {
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        var code = await HostRunner.RunAsync(
            () =>
            {
                var builder = TestHost.CreateBuilder(_log, settings: settings);
                configure(builder);
                var app = builder.Build();
                app.MapServiceDefaults();
                return app;
            },
            recognize,
            _error,
            limit.Token);
        Assert.False(limit.IsCancellationRequested, "The host was still running.");
        return code;
    }

    [Fact]
    public async Task Cancelled_start_logs_no_failure_of_a_background_service()
    {
        using var start = new CancellationTokenSource();
        var builder = TestHost.CreateBuilder(_log);
        builder.Services.AddSingleton(start).AddHostedService<WaitingService>().AddHostedService<CancellingService>();

        var code = await HostRunner.RunAsync(builder.Build, error: _error, cancellationToken: start.Token);

        Assert.Equal(0, code);
        Assert.DoesNotContain(nameof(BackgroundService), Console, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_that_is_cancelled_at_its_end_stops_the_host_and_throws()
    {
        using var start = new CancellationTokenSource();
        using var host = TestHost.CreateBuilder(_log).Build();
        var lifetime = host.Services.GetRequiredService<IHostApplicationLifetime>();
        lifetime.ApplicationStarted.Register(start.Cancel);

        await Assert.ThrowsAsync<OperationCanceledException>(() => HostRunner.StartAsync(host, start.Token));

        Assert.True(lifetime.ApplicationStopped.IsCancellationRequested);
    }

    private sealed class WaitingService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }

    private sealed class CancellingService(CancellationTokenSource start, IHostApplicationLifetime lifetime) : HostedServiceBase
    {
        public override async Task StartAsync(CancellationToken cancellationToken)
        {
            await start.CancelAsync();
            await Task.Delay(Timeout.Infinite, lifetime.ApplicationStopping);
        }
    }

    private sealed class ThrowingService(Exception exception) : HostedServiceBase
    {
        public override Task StartAsync(CancellationToken cancellationToken) => throw exception;
    }

    private sealed class SelfStoppingService(IHostApplicationLifetime lifetime) : HostedServiceBase
    {
        public override Task StartAsync(CancellationToken cancellationToken)
        {
            lifetime.ApplicationStarted.Register(lifetime.StopApplication);
            return Task.CompletedTask;
        }
    }

    private abstract class HostedServiceBase : IHostedService
    {
        public abstract Task StartAsync(CancellationToken cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class DisposalCallbackService(Action action) : HostedServiceBase, IDisposable
    {
        public override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => action();
    }

    private sealed class IdleService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }

    private sealed class FailingService(IHostApplicationLifetime lifetime) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var registration = lifetime.ApplicationStarted.Register(started.SetResult);
            await started.Task;
            throw new InvalidOperationException("nobody knows");
        }
    }

    private Task<int> RunWithThrowAsync(Exception exception, Func<Exception, StartupFailure?>? recognize = null) =>
        RunAsync(builder => builder.Services.AddSingleton<IHostedService>(new ThrowingService(exception)), recognize);

    private void AssertSingleErrorLine(string expected)
    {
        Assert.Equal(expected + Environment.NewLine, Error);
        Assert.DoesNotContain("   at ", Console, StringComparison.Ordinal);
        Assert.DoesNotContain("Exception", Console, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stopped_host_exits_with_0()
    {
        Assert.Equal(0, await RunAsync(builder => builder.Services.AddHostedService<SelfStoppingService>()));
        Assert.Empty(Error);
    }

    [Fact]
    public async Task Port_in_use_is_reported_with_exit_code_1()
    {
        using var taken = new TcpListener(IPAddress.Loopback, 0);
        taken.Start();
        var url = $"http://127.0.0.1:{((IPEndPoint)taken.LocalEndpoint).Port}";
        Assert.Equal(1, await RunAsync(builder =>
        {
            builder.WebHost.UseUrls(url);
            builder.Services.AddHostedService<IdleService>();
        }));
        AssertSingleErrorLine($"Cannot listen on {url}: the address is already in use.");
    }

    [Fact]
    public async Task Cause_of_a_failed_start_is_written_after_the_logs_are_flushed()
    {
        string? errorAtDisposal = null;

        await RunAsync(builder =>
        {
            builder.WebHost.UseUrls("nonsense");
            builder.Services.AddHostedService(_ => new DisposalCallbackService(() => errorAtDisposal = Error));
        });

        Assert.Equal("", errorAtDisposal);
        AssertSingleErrorLine("Invalid listen address: 'nonsense'.");
    }

    [Fact]
    public async Task Non_local_listen_address_is_reported_with_exit_code_1()
    {
        Assert.Equal(1, await RunAsync(builder => builder.WebHost.UseUrls("http://192.0.2.1:0")));
        AssertSingleErrorLine("Cannot listen on http://192.0.2.1:0: this machine has no such address.");
    }

    [Fact]
    public async Task Invalid_listen_address_is_reported_with_exit_code_2()
    {
        Assert.Equal(2, await RunAsync(builder => builder.WebHost.UseUrls("nonsense")));
        AssertSingleErrorLine("Invalid listen address: 'nonsense'.");
    }

    [Fact]
    public async Task Unknown_setting_is_reported_with_exit_code_2()
    {
        var code = await RunAsync(
            builder => builder.Services.AddValidatedOptions<ValidatedOptionsTests.NodeOptions>("Node"),
            settings: [("Node:Id", "node-1"), ("Node:Replica", "3")]);
        Assert.Equal(2, code);
        AssertSingleErrorLine("Invalid configuration: unknown setting 'Node:Replica' (did you mean 'Replicas'?).");
    }

    [Fact]
    public async Task Invalid_settings_are_reported_together()
    {
        var code = await RunAsync(
            builder =>
            {
                builder.Services.AddValidatedOptions<ValidatedOptionsTests.NodeOptions>("Node");
                builder.Services.AddValidatedOptions<ValidatedOptionsTests.SeedOptions>("Seed");
            },
            settings: [("Node:Id", "node-1"), ("Node:Replicas", "0"), ("Seed:Port", "0")]);
        Assert.Equal(2, code);
        AssertSingleErrorLine(
            "Invalid configuration: 'Node:Replicas': The field Replicas must be between 1 and 16; "
            + "'Seed:Port': The field Port must be between 1 and 65535.");
    }

    [Fact]
    public async Task Invalid_Seq_address_is_reported_with_exit_code_2()
    {
        Assert.Equal(2, await RunAsync(_ => { }, settings: ("Seq:ServerUrl", "ftp://seq")));
        AssertSingleErrorLine("Invalid setting 'Seq:ServerUrl': 'ftp://seq' is not an http or https URL.");
    }

    [Fact]
    public async Task StartupFailureException_is_reported_with_its_message_and_exit_code()
    {
        Assert.Equal(7, await RunWithThrowAsync(new StartupFailureException("The store is damaged.", 7)));
        AssertSingleErrorLine("The store is damaged.");
    }

    [Fact]
    public async Task Known_startup_exception_prints_one_error_line_and_sets_its_exit_code()
    {
        var code = await RunWithThrowAsync(
            new TimeoutException(), exception => exception is TimeoutException ? new StartupFailure("The sidecar did not come.", 3) : null);
        Assert.Equal(3, code);
        AssertSingleErrorLine("The sidecar did not come.");
    }

    [Fact]
    public async Task Unknown_failure_is_logged_once_with_details()
    {
        Assert.Equal(1, await RunWithThrowAsync(new InvalidOperationException("nobody knows")));
        Assert.Empty(Error);
        Assert.Equal(2, Console.Split("nobody knows").Length);
        Assert.Contains("FTL", Console, StringComparison.Ordinal);
        Assert.Contains("   at ", Console, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unknown_failure_while_building_the_host_exits_with_1() =>
        Assert.Equal(1, await RunAsync(_ => throw new InvalidOperationException("nobody knows")));

    [Fact]
    public async Task Failed_background_service_stops_the_host_with_exit_code_1()
    {
        Assert.Equal(1, await RunAsync(builder => builder.Services.AddHostedService<FailingService>()));
        Assert.Contains("nobody knows", Console, StringComparison.Ordinal);
    }
}
