using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Serilog;
using Serilog.Events;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>Runs a host, and converts its outcome to an error message and an exit code.</summary>
public static class HostRunner
{
    /// <summary>
    /// Builds a host and runs it until shutdown. A startup failure that the operator can fix is reported as one line on standard error. Any
    /// other exception is logged with its stack trace.
    /// </summary>
    /// <param name="build">Builds the host. An exception counts as a startup failure.</param>
    /// <param name="recognize">Recognizes host-specific failures, such as a corrupt store, before the common ones are checked.</param>
    /// <param name="error">The writer for startup failures; null for standard error.</param>
    /// <param name="cancellationToken">Stops the host.</param>
    /// <returns>The exit code: 0 after a graceful shutdown, 2 for invalid options, 1 for any other failure.</returns>
    public static async Task<int> RunAsync(
        Func<IHost> build,
        Func<Exception, StartupFailure?>? recognize = null,
        TextWriter? error = null,
        CancellationToken cancellationToken = default)
    {
        error ??= Console.Error;

        IHost? host = null;
        StartupFailure? knownFailure = null;
        var started = false;
        try
        {
            host = build();
            await StartAsync(host, cancellationToken);
            started = true;
            await host.WaitForShutdownAsync(cancellationToken);
            return 0;
        }
        catch (OperationCanceledException) when (!started && IsStopRequested(host))
        {
            return 0;
        }
        catch (Exception exception) when (!started && RecognizeStartupFailure(exception, host, recognize) is { } failure)
        {
            host?.Services.GetService<StartOutcome>()?.HasFailed = true;
            knownFailure = failure;
            return failure.ExitCode;
        }
#pragma warning disable CA1031 // The process ends here, whatever it was.
        catch (Exception exception)
        {
            LogUnexpectedFailure(exception, host, started);
            return StartupFailure.ExitCodeFailed;
        }
#pragma warning restore CA1031
        finally
        {
            await DisposeAndReportAsync(host, knownFailure, error);
        }
    }

    /// <summary>
    /// Starts a host. A cancellation becomes a request to stop, because the host would otherwise log each cancelled background service as a
    /// fatal error.
    /// </summary>
    /// <exception cref="OperationCanceledException">The start was cancelled.</exception>
    public static async Task StartAsync(IHost host, CancellationToken cancellationToken)
    {
        await using (cancellationToken.Register(host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication))
        {
            await host.StartAsync(CancellationToken.None);
        }

        // A late request to stop does not end the start, but the services already reject work.
        if (cancellationToken.IsCancellationRequested)
        {
            await host.StopAsync(CancellationToken.None);
            throw new OperationCanceledException(cancellationToken);
        }
    }

    private static bool IsStopRequested(IHost? host) =>
        host?.Services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.IsCancellationRequested == true;

    private static StartupFailure? RecognizeStartupFailure(Exception exception, IHost? host, Func<Exception, StartupFailure?>? recognize) =>
        recognize?.Invoke(exception)
        ?? StartupFailure.From(
            exception, host?.Services.GetService<IConfiguration>() is { } configuration ? ReadListenAddresses(configuration) : []);

    /// <summary>Reads the listen addresses from the configuration, because Kestrel clears its own list when binding fails.</summary>
    private static IEnumerable<string> ReadListenAddresses(IConfiguration configuration) =>
        ListenAddresses.ReadNamedEndpoints(configuration) is { Count: > 0 } endpoints
            ? endpoints.Select(endpoint => endpoint.Value)
            : ListenAddresses.ReadUrls(configuration);

    private static void LogUnexpectedFailure(Exception exception, IHost? host, bool started)
    {
        if (host?.Services.GetService<ILoggerFactory>() is { } loggers)
        {
            loggers.CreateLogger(typeof(HostRunner))
                .LogCritical(exception, "{Failure}", started ? "The host failed" : "The host failed to start");
            return;
        }

        // Log the failure with a temporary logger, because the host was not built and so has no logger.
        using var bootstrap = new LoggerConfiguration()
            .WriteTo.Console(standardErrorFromLevel: LogEventLevel.Verbose, formatProvider: null)
            .CreateLogger();
        bootstrap.Fatal(exception, "Failed to build the host");
    }

    /// <summary>
    /// Disposes the host, and then prints the startup failure, if any. Disposal flushes the queued log events, so this order makes the
    /// failure the last line of the output.
    /// </summary>
    private static async Task DisposeAndReportAsync(IHost? host, StartupFailure? failure, TextWriter error)
    {
        try
        {
            await DisposeAsync(host);
        }
        finally
        {
            if (failure is not null)
            {
                await error.WriteLineAsync(failure.Message);
            }
        }
    }

    private static async ValueTask DisposeAsync(IHost? host)
    {
        switch (host)
        {
            case IAsyncDisposable disposable:
                await disposable.DisposeAsync();
                break;
            default:
                host?.Dispose();
                break;
        }
    }
}
