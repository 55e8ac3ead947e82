namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>Normalizes secret settings, which are often read from files.</summary>
public static class Secrets
{
    /// <summary>The name of the setting, within a host's section, that names its secret files.</summary>
    public const string PathSetting = "SecretsPath";

    /// <summary>
    /// Trims a secret, because a file's trailing newline cannot be sent in a header. A secret that is only whitespace is returned
    /// unchanged, so that validation can report it. Treating it as unset would disable authentication.
    /// </summary>
    public static string Trim(string? text) => string.IsNullOrWhiteSpace(text) ? text ?? "" : text.Trim();
}
