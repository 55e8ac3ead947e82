using System.Security.Claims;
using DaprDynamo.Portal.Audit;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Audit;

public sealed class AuditLogTests : IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Entries_survive_a_restart_and_are_read_newest_first()
    {
        var log = Open();
        await log.WriteAsync("operator", "node-2 leaves", "begun", from: null);
        await log.WriteAsync("operator", "put key ü\"\n", "done", from: null);
        Assert.Equal((await log.ReadLatestAsync(1))[0], log.LastWritten);

        var reopened = Open();
        Assert.Equal(
            [("put key ü\"\n", "done"), ("node-2 leaves", "begun")],
            (await reopened.ReadLatestAsync(10)).Select(entry => (entry.What, entry.Outcome)));
        Assert.Equal("put key ü\"\n", Assert.Single(await reopened.ReadLatestAsync(1)).What);
    }

    [Fact]
    public async Task Outcome_recorded_after_a_restart_is_added_to_the_earlier_audit_entry()
    {
        var log = Open();
        var user = new ClaimsPrincipal(new ClaimsIdentity([new(ClaimTypes.Name, "operator"), new("client-address", "10.0.0.9")], "test"));
        var started = await log.BeginAsync(user, "let node-2 leave", "change=leave&node=node-2");
        await log.WriteAsync("operator", "put key", "done", from: null);
        Assert.True((await log.ReadLatestAsync(10))[1].IsPending);

        var reopened = Open();
        await reopened.EndAsync(started, "done");
        var entries = await reopened.ReadLatestAsync(10);
        Assert.Equal(
            [("put key", "done", null), ("let node-2 leave", "done", "10.0.0.9")],
            entries.Select(entry => (entry.What, entry.Outcome, entry.From)));
        Assert.False(entries[1].IsPending);
        Assert.Equal(started.At, entries[1].At);
    }

    [Fact]
    public async Task Audit_entry_written_by_an_earlier_release_is_readable()
    {
        await File.WriteAllTextAsync(
            Path.Combine(_folder.Path, "audit.jsonl"),
            """{"at":"2026-01-01T00:00:00+00:00","who":"operator","what":"node-2 leaves","outcome":"begun"}""" + "\n");
        var log = Open();
        var entry = Assert.Single(await log.ReadLatestAsync(10));
        Assert.Equal(("node-2 leaves", "begun", null, false), (entry.What, entry.Outcome, entry.From, entry.IsPending));
    }

    [Fact]
    public async Task Truncated_entry_is_skipped()
    {
        var log = Open();
        await log.WriteAsync("operator", "whole", "done", from: null);
        await File.AppendAllTextAsync(Path.Combine(_folder.Path, "audit.jsonl"), """{"at":"2026-01-01T00:00:00+00:00","who":"oper""");
        Assert.Equal("whole", Assert.Single(await log.ReadLatestAsync(10)).What);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Full_audit_file_is_rotated_and_its_entries_stay_readable()
    {
        var log = Open();
        await log.WriteAsync("operator", "first", new string('x', 6 * 1024 * 1024), from: null);
        await log.WriteAsync("operator", "second", "done", from: null);
        Assert.True(File.Exists(Path.Combine(_folder.Path, "audit.1.jsonl")));
        Assert.Equal(["second", "first"], (await log.ReadLatestAsync(10)).Select(entry => entry.What));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Flood_of_unauthenticated_entries_does_not_evict_user_actions()
    {
        var log = Open();
        await log.WriteAsync("operator", "delete key cart", "done", "10.0.0.9");
        var actions = new AuditSummarizer(log, TimeProvider.System);
        for (var guess = 1; guess <= 1000; guess++)
        {
            await actions.WriteAsync(
                AuditLog.UnauthenticatedUser,
                $"10.1.{guess / 250}.{guess % 250}",
                "use wrong tokens",
                "use a token",
                new string('x', 12 * 1024));
        }

        Assert.Contains(await log.ReadLatestAsync(200), entry => entry.What == "delete key cart");
    }

    [Fact]
    public async Task Repeated_actions_are_summarized_in_one_entry_with_a_count()
    {
        var log = Open();
        var actions = new AuditSummarizer(log, TimeProvider.System);
        for (var number = 1; number <= AuditSummarizer.MaxEntriesBeforeSummarizing + 1234; number++)
        {
            await actions.WriteAsync("operator", "10.0.0.9", "put keys", $"put key {number}", "done");
        }

        var entries = await log.ReadLatestAsync(100);
        Assert.Equal(AuditSummarizer.MaxEntriesBeforeSummarizing + 1, entries.Count);
        Assert.Equal("at least 1,000 more", Assert.Single(entries, entry => entry.What == "put keys").Outcome);
    }

    [Fact]
    public async Task Write_to_an_unwritable_audit_folder_does_not_throw()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "file"), "");
        var log = new AuditLog(
            new PortalOptions { DataDirectory = Path.Combine(_folder.Path, "file", "below") },
            new LiveCluster(),
            TimeProvider.System,
            NullLogger<AuditLog>.Instance);
        await log.WriteAsync("operator", "anything", "done", from: null);
        Assert.Empty(await log.ReadLatestAsync(10));
    }

    [Fact]
    public async Task Writes_do_not_wait_for_a_hanging_disk_and_resume_when_it_responds()
    {
        using var disk = new HangingLogger<AuditLog>();
        var time = new FakeTimeProvider();
        var folder = Path.Combine(_folder.Path, "data");
        await File.WriteAllTextAsync(folder, "This file keeps the directory from being created, so the first write logs and hangs.");
        var log = new AuditLog(new PortalOptions { DataDirectory = folder }, new LiveCluster(), time, disk);

        var hanging = Task.Run(() => log.WriteAsync("operator", "hanging", "done", from: null));
        await disk.Blocked.WithTimeoutAsync();
        var queued = log.WriteAsync("operator", "queued", "done", from: null);
        time.Advance(DiskGate.StallTimeout);
        await Task.WhenAll(hanging, queued).WithTimeoutAsync();
        await log.WriteAsync("operator", "during the stall", "done", from: null).WithTimeoutAsync();

        File.Delete(folder);
        disk.Release();
        Assert.Empty(await log.ReadLatestAsync(10));
        await log.WriteAsync("operator", "afterwards", "done", from: null);
        Assert.Equal("afterwards", Assert.Single(await log.ReadLatestAsync(10)).What);
    }

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Entry_is_shown_only_while_the_portal_may_read_every_key_that_it_may_name()
    {
        var cluster = new LiveCluster();
        var log = Open(cluster);
        var started = await log.BeginAsync(new(), "export billing/", "export");
        cluster.Update(snapshot => snapshot with { Scope = KeyScope.Of(["cart/"]) });
        await log.EndAsync(Assert.Single(await log.ReadPendingAsync()), "done");
        await log.WriteAsync("operator", "put cart/1", "done", from: null);
        await new AuditSummarizer(log, TimeProvider.System).WriteAsync("billing", null, "put", "put billing/1", "done", "billing/1");

        Assert.Equal([KeyHiding.HiddenText, "put cart/1", KeyHiding.HiddenText], (await log.ReadLatestAsync(10)).Select(each => each.What));
        Assert.Equal(["put billing/1", "put cart/1", started.What], (await Open().ReadLatestAsync(10)).Select(each => each.What));
    }

    private AuditLog Open(LiveCluster? cluster = null) =>
        new(new PortalOptions { DataDirectory = _folder.Path }, cluster ?? new(), TimeProvider.System, NullLogger<AuditLog>.Instance);
}
