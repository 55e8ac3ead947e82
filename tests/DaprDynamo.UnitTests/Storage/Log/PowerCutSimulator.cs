using DaprDynamo.Storage.Log;

namespace DaprDynamo.UnitTests.Storage.Log;

/// <summary>
/// Keeps the log files of an open store in memory, and copies the store's folder as a power cut would leave it: before and during each log
/// write, and before and after each sync. In each copy, unsynced data is either lost or half written.
/// </summary>
internal sealed class PowerCutSimulator(StoreFolder folder, Action<StoreFolder> onCut)
{
    private readonly Dictionary<string, File> _files = [];

    public ILogFile Open(string path) => _files[path] = new File(this, path);

    private void TakeSnapshot(File torn, byte[] content)
    {
        var snapshot = folder.CopyAfterKill();
        foreach (var (path, file) in _files)
        {
            System.IO.File.WriteAllBytes(Path.Combine(snapshot.FullPath, Path.GetFileName(path)), file == torn ? content : file.OnDisk);
        }

        onCut(snapshot);
    }

    private sealed class File : ILogFile
    {
        private readonly PowerCutSimulator _cuts;
        private byte[] _written;

        public File(PowerCutSimulator cuts, string path)
        {
            _cuts = cuts;
            _written = System.IO.File.Exists(path) ? System.IO.File.ReadAllBytes(path) : [];
            OnDisk = _written;
            // Create the file on the real disk too, because the store looks it up by name.
            System.IO.File.WriteAllBytes(path, OnDisk);
        }

        public byte[] OnDisk { get; private set; }

        public long SizeBytes => _written.Length;

        public byte[] Read() => _written;

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            _cuts.TakeSnapshot(this, OnDisk);
            _written = With(bytes, (int)offset);
            _cuts.TakeSnapshot(this, With(bytes[..(bytes.Length / 2)], (int)offset));
        }

        public void Sync()
        {
            _cuts.TakeSnapshot(this, OnDisk);
            OnDisk = _written;
            _cuts.TakeSnapshot(this, OnDisk);
        }

        public void Dispose()
        {
        }

        private byte[] With(ReadOnlySpan<byte> bytes, int offset)
        {
            var content = new byte[Math.Max(OnDisk.Length, offset + bytes.Length)];
            OnDisk.CopyTo(content, 0);
            bytes.CopyTo(content.AsSpan(offset));
            return content;
        }
    }
}
