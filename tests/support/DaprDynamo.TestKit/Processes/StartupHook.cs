using System.Diagnostics;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Hosting;

/// <summary>
/// A .NET startup hook that installs the <see cref="TransferGate"/> or stops the portal's hedges in every host of a child process, so that
/// the product needs no settings for tests. The runtime requires this type name, without a namespace.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() => DiagnosticListener.AllListeners.Subscribe(new HostObserver());

    private sealed class HostObserver : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            if (value.Name == "Microsoft.Extensions.Hosting")
            {
                value.Subscribe(this);
            }
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value is not { Key: "HostBuilding", Value: IHostBuilder builder })
            {
                return;
            }

            if (Environment.GetEnvironmentVariable(TransferGate.FileVariable) is not null)
            {
                builder.ConfigureServices(TransferGate.Install);
            }

            if (Environment.GetEnvironmentVariable(LongTimeouts.NoPortalHedgesVariable) is not null)
            {
                builder.ConfigureServices(LongTimeouts.StopPortalHedges);
            }
        }

        public void OnCompleted()
        {
        }

        public void OnError(Exception error)
        {
        }
    }
}
