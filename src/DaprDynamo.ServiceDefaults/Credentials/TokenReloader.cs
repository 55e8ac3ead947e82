using System.Diagnostics.CodeAnalysis;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>A host's current tokens.</summary>
/// <typeparam name="TOptions">The host's settings.</typeparam>
public interface IHostTokens<in TOptions>
{
    /// <summary>Whether <see cref="Apply"/> takes the setting with this name. All others keep their values from startup.</summary>
    bool Reloads(string setting);

    /// <summary>Starts to use the tokens in valid settings.</summary>
    /// <returns>Why the change needs a restart, in which case nothing has changed; null on success.</returns>
    string? Apply(TOptions options);
}

/// <summary>
/// Binds and validates a host's settings again when a settings file changes. It builds a separate configuration, because the host's own
/// one would publish an edit before it is validated.
/// </summary>
internal sealed class TokenReloader<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions>(
    string section, IReadOnlyList<IConfigurationSource> sources, TOptions initial, IHostTokens<TOptions> tokens, ILogger logger)
    : IReloadable
    where TOptions : class, new()
{
    public string Description => "tokens";

    public IEnumerable<string> ListFiles() => sources.SelectMany(static source => source switch
    {
        SecretFiles secrets => secrets.List(),
        FileConfigurationSource { Path: { } path } file when file.FileProvider?.GetFileInfo(path) is { Exists: true } found =>
            found.PhysicalPath is { } physicalPath ? [physicalPath] : [],
        _ => [],
    });

    public string? Reload()
    {
        try
        {
            // The configuration is not disposed, because that would dispose the sources that it shares with the host.
            var configuration = sources.Aggregate(new ConfigurationBuilder() as IConfigurationBuilder, static (all, one) => all.Add(one));
            var options = new TOptions();
            SectionBinding.Bind(configuration.Build().GetSection(section), options);
            var error = new AnnotationValidation<TOptions>(section).Validate(name: null, options).FailureMessage ?? tokens.Apply(options);
            if (error is null)
            {
                WarnAboutOtherChanges(options);
            }

            return error;
        }
        catch (OptionsValidationException invalid)
        {
            return invalid.Message;
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            // The message names the file. The inner exceptions can quote its content.
            return unreadable.Message;
        }
    }

    private void WarnAboutOtherChanges(TOptions edited)
    {
        var changed = SettingShape.SettingsOf(typeof(TOptions)).Where(setting => !tokens.Reloads(setting.Name))
            .Where(setting => !SettingShape.AreEqual(setting.GetValue(initial), setting.GetValue(edited)));
        foreach (var setting in changed)
        {
            logger.LogWarning("The change of {Setting} takes effect only after a restart", $"{section}:{setting.Name}");
        }
    }
}
