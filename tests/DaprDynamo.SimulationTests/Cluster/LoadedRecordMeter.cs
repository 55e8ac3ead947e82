using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Tracks the total size of the records that stores are reading or changing, and can pause those calls.</summary>
internal sealed class LoadedRecordMeter
{
    private readonly Lock _lock = new();
    private TaskCompletionSource? _resumed;
    private bool _pausesOnlyChanges;
    private long _sizeBytes;

    internal long PeakSizeBytes { get; private set; }

    internal int PausedChanges { get; private set; }

    internal IRecordStore Wrap(IRecordStore store)
    {
        var proxy = DispatchProxy.Create<IRecordStore, MeteredStore>();
        ((MeteredStore)proxy).Store = store;
        ((MeteredStore)proxy).Meter = this;
        return proxy;
    }

    internal void Pause(bool onlyChanges = false)
    {
        _pausesOnlyChanges = onlyChanges;
        _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    internal void Resume() => _resumed!.SetResult();

    private async Task<T> MeasureAsync<T>(IRecordStore store, Key key, int maxSizeBytes, bool isChange, Func<object?> call)
    {
        var loaded = await store.ReadUpToAsync(key, maxSizeBytes, CancellationToken.None);
        var sizeBytes = loaded.Record is null ? 0 : loaded.SizeBytes;
        var pause = !isChange && _pausesOnlyChanges ? null : _resumed?.Task;
        lock (_lock)
        {
            _sizeBytes += sizeBytes;
            PeakSizeBytes = Math.Max(PeakSizeBytes, _sizeBytes);
            PausedChanges += isChange && pause is not null ? 1 : 0;
        }

        await (pause ?? Task.CompletedTask);
        await Task.Yield();
        lock (_lock)
        {
            _sizeBytes -= sizeBytes;
        }

        return await (ValueTask<T>)call()!;
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class MeteredStore : DispatchProxy
    {
        internal IRecordStore Store { get; set; } = null!;

        internal LoadedRecordMeter Meter { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            return targetMethod!.Name switch
            {
                nameof(IRecordStore.ReadAsync) => Measure<StoredRecord?>(int.MaxValue, isChange: false),
                nameof(IRecordStore.ReadUpToAsync) => Measure<SizedRecord>((int)args![1]!, isChange: false),
                nameof(IRecordStore.ChangeAsync) => Measure<StoredRecord?>(int.MaxValue, isChange: true),
                nameof(IRecordStore.ChangeRegisterAsync) => Measure<StoredKey>(int.MaxValue, isChange: true),
                nameof(IRecordStore.ChangeRegistersAsync) => ChangeSeparately(),
                _ => targetMethod.Invoke(Store, args),
            };

            object ChangeSeparately() =>
                new ValueTask(IRecordStore.ChangeSeparatelyAsync((IRecordStore)this, (IReadOnlyList<IKeyChange>)args![0]!).AsTask());

            object Measure<T>(int maxSizeBytes, bool isChange) => new ValueTask<T>(
                Meter.MeasureAsync<T>(Store, (Key)args![0]!, maxSizeBytes, isChange, () => targetMethod.Invoke(Store, args)));
        }
    }
}
