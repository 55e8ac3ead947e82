using System.Security.Claims;
using DaprDynamo.Portal.Access;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Access;

public sealed class SignInRegistryTests
{
    [Fact]
    public async Task Hanging_disk_blocks_no_caller_and_receives_the_changes_when_it_responds()
    {
        using var disk = new HangingLogger<SignInRegistry>();
        using var folder = new TempFolder();
        var time = new FakeTimeProvider();
        var expiry = time.GetUtcNow().AddHours(1);
        var options = new PortalOptions { DataDirectory = folder.Path, Token = "secret" };
        var directory = new CookieStateDirectory(options, time, NullLogger<CookieStateDirectory>.Instance);
        var signIns = new SignInRegistry(directory, new(new(new())), time, disk);
        await signIns.RegisterSignInAsync(UserWith("ended"), expiry);

        // A directory in the file's place makes the write fail, and logging that failure hangs.
        Directory.CreateDirectory(Path.Combine(directory.Path!, "hanging.sign-in"));
        var hanging = Task.Run(() => signIns.RegisterSignInAsync(UserWith("hanging"), expiry));
        await disk.Blocked.WithTimeoutAsync();
        Assert.True(await Task.Run(() => signIns.IsActive(UserWith("ended"))).WithTimeoutAsync());
        time.Advance(DiskGate.StallTimeout);
        await Task.WhenAll(hanging, signIns.EndAsync(UserWith("ended")), signIns.RegisterSignInAsync(UserWith("new"), expiry))
            .WithTimeoutAsync();
        Assert.Equal((false, true), ActiveIn(signIns));

        disk.Release();
        await Poll.UntilAsync(
            () => ActiveIn(new SignInRegistry(directory, new(new(new())), time, NullLogger<SignInRegistry>.Instance)) == (false, true),
            () => "The changes were not saved.");
    }

    private static (bool Ended, bool New) ActiveIn(SignInRegistry signIns) =>
        (signIns.IsActive(UserWith("ended")), signIns.IsActive(UserWith("new")));

    private static ClaimsPrincipal UserWith(string signInId) =>
        new(new ClaimsIdentity([new Claim(SignInRegistry.SignInIdClaimType, signInId)]));
}
