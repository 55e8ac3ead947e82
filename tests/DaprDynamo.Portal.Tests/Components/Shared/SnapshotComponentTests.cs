using Bunit;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Rendering;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Shared;

public sealed class SnapshotComponentTests : PortalTestContext
{
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(250);

    public SnapshotComponentTests()
        : base(services => services.AddSingleton<TimeProvider>(new FakeTimeProvider()))
    {
    }

    private FakeTimeProvider Time => (FakeTimeProvider)Services.GetRequiredService<TimeProvider>();

    [Fact]
    public void Changes_within_one_refresh_interval_are_shown_after_it()
    {
        var page = Render<ErrorText>();
        SetError("first");
        page.WaitForState(() => page.Markup == "first");
        for (var change = 1; change <= 100; change++)
        {
            SetError($"change {change}");
        }

        Assert.Equal("first", page.Markup);
        Time.Advance(RefreshInterval);
        page.WaitForState(() => page.Markup == "change 100");
    }

    [Fact]
    public async Task Hidden_tab_renders_the_latest_snapshot_when_it_becomes_visible()
    {
        var page = Render<ErrorText>();
        var visibility = Services.GetRequiredService<PageVisibility>();
        await visibility.ChangeAsync(isVisible: false);
        SetError("first");
        SetError("second");
        Assert.Equal("", page.Markup);

        await visibility.ChangeAsync(isVisible: true);
        page.WaitForState(() => page.Markup == "second");
    }

    [Fact]
    public void Change_is_rendered_even_if_earlier_parameters_selected_the_same_state()
    {
        SetError("first");
        var page = Render<ErrorComparison>(parameters => parameters.Add(comparison => comparison.Error, "first"));
        page.Render(parameters => parameters.Add(comparison => comparison.Error, "second"));
        Assert.Equal("differs", page.Markup);

        SetError("second");

        page.WaitForState(() => page.Markup == "matches");
    }

    [Fact]
    public void Change_of_another_source_during_initialization_is_rendered()
    {
        var page = Render<TextThatChangesAfterTheFirstRead>();

        page.WaitForState(() => page.Markup == "second");
    }

    private void SetError(string error) => Cluster.Update(cluster => cluster with { Error = error });

    private sealed class ErrorComparison : SnapshotComponent
    {
        [Parameter]
        public string? Error { get; set; }

        protected override object SelectState(PortalSnapshot snapshot) => snapshot.Cluster.Error == Error ? "matches" : "differs";

        protected override void BuildRenderTree(RenderTreeBuilder builder) => builder.AddContent(0, SelectState(Snapshot));
    }

    private sealed class TextThatChangesAfterTheFirstRead : SnapshotComponent
    {
        private readonly ChangeNotifier _source = new();
        private string _current = "first";
        private string? _displayed;

        protected override object SelectState(PortalSnapshot snapshot) => _current;

        protected override void OnInitialized()
        {
            SubscribeTo(_source);
            OnChanged();
            _current = "second";
            _source.Notify();
        }

        protected override void OnChanged() => _displayed = _current;

        protected override void BuildRenderTree(RenderTreeBuilder builder) => builder.AddContent(0, _displayed);
    }

    private sealed class ErrorText : SnapshotComponent
    {
        protected override object? SelectState(PortalSnapshot snapshot) => snapshot.Cluster.Error;

        protected override void BuildRenderTree(RenderTreeBuilder builder) => builder.AddContent(0, Snapshot.Cluster.Error);
    }
}
