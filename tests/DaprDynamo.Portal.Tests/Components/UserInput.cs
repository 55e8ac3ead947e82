using AngleSharp.Dom;
using Bunit;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Web;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components;

/// <summary>
/// Raises a user's events. Each method waits until its element is enabled. It then finds it and raises the event in one step on the
/// renderer's dispatcher, because a render between the two can replace the handler. The asynchronous methods also wait for the handler.
/// </summary>
#pragma warning disable RS0030 // This class replaces the banned methods.
internal static class UserInput
{
    extension<T>(IRenderedComponent<T> component)
        where T : IComponent
    {
        internal IElement FindButton(string label) => component.FindAll("button").Single(button => button.TextContent.Trim() == label);

        internal void Press(string label) => component.Click(() => component.FindButton(label));

        internal Task PressAsync(string label) => component.RaiseAsync(() => component.FindButton(label), button => button.ClickAsync());

        internal void Click(string selector, int index = 0) => component.Click(() => component.FindAll(selector)[index]);

        internal void Click(Func<IElement> find) => component.Raise(find, element => element.Click());

        internal Task ClickAsync(string selector, int index = 0) =>
            component.RaiseAsync(() => component.FindAll(selector)[index], element => element.ClickAsync());

        internal void Change(string selector, object value, int index = 0) =>
            component.Raise(() => component.FindAll(selector)[index], input => input.Change(value));

        internal Task InputAsync(string selector, string text) =>
            component.RaiseAsync(() => component.Find(selector), input => input.InputAsync(new ChangeEventArgs { Value = text }));

        internal Task KeyDownAsync(string selector, string key) =>
            component.RaiseAsync(() => component.Find(selector), element => element.KeyDownAsync(new KeyboardEventArgs { Key = key }));

        internal Task FocusInAsync(string selector, int index = 0) =>
            component.RaiseAsync(() => component.FindAll(selector)[index], element => element.FocusInAsync(new()));

        internal Task FocusOutAsync(string selector, int index = 0) =>
            component.RaiseAsync(() => component.FindAll(selector)[index], element => element.FocusOutAsync(new()));

        internal void Submit() => component.Raise(() => component.Find("form"), form => form.Submit());

        internal Task SubmitAsync() => component.RaiseAsync(() => component.Find("form"), form => form.SubmitAsync());

        private void Raise(Func<IElement> find, Action<IElement> raise)
        {
            var raised = component.RaiseAsync(find, element =>
            {
                raise(element);
                return Task.CompletedTask;
            });
            raised.GetAwaiter().GetResult();
        }

        private Task RaiseAsync(Func<IElement> find, Func<IElement, Task> raise)
        {
            component.WaitForAssertion(() => Enabled(find()));
            return component.InvokeAsync(() => raise(Enabled(find())));
        }
    }

    // bUnit runs the handler of a disabled element, which a browser never does.
    private static IElement Enabled(IElement element)
    {
        Assert.False(element.HasAttribute("disabled"), $"The element is disabled: {element.OuterHtml}");
        return element;
    }
}
#pragma warning restore RS0030
