using System.Diagnostics.CodeAnalysis;
using DaprDynamo.Disk;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>
/// Gives a host its tokens, at startup and whenever a settings file changes. A reload builds a separate configuration, because the host's
/// own one would publish an edit before it is validated.
/// </summary>
/// <param name="storeFaults">The faults of the Dapr secret store, which is read only once.</param>
internal sealed class TokenLoader<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.All)] TOptions>(
    string section, IReadOnlyList<IConfigurationSource> sources, IReadOnlyList<string> storeFaults, TOptions initial,
    IHostTokens<TOptions> tokens, ILogger logger) : IReloadable
    where TOptions : class, new()
{
    private IReadOnlyList<string> _logged = [];

    internal IHostTokens<TOptions> Tokens => tokens;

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
        var rejection = LoadEdit();
        if (rejection is not null)
        {
            tokens.SetFaults([$"No edit takes effect: {rejection}"]);
        }

        return rejection;
    }

    /// <summary>Applies valid settings, and reports their faults to the host and to the log.</summary>
    /// <returns>Why nothing has changed; null on success.</returns>
    internal string? Load(TOptions options, IConfigurationRoot configuration)
    {
        var files = SecretFiles.FindFaultsIn(configuration);
        var update = tokens.Apply(options, configuration, files.HasSkippedClients);
        if (update.Rejection is not null)
        {
            return update.Rejection;
        }

        List<string> faults = [.. storeFaults, .. files.Messages, .. update.SkippedParts];

        // A host that has all its tokens elsewhere may keep an empty folder for later use, as with the Compose files.
        if (files.EmptyFolder is { } folder && tokens.HasRoutesWithoutToken)
        {
            faults.Add($"the folder '{folder}' has no secret file; check its mount, or remove {section}:{Secrets.PathSetting}");
        }

        foreach (var fault in faults.Except(_logged))
        {
            logger.LogWarning("The secrets have a fault: {Reason}", fault);
        }

        _logged = faults;
        tokens.SetFaults(faults);
        WarnAboutOtherChanges(options);
        return null;
    }

    private string? LoadEdit()
    {
        try
        {
            // The configuration is not disposed, because that would dispose the sources that it shares with the host.
            var builder = sources.Aggregate(new ConfigurationBuilder() as IConfigurationBuilder, static (all, one) => all.Add(one));
            var configuration = builder.Build();
            var options = new TOptions();
            SectionBinding.Bind(configuration.GetSection(section), options);
            return new AnnotationValidation<TOptions>(section).Validate(name: null, options).FailureMessage ?? Load(options, configuration);
        }
        catch (OptionsValidationException invalid)
        {
            return invalid.Message;
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException || DiskErrors.IsFileError(unreadable))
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
