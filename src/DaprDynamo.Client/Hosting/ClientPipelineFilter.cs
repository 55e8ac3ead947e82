using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;

namespace DaprDynamo.Client.Hosting;

/// <summary>
/// Prepares the HTTP pipelines of the registered clients for tracing and for a <see cref="BlockingCall"/>. Only a filter sees the final
/// primary handler, because the application can replace it after the registration.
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

        // The HTTP client of a keyed client has the service key after a colon.
        if (builder.Name?.Split(':')[0] == nameof(DaprDynamoClient))
        {
            var connections = builder.PrimaryHandler is SocketsHttpHandler sockets ? BlockingConnections.CreateLike(sockets) : null;
            CallPropagator.Install(builder.PrimaryHandler);
            CallPropagator.Install(connections);
            builder.AdditionalHandlers.Add(new BlockingSendHandler(connections));
        }
    };
}
