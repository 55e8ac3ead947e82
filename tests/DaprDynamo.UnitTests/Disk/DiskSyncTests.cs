using System.IO.Pipes;
using DaprDynamo.Disk;
using DaprDynamo.TestKit.Processes;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace DaprDynamo.UnitTests.Disk;

public sealed class DiskSyncTests
{
    private const int Success = 0;
    private const int IOError = 5;
    private const int InvalidArgument = 22;

    [Theory]
    [InlineData(Success, IOError, Success)]
    [InlineData(IOError, Success, IOError)]
    [InlineData(InvalidArgument, Success, Success)]
    [InlineData(InvalidArgument, IOError, IOError)]
    public void Full_flush_falls_back_to_fsync_only_if_it_is_unsupported(int fullFsync, int fsync, int expected) =>
        Assert.Equal(expected, DiskSync.FlushFully("file", _ => fullFsync, _ => fsync));

    [Fact]
    public void File_that_cannot_be_flushed_fails_only_the_strict_flush()
    {
        Needs.Linux("a pipe rejects fsync as unsupported");
        using var pipe = new AnonymousPipeServerStream();
        using var file = new SafeFileHandle(pipe.SafePipeHandle.DangerousGetHandle(), ownsHandle: false);

        DiskSync.FlushIfSupported(file);

        Assert.Equal(InvalidArgument, Assert.Throws<IOException>(() => DiskSync.Flush(file)).HResult);
    }
}
