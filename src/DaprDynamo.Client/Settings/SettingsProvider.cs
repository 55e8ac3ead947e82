using Microsoft.Extensions.Configuration;

namespace DaprDynamo.Client.Settings;

/// <summary>
/// Serves a source's settings to one configuration. A configuration replaces its providers whenever its sources change, so the last good
/// settings and the loop belong to the source.
/// </summary>
internal sealed class SettingsProvider(SettingsSource source) : ConfigurationProvider, IDisposable
{
    private readonly Lock _gate = new();
    private SettingsDocument? _document;
    private bool _isDisposed;

    public override void Load()
    {
        source.Load();
        lock (_gate)
        {
            if (!_isDisposed)
            {
                source.Attach(this);
            }
        }

        _ = TakeSettings();
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        source.Detach(this);
    }

    /// <summary>Names the key in the configuration's debug view.</summary>
    public override string ToString() => $"DaprDynamo key '{source.Key}'";

    /// <summary>Takes the source's settings, and calls the listeners if they have changed.</summary>
    internal void Update()
    {
        if (TakeSettings())
        {
            OnReload();
        }
    }

    /// <returns>False if the settings are unchanged.</returns>
    private bool TakeSettings()
    {
        lock (_gate)
        {
            if (source.Document is not { } current || current == _document)
            {
                return false;
            }

            _document = current;
            Data = current.CopyValues();
            return true;
        }
    }
}
