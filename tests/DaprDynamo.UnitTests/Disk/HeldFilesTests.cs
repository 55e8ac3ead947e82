using DaprDynamo.Disk;
using Xunit;

namespace DaprDynamo.UnitTests.Disk;

public sealed class HeldFilesTests
{
    private int _attempts;

    [Fact]
    public void Denied_access_is_retried_on_Windows() => Assert.Equal(2, HeldFiles.Retry(DenyOnce, isWindows: true));

    [Fact]
    public void Denied_access_is_final_on_Unix() =>
        Assert.Throws<UnauthorizedAccessException>(() => HeldFiles.Retry(DenyOnce, isWindows: false));

    private int DenyOnce()
    {
        _attempts++;
        return _attempts > 1 ? _attempts : throw new UnauthorizedAccessException();
    }
}
