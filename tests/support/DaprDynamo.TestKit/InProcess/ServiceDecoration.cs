using Microsoft.Extensions.DependencyInjection;

namespace DaprDynamo.TestKit.InProcess;

/// <summary>Changes the services of a test host.</summary>
public static class ServiceDecoration
{
    /// <summary>Replaces a singleton that a factory creates with one that is derived from it.</summary>
    public static void Decorate<T>(this IServiceCollection services, Func<T, T> decorate)
        where T : class
    {
        var create = services.Last(service => service.ServiceType == typeof(T)).ImplementationFactory!;
        services.AddSingleton(provider => decorate((T)create(provider)));
    }
}
