using System.Globalization;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>What a save does with a key's expiry.</summary>
public enum ExpiryMode
{
    /// <summary>The key keeps the expiry that it has at the time of the save. A new key gets none.</summary>
    Keep,

    /// <summary>The expiry is removed.</summary>
    Never,

    /// <summary>The value expires a given time after the save.</summary>
    After,
}

/// <summary>The expiry that a user has chosen in an editor.</summary>
/// <param name="Mode">What a save does with the expiry.</param>
/// <param name="TtlText">The time to live as the user typed it, such as <c>15 min</c>. Only <see cref="ExpiryMode.After"/> uses it.</param>
public sealed record ExpiryChoice(ExpiryMode Mode, string TtlText = "")
{
    /// <summary>The choice that changes nothing.</summary>
    public static ExpiryChoice Keep { get; } = new(ExpiryMode.Keep);

    /// <summary>The time to live in <see cref="TtlText"/>; null if the text is invalid or out of range.</summary>
    public TimeSpan? Ttl
    {
        get
        {
            var text = TtlText.AsSpan().Trim();
            var digits = text.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : text.Length;
            var unitSeconds = text[digits..].Trim() switch
            {
                "" or "s" or "sec" or "second" or "seconds" => 1,
                "m" or "min" or "minute" or "minutes" => 60,
                "h" or "hour" or "hours" => 60 * 60,
                "d" or "day" or "days" => 24 * 60 * 60,
                _ => 0,
            };
            var isNumber = int.TryParse(text[..digits], NumberStyles.None, CultureInfo.InvariantCulture, out var count);
            var seconds = (long)count * unitSeconds;
            return isNumber && seconds is >= 1 and <= KeyApi.MaxTimeToLiveSeconds ? TimeSpan.FromSeconds(seconds) : null;
        }
    }

    /// <summary>Why the choice cannot be saved; null if it is valid.</summary>
    public string? Error => Mode == ExpiryMode.After && Ttl is null
        ? "Enter a whole number and a unit, such as 90 s, 15 min, 2 h or 7 d. The maximum is ten years."
        : null;

    /// <summary>Converts a valid choice to the client's type.</summary>
    /// <param name="isNewKey">Whether the write creates the key, which then has no expiry to keep.</param>
    internal ValueExpiry ToValueExpiry(bool isNewKey) => Mode switch
    {
        ExpiryMode.After => ValueExpiry.After(Ttl ?? throw new InvalidOperationException(Error)),
        ExpiryMode.Keep when !isNewKey => ValueExpiry.Keep,
        _ => ValueExpiry.Never,
    };
}
