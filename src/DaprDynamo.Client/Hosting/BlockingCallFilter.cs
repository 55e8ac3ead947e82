using DaprDynamo.Client.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;

namespace DaprDynamo.Client.Hosting;

/// <summary>Prepares the HTTP pipelines of the registered clients for a <see cref="BlockingCall"/>.</summary>
internal sealed class BlockingCallFilter : IHttpMessageHandlerBuilderFilter
{
    /// <summary>Registers the filter once, as the first one. It then finishes last, so that its handler is the innermost.</summary>
    internal static void AddTo(IServiceCollection services)
    {
        if (!services.Any(static service => !service.IsKeyedService && service.ImplementationType == typeof(BlockingCallFilter)))
        {
            services.Insert(0, ServiceDescriptor.Singleton<IHttpMessageHandlerBuilderFilter, BlockingCallFilter>());
        }
    }

    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) => builder =>
    {
        next(builder);

        // The HTTP client of a keyed client has the service key after a colon.
        if (builder.Name?.Split(':')[0] == nameof(DaprDynamoClient))
        {
            var connections = builder.PrimaryHandler is SocketsHttpHandler sockets ? BlockingConnections.CreateLike(sockets) : null;
            builder.AdditionalHandlers.Add(new BlockingSendHandler(connections));
        }
    };
}
