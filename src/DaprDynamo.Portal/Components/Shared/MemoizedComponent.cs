using Microsoft.AspNetCore.Components;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// The base class of components that render again only if their <see cref="Inputs"/> have changed. Blazor would render them with each live
/// update of their page, because it does not compare parameters of complex types.
/// </summary>
public abstract class MemoizedComponent : ComponentBase
{
    private object? _renderedInputs;
    private bool _needsRender;

    /// <summary>Everything that the markup depends on, such as a tuple of parameters. It is compared with <c>Equals</c>.</summary>
    protected abstract object Inputs { get; }

    /// <summary>Called before new inputs are rendered. Override it to derive the displayed data from them.</summary>
    protected virtual void OnInputsChanged()
    {
    }

    /// <inheritdoc/>
    protected sealed override void OnParametersSet()
    {
        var inputs = Inputs;
        _needsRender = !inputs.Equals(_renderedInputs);
        _renderedInputs = inputs;
        if (_needsRender)
        {
            OnInputsChanged();
        }
    }

    /// <inheritdoc/>
    protected sealed override bool ShouldRender() => _needsRender;
}
