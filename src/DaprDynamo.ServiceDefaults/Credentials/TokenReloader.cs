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
    /// <param name="options">The bound settings.</param>
    /// <param name="configuration">Their source, which also has the named sections that could not be bound.</param>
    TokenUpdate Apply(TOptions options, IConfiguration configuration);
}

/// <summary>The result of a reload of tokens.</summary>
/// <param name="Rejection">Why nothing has changed; null if the edit was applied.</param>
/// <param name="SkippedParts">Why files or clients were left out of an edit that was applied.</param>
public sealed record TokenUpdate(string? Rejection, IReadOnlyList<string> SkippedParts)
{
    /// <summary>Creates the result of an edit that has changed nothing.</summary>
    public static TokenUpdate Rejected(string reason) => new(reason, SkippedParts: []);
}

/// <summary>
/// Binds and validates a host's settings again when a settings file changes. It builds a separate configuration, because the host's own
/// one would publish an edit before it is validated.
/// </summary>
internal sealed class TokenReloader<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions>(
    string section, IReadOnlyList<IConfigurationSource> sources, TOptions initial, IHostTokens<TOptions> tokens, SecretErrors errors,
    ILogger logger) : IReloadable
    where TOptions : class, new()
{
    private IReadOnlyList<string> _logged = [];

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
        var update = Apply();
        foreach (var reason in update.SkippedParts.Except(_logged))
        {
            logger.LogWarning("Ignoring an invalid part of the tokens: {Reason}", reason);
        }

        _logged = update.SkippedParts;
        errors.All = update.Rejection is { } rejection ? [$"No edit takes effect: {rejection}"] : update.SkippedParts;
        return update.Rejection;
    }

    private TokenUpdate Apply()
    {
        try
        {
            // The configuration is not disposed, because that would dispose the sources that it shares with the host.
            var builder = sources.Aggregate(new ConfigurationBuilder() as IConfigurationBuilder, static (all, one) => all.Add(one));
            var configuration = builder.Build();
            var options = new TOptions();
            SectionBinding.Bind(configuration.GetSection(section), options);
            if (new AnnotationValidation<TOptions>(section).Validate(name: null, options).FailureMessage is { } failure)
            {
                return TokenUpdate.Rejected(failure);
            }

            var update = tokens.Apply(options, configuration);
            if (update.Rejection is not null)
            {
                return update;
            }

            WarnAboutOtherChanges(options);
            return update with { SkippedParts = [.. SecretFiles.ListErrorsIn(configuration), .. update.SkippedParts] };
        }
        catch (OptionsValidationException invalid)
        {
            return TokenUpdate.Rejected(invalid.Message);
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            // The message names the file. The inner exceptions can quote its content.
            return TokenUpdate.Rejected(unreadable.Message);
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
