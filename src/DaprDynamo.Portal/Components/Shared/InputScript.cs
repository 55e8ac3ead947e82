using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Calls the functions in <c>inputs.js</c> that change an input's text or move the focus. A call reaches the browser a round trip late, so
/// each function does nothing if it would disturb a user who is typing.
/// </summary>
internal static class InputScript
{
    /// <summary>Replaces the text of an input if it still holds <paramref name="expected"/>.</summary>
    internal static Task ReplaceTextAsync(this IJSRuntime js, ElementReference input, string expected, string text) =>
        CallAsync(js, "replaceText", input, expected, text);

    /// <summary>Focuses an element, unless an input has the focus. Within a dialog, only that dialog's inputs count.</summary>
    internal static Task FocusUnlessTypingAsync(this IJSRuntime js, ElementReference element, bool preventScroll = false) =>
        CallAsync(js, "focusUnlessTyping", element, preventScroll);

    /// <summary>Focuses the page's heading, unless an input or, on the first page, any control has the focus.</summary>
    internal static Task FocusHeadingAsync(this IJSRuntime js, bool isFirstPage) => CallAsync(js, "focusHeading", isFirstPage);

    /// <summary>Makes the browser manage the focus of the dialog that contains an element, until that dialog closes.</summary>
    internal static Task ManageDialogFocusAsync(this IJSRuntime js, ElementReference element) =>
        CallAsync(js, "manageDialogFocus", element);

    private static Task CallAsync(IJSRuntime js, string function, params object?[] arguments) =>
        BrowserCalls.IgnoreDisconnectAsync(() => js.InvokeVoidAsync($"daprDynamoInputs.{function}", arguments));
}
