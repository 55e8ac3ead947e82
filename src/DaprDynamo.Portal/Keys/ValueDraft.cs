using System.Security.Cryptography;
using System.Text;

namespace DaprDynamo.Portal.Keys;

/// <summary>An unsaved edit of a key's value.</summary>
/// <param name="OriginalText">The text when editing started. Another client may have changed the key since.</param>
/// <param name="Text">The edited text.</param>
public sealed record ValueDraft(string Key, string OriginalText, string Text)
{
    /// <summary>What saving does with the key's expiry.</summary>
    public ExpiryChoice Expiry { get; init; } = ExpiryChoice.Keep;

    /// <summary>The key's current state if it has changed since editing started; otherwise null.</summary>
    public KeyState? NewerStoredState { get; init; }

    /// <summary>
    /// A hash of <see cref="OriginalText"/>. The browser stores it with the text, so that an edit that is restored after a portal restart
    /// can detect that the key has changed.
    /// </summary>
    public string OriginalTextHash => HashOf(OriginalText);

    /// <summary>
    /// The text with standard indentation, so that comparisons ignore white space as the store does. Invalid JSON is returned unchanged.
    /// </summary>
    public string IndentedText => JsonDraft.Of(Text).Value is { } value ? JsonIndenter.Indent(value) : Text;

    /// <summary>Whether the draft has unsaved changes.</summary>
    public bool HasUnsavedChanges => Text != OriginalText || Expiry.Mode != ExpiryMode.Keep;

    /// <summary>
    /// Restores an edit that the browser has stored, and sets <see cref="NewerStoredState"/> if the key has changed since.
    /// </summary>
    public static ValueDraft Restore(string key, string baseHash, string text, KeyState now)
    {
        return HashOf(now.Text) == baseHash ? new(key, now.Text, text) : new(key, "", text) { NewerStoredState = now };
    }

    /// <summary>
    /// Compares the draft with the key's current state, and sets <see cref="NewerStoredState"/> if there is a conflict. It is not a
    /// conflict if the key already holds the edited text, because that means a save was applied but its response was lost.
    /// </summary>
    public ValueDraft WithConflictCheckedAgainst(KeyState now)
    {
        return now.Text == OriginalText || now.Text == IndentedText
            ? this with { OriginalText = now.Text, NewerStoredState = null }
            : this with { NewerStoredState = now };
    }

    /// <summary>
    /// Returns a draft that is based on the newer value that was stored during editing, so that saving overwrites that value. Returns this
    /// draft if there is no newer value.
    /// </summary>
    public ValueDraft Rebase() =>
        NewerStoredState is null ? this : this with { OriginalText = NewerStoredState.Text, NewerStoredState = null };

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)).AsSpan(0, 8));
}
