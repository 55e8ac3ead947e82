using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Registers options that are validated at startup.</summary>
public static class ValidatedOptionsExtensions
{
    /// <summary>
    /// Binds <typeparamref name="T"/> from a configuration section, and validates it at startup with its data annotations and
    /// <see cref="System.ComponentModel.DataAnnotations.IValidatableObject"/>. A configuration key without a matching property is an error,
    /// so that a misspelt setting is not silently ignored.
    /// </summary>
    /// <typeparam name="T">An options type whose properties are simple values, lists of simple values, or such options types.</typeparam>
    public static OptionsBuilder<T> AddValidatedOptions<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] T>(
        this IServiceCollection services, string section)
        where T : class
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(section);
        services.AddSingleton<IValidateOptions<T>>(new AnnotationValidation<T>(section));
        return services.AddOptions<T>()
            .Configure<IConfiguration>((options, configuration) => SectionBinding.Bind(configuration.GetSection(section), options))
            .ValidateOnStart();
    }
}
