using System.Reflection;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Documentation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary><see cref="IDaprDynamoClient"/> covers the client, is registered with it, and can be faked by an application.</summary>
public sealed class InterfaceTests
{
    private const BindingFlags OwnPublic = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly;

    /// <summary>The public members of the class that the interface omits, each with the reason.</summary>
    private static readonly Dictionary<string, string> Omitted = new()
    {
        [nameof(DaprDynamoClient.Json)] = "It configures serialization, which a fake does not need.",
    };

    [Fact]
    public void Every_public_client_member_is_in_the_interface_unless_explicitly_exempted()
    {
        var implementations = typeof(DaprDynamoClient).GetInterfaceMap(typeof(IDaprDynamoClient)).TargetMethods;

        var missing = typeof(DaprDynamoClient).GetMembers(OwnPublic)
            .Where(member => member is not (ConstructorInfo or MethodInfo { IsSpecialName: true }) && !implementations.Contains(member));

        Assert.Equal(Omitted.Keys, missing.Select(member => member.Name));
    }

    [Fact]
    public void Client_implements_every_method_with_the_same_parameter_names_and_defaults() =>
        Assert.Equal(SignaturesOf(typeof(DaprDynamoClient)), SignaturesOf(typeof(IDaprDynamoClient)));

    [Fact]
    public void Every_interface_method_has_a_default_body_so_that_new_ones_break_no_fake() =>
        Assert.DoesNotContain(typeof(IDaprDynamoClient).GetMethods(), method => method.IsAbstract);

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("store", false)]
    [InlineData("store", true)]
    public void Every_DI_registration_method_makes_IDaprDynamoClient_resolve_to_the_client(string? key, bool usesConnectionString)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        static void Configure(DaprDynamoClientOptions options) => options.BaseAddress = new Uri("http://store");
        _ = (key, usesConnectionString) switch
        {
            (null, false) => builder.Services.AddDaprDynamoClient(Configure),
            (null, true) => builder.AddDaprDynamoClient("store", Configure),
            (_, false) => builder.Services.AddKeyedDaprDynamoClient(key, Configure),
            (_, true) => builder.AddKeyedDaprDynamoClient(key, Configure),
        };
        using var registered = builder.Services.BuildServiceProvider();
        var client = Assert.IsType<DaprDynamoClient>(registered.GetRequiredKeyedService<IDaprDynamoClient>(key));

        // Check that resolving the interface returns the registered client. The client is normally transient, so register this instance as
        // a singleton to be able to compare references.
        using var pinned = builder.Services.AddKeyedSingleton(key, client).BuildServiceProvider();

        Assert.Same(client, pinned.GetRequiredKeyedService<IDaprDynamoClient>(key));
    }

    [Fact]
    [Trait("Tier", "Second")]
    public async Task Fake_with_few_methods_serves_reads_writes_batches_and_locks()
    {
        const string program = """
            IDaprDynamoClient store = new FakeStore();
            await using var lease = await store.AcquireLockAsync("lock", TimeSpan.FromSeconds(30));
            await store.OverwriteAsync("a", 1);
            var batch = new KeyBatch();
            var read = batch.Get<int>("a");
            await store.BatchAsync(batch);
            testResult = (read.Result.Value, (await store.GetAsync<int>("b")).Exists, lease.IsHeld);

            public sealed class FakeStore : IDaprDynamoClient
            {
                private readonly Dictionary<string, object?> _values = [];

                public Task<Versioned<T>> GetAsync<T>(string key, ReadConsistency consistency, int? quorum, CancellationToken token) =>
                    Task.FromResult(new Versioned<T>(_values.TryGetValue(key, out var value) ? [(T)value!] : [], "clock", null));

                public Task<Versioned<T>> OverwriteAsync<T>(string key, T value, int? quorum, TimeSpan? ttl, CancellationToken token)
                {
                    _values[key] = value;
                    return GetAsync<T>(key, ReadConsistency.Strong, quorum, token);
                }

                public Task<LockLease> AcquireLockAsync(string name, TimeSpan ttl, CancellationToken token) =>
                    Task.FromResult(new LockLease(name));
            }
            """;

        Assert.Equal((1, false, true), await new CSharpExample(program).RunAsync());
    }

    [Fact]
    [Trait("Tier", "Second")]
    public void Result_and_exception_types_have_public_constructors()
    {
        var example = new CSharpExample("""
            using System.Net;

            var value = new Versioned<int>([1], "clock", "node-1") { ETag = "\"1\"", ExpiresAt = DateTimeOffset.MaxValue };
            testResult = new object[]
            {
                new CreateResult<int>(true, value),
                new ReplaceResult<int>(false, value),
                new ChangedKey("a", KeyChangeKind.Created, null) { Position = "p" },
                new LockLease("lock"),
                new KeySnapshot().With("a", 1),
                new KeyTransaction().Operations,
                new DaprDynamoException("m") { Outcome = OperationOutcome.Applied, ProblemType = "t", TraceId = "id" },
                new DaprDynamoRequestException("m", HttpStatusCode.BadRequest),
                new DaprDynamoUnauthorizedException("m"),
                new DaprDynamoOverloadedException("m", HttpStatusCode.ServiceUnavailable, TimeSpan.Zero),
                new DaprDynamoUnavailableException("m") { WasNeverSent = true },
                new QuorumNotReachedException("m", 2, 1, 3),
                new ChangesForgottenException("m"),
            };
            """);

        Assert.Empty(example.GetProblems());
    }

    [Fact]
    public async Task Exception_from_a_fake_client_fails_only_one_operation_of_a_batch()
    {
        IDaprDynamoClient fake = new DeletingFake();
        var batch = new KeyBatch();
        var failed = batch.Delete("overloaded");
        var deleted = batch.Delete("a");

        await fake.BatchAsync(batch);

        Assert.IsType<QuorumNotReachedException>(failed.Failure);
        Assert.True(deleted.Result);
    }

    [Fact]
    public async Task Calling_an_unimplemented_method_of_a_fake_client_throws_with_the_method_name()
    {
        IDaprDynamoClient fake = new DeletingFake();

        var failure = await Assert.ThrowsAsync<NotSupportedException>(() => fake.OverwriteAsync("a", 1));

        Assert.StartsWith("DeletingFake does not implement IDaprDynamoClient.OverwriteAsync", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Test_double_lease_is_no_longer_held_after_it_is_lost_or_disposed(bool isLost)
    {
        using var lost = new CancellationTokenSource();
        var releases = 0;
        var lease = new LockLease("lock", () => releases++, lost.Token);
        Assert.True(lease.IsHeld);

        await (isLost ? lost.CancelAsync() : lease.DisposeAsync().AsTask());
        Assert.Equal((false, true), (lease.IsHeld, lease.CancellationToken.IsCancellationRequested));

        await lease.DisposeAsync();
        Assert.Equal(1, releases);
    }

    private static IEnumerable<string> SignaturesOf(Type type) => type.GetMethods(OwnPublic)
        .Where(method => !method.IsSpecialName)
        .Select(method => $"{method} {string.Join(' ', method.GetParameters().Select(one => $"{one.Name}={one.RawDefaultValue}"))}")
        .Order(StringComparer.Ordinal);

    private sealed class DeletingFake : IDaprDynamoClient
    {
        public Task<bool> DeleteAsync(string key, string? clock, int? quorum, CancellationToken cancellationToken) =>
            key == "overloaded" ? throw new QuorumNotReachedException("Too few replicas responded.", 2, 1, 3) : Task.FromResult(true);
    }
}
