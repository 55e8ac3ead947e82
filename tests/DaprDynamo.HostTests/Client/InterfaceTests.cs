using System.Reflection;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Documentation;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary><see cref="IDaprDynamoClient"/> covers the client, is registered with it, and can be faked by an application.</summary>
public sealed class InterfaceTests
{
    private const BindingFlags OwnPublic = BindingFlags.Public | BindingFlags.Instance | BindingFlags.DeclaredOnly;

    [Fact]
    public void Every_public_client_member_is_in_the_interface()
    {
        var implementations = typeof(DaprDynamoClient).GetInterfaceMap(typeof(IDaprDynamoClient)).TargetMethods;

        var missing = typeof(DaprDynamoClient).GetMembers(OwnPublic)
            .Where(member => member is not (ConstructorInfo or MethodInfo { IsSpecialName: true }) && !implementations.Contains(member));

        Assert.Empty(missing);
    }

    [Fact]
    public void Client_implements_every_method_with_the_same_parameter_names_and_defaults() =>
        Assert.Equal(SignaturesOf(typeof(DaprDynamoClient)), SignaturesOf(typeof(IDaprDynamoClient)));

    [Fact]
    public void Interface_has_no_default_bodies() =>
        Assert.All(typeof(IDaprDynamoClient).GetMethods(), method => Assert.True(method.IsAbstract, method.Name));

    [Fact]
    public void Operation_has_the_same_parameters_on_the_client_in_a_batch_and_in_a_transaction()
    {
        foreach (var name in new[] { "Create", "TryCreate", "TryReplace", "TryDelete", "Overwrite", "Increment", "Patch", "Put", "Get" })
        {
            var ofClient = ParametersOf(typeof(DaprDynamoClient), name + "Async")[..^1];
            Assert.Equal(ofClient, ParametersOf(typeof(KeyBatch), name));

            // A transaction is linearizable, and has one quorum.
            if (name is not ("Put" or "Get"))
            {
                Assert.Equal(ofClient.Where(one => one.Name != "quorum"), ParametersOf(typeof(KeyTransaction), name));
            }
        }

        static (string? Name, string Type)[] ParametersOf(Type type, string method) =>
            [.. type.GetMethod(method, OwnPublic)!.GetParameters().Select(one => (one.Name, one.ParameterType.ToString()))];
    }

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
    [Trait("Tier", "CI")]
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
        var fake = PartialMock.Of<IDaprDynamoClient>(new DeletingFake("overloaded"));
        var batch = new KeyBatch();
        var failed = batch.Delete("overloaded");
        var deleted = batch.Delete("a");

        await Assert.ThrowsAsync<DaprDynamoException>(() => batch.ExecuteIndividuallyAsync(fake));

        Assert.IsType<QuorumNotReachedException>(failed.Failure);
        Assert.True(deleted.Result);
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

    private sealed class DeletingFake(string failingKey)
    {
        public Task<bool> DeleteAsync(string key, string? clock, int? quorum, CancellationToken cancellationToken) =>
            key == failingKey ? throw new QuorumNotReachedException("Too few replicas responded.", 2, 1, 3) : Task.FromResult(true);
    }
}
