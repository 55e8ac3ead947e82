using DaprDynamo.Portal.Keys;
using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>An unsaved edit from the browser's session storage.</summary>
/// <param name="Base">The hash of the value on which the edit is based.</param>
/// <param name="Text">The edited text.</param>
/// <param name="ExpiryMode">The chosen <see cref="Portal.Keys.ExpiryMode"/>, as its name; null if the draft has none.</param>
/// <param name="Ttl">The typed time to live; null if the draft has none.</param>
public sealed record StoredDraft(string Base, string Text, string? ExpiryMode = null, string? Ttl = null)
{
    /// <summary>Restores the edit, and compares it with the key's current state.</summary>
    public ValueDraft ToDraft(string key, KeyState now) => ValueDraft.Restore(key, Base, Text, now) with
    {
        Expiry = new(Enum.TryParse<ExpiryMode>(ExpiryMode, out var mode) ? mode : default, Ttl ?? ""),
    };
}

/// <summary>Wraps the JavaScript functions of the keys page. Calls have no effect after the browser has disconnected.</summary>
/// <param name="js">The circuit's JavaScript runtime.</param>
public sealed class KeyScript(IJSRuntime js)
{
    private const string Path = "./Components/Pages/Keys/KeysPage.razor.js";

    private Task<IJSObjectReference>? _module;

    /// <summary>Reads a key's unsaved edit; returns null if there is none.</summary>
    public Task<StoredDraft?> ReadDraftAsync(string key) => InvokeModuleAsync<StoredDraft>("readDraft", key);

    /// <summary>Deletes a key's unsaved edit.</summary>
    public Task DeleteDraftAsync(string key) => InvokeModuleAsync<object>("forgetDraft", key);

    /// <summary>Selects a line of a text field.</summary>
    public Task GoToLineAsync(ElementReference editor, int line) => InvokeModuleAsync<object>("goToLine", editor, line);

    /// <summary>Enables scroll anchoring, so that the visible rows stay in place when rows are inserted above them.</summary>
    public Task AnchorScrollAsync(ElementReference list) => InvokeModuleAsync<object>("anchorScroll", list);

    /// <summary>Scrolls to and focuses the key's heading, if the key pane hides the list on a narrow screen.</summary>
    public Task ScrollToHeadingAsync(ElementReference heading) => InvokeModuleAsync<object>("showHeading", heading);

    /// <summary>
    /// Copies a text to the clipboard, and shows whether that succeeded. Use it for text that is not rendered in full on the page.
    /// </summary>
    public Task CopyAsync(string text) => InvokeModuleAsync<object>("copy", text);

    /// <summary>Saves bytes as a file. The browser gets no media type that it would display or run.</summary>
    public Task DownloadAsync(string fileName, byte[] bytes) => InvokeModuleAsync<object>("download", fileName, bytes);

    /// <summary>Makes the browser download a URL, so that the file is streamed to disk instead of passing through the page.</summary>
    public Task SaveUrlAsync(string url) => InvokeModuleAsync<object>("saveUrl", url);

    /// <summary>Empties a file input. Otherwise, the browser reports no change if the user corrects the file and drops it again.</summary>
    public Task ClearFileInputAsync(ElementReference? input) => InvokeModuleAsync<object>("clearFileInput", input);

    private async Task<T?> InvokeModuleAsync<T>(string function, params object?[] arguments)
        where T : class
    {
        try
        {
            _module ??= js.InvokeAsync<IJSObjectReference>("import", Path).AsTask();
            return await (await _module).InvokeAsync<T?>(function, arguments);
        }
        catch (Exception failure) when (failure is JSDisconnectedException or OperationCanceledException)
        {
            return null;
        }
    }
}
