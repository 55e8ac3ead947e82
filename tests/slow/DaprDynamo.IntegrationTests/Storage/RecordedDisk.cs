namespace DaprDynamo.IntegrationTests.Storage;

/// <summary>
/// Models a folder by replaying recorded system calls, and separates durable changes from those that are only in the page cache. A
/// simulated power failure keeps, loses or tears each unsynced write, and keeps or loses each unsynced directory entry. A directory entry
/// becomes durable when its folder is synced, not when its file is.
/// </summary>
internal sealed class RecordedDisk(string folder)
{
    private const int SectorSizeBytes = 512;

    private readonly Dictionary<int, (string Path, int Changes)> _syncs = [];
    private readonly Dictionary<string, RecordedFile> _directoryEntries = [];
    private Dictionary<string, RecordedFile> _durableDirectoryEntries = [];

    /// <summary>Adds the files that are in the real folder to the model, as durable files.</summary>
    public void AddExistingFiles()
    {
        foreach (var path in Directory.GetFiles(folder).Where(IsTracked))
        {
            _directoryEntries[path] = new();
            _directoryEntries[path].OnDisk.Write(File.ReadAllBytes(path));
        }

        _durableDirectoryEntries = new(_directoryEntries);
    }

    /// <summary>Applies a recorded system call to the model.</summary>
    public void Apply(DiskCall call)
    {
        switch (call)
        {
            case DiskCall.Create(var path) when IsTracked(path):
                _directoryEntries.TryAdd(path, new());
                break;
            case DiskCall.Write(var path, var offset, var bytes) when IsTracked(path):
                _directoryEntries[path].UnsyncedChanges.Add(new(offset, bytes));
                break;
            case DiskCall.Truncate(var path, var size) when IsTracked(path):
                _directoryEntries[path].UnsyncedChanges.Add(new(size, null));
                break;
            case DiskCall.Delete(var path):
                _directoryEntries.Remove(path);
                break;
            case DiskCall.Rename(var path, var newPath) when _directoryEntries.Remove(path, out var renamed):
                _directoryEntries[newPath] = renamed;
                break;
            case DiskCall.BeginSync(var thread, var path):
                _syncs[thread] = (path, _directoryEntries.GetValueOrDefault(path)?.UnsyncedChanges.Count ?? 0);
                break;
            case DiskCall.EndSync(var thread) when _syncs.Remove(thread, out var sync):
                EndSync(sync.Path, sync.Changes);
                break;
        }
    }

    /// <summary>Models a killed process: its writes stay in the page cache, but its syncs in progress never complete.</summary>
    public void EndProcess() => _syncs.Clear();

    /// <summary>Writes one possible state of the folder after a power failure to <paramref name="target"/>.</summary>
    /// <param name="random">Chooses which unsynced changes are lost. If null, all of them are lost.</param>
    /// <param name="target">An empty folder.</param>
    public void SimulatePowerFailure(Random? random, string target)
    {
        foreach (var path in _directoryEntries.Keys.Union(_durableDirectoryEntries.Keys))
        {
            var known = _directoryEntries.GetValueOrDefault(path);
            var onDisk = _durableDirectoryEntries.GetValueOrDefault(path);
            if ((random?.Next(2) == 0 ? known : onDisk) is { } file)
            {
                File.WriteAllBytes(Path.Combine(target, Path.GetFileName(path)), file.ContentsAfterPowerFailure(random));
            }
        }
    }

    // SQLite's shared-memory file is ignored, because the next process rebuilds it.
    private bool IsTracked(string path) => Path.GetDirectoryName(path) == folder && !path.EndsWith("-shm", StringComparison.Ordinal);

    private void EndSync(string path, int changes)
    {
        if (path == folder)
        {
            _durableDirectoryEntries = new(_directoryEntries);
        }
        else if (_directoryEntries.TryGetValue(path, out var file))
        {
            foreach (var change in file.UnsyncedChanges.Take(changes))
            {
                change.ApplyTo(file.OnDisk, 0, int.MaxValue);
            }

            file.UnsyncedChanges.RemoveRange(0, changes);
        }
    }

    private sealed class RecordedFile
    {
        public MemoryStream OnDisk { get; } = new();

        public List<Change> UnsyncedChanges { get; } = [];

        public byte[] ContentsAfterPowerFailure(Random? random)
        {
            var contents = new MemoryStream();
            OnDisk.WriteTo(contents);
            foreach (var change in random is null ? [] : UnsyncedChanges)
            {
                switch (random!.Next(3))
                {
                    case 0:
                        change.ApplyTo(contents, 0, int.MaxValue);
                        break;
                    case 1:
                        // A torn write: each sector is written or lost independently.
                        for (var sector = 0; sector * SectorSizeBytes < (change.Bytes?.Length ?? 0); sector++)
                        {
                            change.ApplyTo(contents, sector * SectorSizeBytes, random.Next(2) * SectorSizeBytes);
                        }

                        break;
                }
            }

            return contents.ToArray();
        }
    }

    /// <summary>A write at an offset or, if <c>Bytes</c> is null, a truncation to that offset.</summary>
    private sealed record Change(long Offset, byte[]? Bytes)
    {
        public void ApplyTo(MemoryStream file, int from, int length)
        {
            if (Bytes is null)
            {
                file.SetLength(Offset);
            }
            else if (length > 0)
            {
                file.Position = Offset + from;
                file.Write(Bytes.AsSpan(from, Math.Min(length, Bytes.Length - from)));
            }
        }
    }
}
