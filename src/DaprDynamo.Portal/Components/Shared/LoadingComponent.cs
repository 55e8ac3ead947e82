namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// The base class of live components whose data must be read asynchronously, such as from the history. It loads the data again whenever the
/// parameters or the selected state change, and the previous data stays on screen until then.
/// </summary>
/// <typeparam name="TData">The loaded data.</typeparam>
public abstract class LoadingComponent<TData> : SnapshotComponent
{
    private long _startedLoads;
    private long _shownLoad;

    /// <summary>Reads the data for the current parameters.</summary>
    protected abstract Task<TData> LoadAsync();

    /// <summary>Stores loaded data for the next render. A load that a later one has overtaken is discarded.</summary>
    protected abstract void OnLoaded(TData data);

    /// <inheritdoc/>
    protected override Task OnParametersSetAsync() => ReloadAsync();

    /// <inheritdoc/>
    protected sealed override void OnChanged() => _ = ReportFailureAsync(ReloadAndRenderAsync());

    private async Task ReloadAsync()
    {
        _startedLoads++;
        var load = _startedLoads;
        var data = await LoadAsync();
        if (load > _shownLoad)
        {
            _shownLoad = load;
            OnLoaded(data);
        }
    }

    private async Task ReloadAndRenderAsync()
    {
        // The base class renders after OnChanged, so only a load that finishes later needs a render of its own.
        var reload = ReloadAsync();
        var needsRender = !reload.IsCompleted;
        await reload;
        if (needsRender)
        {
            StateHasChanged();
        }
    }
}
