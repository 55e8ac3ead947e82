using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Components.Pages.Keys;

/// <summary>An edit that the browser has kept.</summary>
/// <param name="Base">The hash of the text it began with.</param>
/// <param name="Text">The text.</param>
public sealed record StoredDraft(string Base, string Text);

/// <summary>What the page of keys has the browser do: keep drafts and places, and move the focus. A page that was left meanwhile is no trouble.</summary>
/// <param name="js">The browser.</param>
public sealed class KeyScript(IJSRuntime js)
{
    private const string Path = "./Components/Pages/Keys/KeysPage.razor.js";

    private Task<IJSObjectReference>? _module;

    /// <summary>The edit of a key that was not saved; null for none.</summary>
    public Task<StoredDraft?> ReadDraftAsync(string key) => AskAsync<StoredDraft>("readDraft", key);

    /// <summary>Keeps no edit of the key any more.</summary>
    public Task ForgetDraftAsync(string key) => AskAsync<object>("forgetDraft", key);

    /// <summary>Selects a line of a text field.</summary>
    public Task GoToLineAsync(ElementReference editor, int line) => AskAsync<object>("goToLine", editor, line);

    /// <summary>Keeps the rows that a user looks at where they are when others come in above them.</summary>
    public Task KeepPlaceAsync(ElementReference list) => AskAsync<object>("keepPlace", list);

    /// <summary>Brings the heading of a key into view where the key has the screen to itself.</summary>
    public Task ShowHeadingAsync(ElementReference heading) => AskAsync<object>("showHeading", heading);

    /// <summary>Copies a text that the page does not hold in full, and shows the outcome.</summary>
    public Task CopyAsync(string text) => AskAsync<object>("copy", text);

    private async Task<T?> AskAsync<T>(string function, params object?[] arguments)
        where T : class
    {
        try
        {
            _module ??= js.InvokeAsync<IJSObjectReference>("import", Path).AsTask();
            return await (await _module).InvokeAsync<T?>(function, arguments);
        }
        catch (Exception left) when (left is JSDisconnectedException or OperationCanceledException)
        {
            return null;
        }
    }
}
