using System.Collections.Concurrent;
using System.Xml.Linq;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Runs verbatim copies of the examples in the client's XML documentation, and checks what they print.</summary>
public sealed class ExampleTests(RunningStore store) : IClassFixture<RunningStore>, IAsyncLifetime
{
    /// <summary>Hides <see cref="System.Console"/>, so that the unchanged examples print to the test.</summary>
    private RecordingConsole Console { get; } = new();

    public async ValueTask InitializeAsync() => await store.Client().DeleteAllAsync("orders/");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public void Every_XML_documentation_example_also_appears_in_a_test()
    {
        var files = Directory.GetFiles(Path.Combine(Programs.RepositoryRoot, "tests/DaprDynamo.HostTests/Client"), "*.cs");
        var tests = string.Concat(files.Select(File.ReadAllText).Select(WithoutSpace));
        var documentation = XDocument.Load(Path.ChangeExtension(typeof(DaprDynamoClient).Assembly.Location, "xml"));
        var examples = documentation.Descendants("example").Descendants("code").Select(code => code.Value).ToList();

        Assert.NotEmpty(examples);
        Assert.All(examples, code => Assert.True(tests.Contains(WithoutSpace(code), StringComparison.Ordinal), $"No test has:\n{code}"));
    }

    [Fact]
    public async Task List_examples_print_the_keys_their_values_and_the_deleted_count()
    {
        var client = store.Client();
        await client.CreateAsync("orders/1", new Cart(1));
        await client.CreateAsync("carts/1", new Cart(3));
        await client.CreateAsync("sessions/2024/1", 1);

        await foreach (var key in client.ListAsync("orders/"))
        {
            Console.WriteLine(key);
        }

        await foreach (var (key, cart) in client.ListAsync<Cart>("carts/"))
        {
            Console.WriteLine($"{key} has {cart.Value.Items} items");
        }

        await foreach (var (key, cart) in client.FindAsync<Cart>(new KeyRange("carts/"), c => c.Items > 10))
        {
            Console.WriteLine($"{key} has {cart.Value.Items} items");
        }

        var old = await client.DeleteAllAsync("sessions/2024/");
        Console.WriteLine($"Deleted {old} sessions.");

        Assert.Equal(["orders/1", "carts/1 has 3 items", "Deleted 1 sessions."], Console.Lines);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Range_examples_print_the_newest_order_first_and_delete_the_old_reading()
    {
        var client = store.Client();
        await client.CreateAsync("orders/ann/1", new Order(5));
        await client.CreateAsync("orders/ann/2", new Order(7));
        await client.CreateAsync("readings/2029", 1);
        await client.CreateAsync("readings/2030", 1);

        var newest = new ListOptions { IsReversed = true, Limit = 20 };
        await foreach (var (key, order) in client.ListRangeAsync<Order>(new KeyRange("orders/ann/"), newest))
        {
            Console.WriteLine($"{key}: {order.Value.Total}");
        }

        await client.DeleteRangeAsync(new KeyRange("readings/") { End = "readings/2030" });

        Assert.Equal(["orders/ann/2: 7", "orders/ann/1: 5"], Console.Lines);
        Assert.Equal(["readings/2030"], await client.ListAsync("readings/").ToListAsync());
    }

    [Fact]
    public async Task Folder_example_prints_keys_and_subfolders()
    {
        var client = store.Client();
        await client.CreateAsync("orders/1", new Cart(1));
        await client.CreateAsync("orders/old/1", new Cart(1));
        await client.CreateAsync("orders/old/2", new Cart(1));

        await foreach (var entry in client.ListFolderAsync("orders/", "/"))
        {
            Console.WriteLine(entry.IsFolder ? $"folder {entry.Name}" : entry.Name);
        }

        Assert.Equal(["orders/1", "folder orders/old/"], Console.Lines);
    }

    [Fact]
    public async Task Watch_example_prints_existing_keys_and_then_changes()
    {
        var client = store.Client();
        await client.CreateAsync("orders/1", new Cart(1));
        using var stop = new CancellationTokenSource();
        var stopping = stop.Token;
        var watching = Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            var position = await client.GetWatchPositionAsync();
            await foreach (var key in client.ListAsync("orders/"))
            {
                Console.WriteLine(key);
            }

            await foreach (var change in client.WatchAsync("orders/", position, stopping))
            {
                Console.WriteLine($"{change.Key} was {change.Kind}");
            }
        });

        await Console.WaitForAsync("orders/1");
        await client.CreateAsync("other/1", new Cart(1));
        await client.CreateAsync("orders/2", new Cart(1));
        await Console.WaitForAsync("orders/2 was Created");
        await client.DeleteAsync("orders/2");
        await Console.WaitForAsync("orders/2 was Deleted");
        await stop.CancelAsync();
        await watching;

        // Ignore duplicates and events for orders/1: a watch may repeat events, including recent ones from before its start position.
        var lines = Console.Lines.Where(line => !line.StartsWith("orders/1 was", StringComparison.Ordinal)).Distinct();
        Assert.Equal(["orders/1", "orders/2 was Created", "orders/2 was Deleted"], lines);
    }

    [Fact]
    public async Task Long_poll_example_prints_each_new_value()
    {
        var writer = store.Client();
        var polling = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var client = store.Client(new InterceptingHandler((request, forward) =>
        {
            if (request.RequestUri!.Query.Contains("wait=", StringComparison.Ordinal))
            {
                polling.TrySetResult();
            }

            return forward();
        }));
        using var stop = new CancellationTokenSource();
        var stopping = stop.Token;
        var waiting = Task.Run(async () =>
        {
            var settings = await client.GetAsync<string>("settings");
            while (!stopping.IsCancellationRequested)
            {
                settings = await client.WaitForChangeAsync<string>("settings", settings.ETag, cancellationToken: stopping);
                Console.WriteLine(settings.Exists ? settings.Value : "deleted");
            }
        });

        await polling.Task.WithTimeoutAsync(() => "The example sent no long poll.");
        await writer.CreateAsync("settings", "dark");
        await Console.WaitForAsync("dark");
        await writer.DeleteAsync("settings");
        await Console.WaitForAsync("deleted");
        await stop.CancelAsync();

        // Wait for the example's loop to end without throwing. It either notices the cancellation itself or gets it as an exception.
        await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.Null(waiting.Exception);
        Assert.Equal(["dark", "deleted"], Console.Lines);
    }

    private static string WithoutSpace(string text) => string.Concat(text.Where(letter => !char.IsWhiteSpace(letter)));

    private sealed record Cart(int Items);

    private sealed record Order(int Total);

    private sealed class RecordingConsole
    {
        internal ConcurrentQueue<string> Lines { get; } = new();

        internal void WriteLine(string line) => Lines.Enqueue(line);

        internal Task WaitForAsync(string line) =>
            Poll.UntilAsync(() => Lines.Contains(line), () => $"'{line}' was not printed: {string.Join(" | ", Lines)}");
    }
}
