using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;

namespace DaprDynamo.Client.Hosting;

/// <summary>
/// Prepares the HTTP pipelines of the registered clients for <see cref="HappyEyeballs"/>, tracing and a <see cref="BlockingCall"/>. Only a
/// filter sees the final primary handler, because the application can replace it after the registration.
/// </summary>
internal sealed class ClientPipelineFilter : IHttpMessageHandlerBuilderFilter
{
    /// <summary>Registers the filter once, as the first one. It then finishes last, so that its handler is the innermost.</summary>
    internal static void AddTo(IServiceCollection services)
    {
        if (!services.Any(static service => !service.IsKeyedService && service.ImplementationType == typeof(ClientPipelineFilter)))
        {
            services.Insert(0, ServiceDescriptor.Singleton<IHttpMessageHandlerBuilderFilter, ClientPipelineFilter>());
        }
    }

    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);
        if (!HttpClientNames.IsOfAnyClient(builder.Name))
        {
            return;
        }

        // Prepare only a SocketsHttpHandler, because other types of handler expose neither their connections nor their propagator.
        var sockets = builder.PrimaryHandler as SocketsHttpHandler;
        if (sockets is not null)
        {
            Prepare(sockets);
        }

        builder.AdditionalHandlers.Add(new BlockingSendHandler(sockets));
    };

    private static void Prepare(SocketsHttpHandler primary)
    {
        try
        {
            primary.ConnectCallback ??= HappyEyeballs.ConnectCallback;
            primary.ActivityHeadersPropagator = CallPropagator.Wrap(primary.ActivityHeadersPropagator);
        }
        catch (InvalidOperationException)
        {
            // The application shares a handler that is already in use. It works, but keeps its own way to connect, and its spans.
        }
    }
}
