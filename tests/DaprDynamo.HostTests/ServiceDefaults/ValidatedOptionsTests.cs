using System.ComponentModel.DataAnnotations;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class ValidatedOptionsTests
{
    public sealed record NodeOptions : IValidatableObject
    {
        [Required]
        public string Id { get; init; } = "";

        [Range(1, 16)]
        public int Replicas { get; init; } = 3;

        [Range(1, 16)]
        public int WriteQuorum { get; init; } = 2;

        public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(1);

        public Uri? Listen { get; init; }

        public IReadOnlyList<string> Seeds { get; init; } = [];

        public int Majority => (Replicas / 2) + 1;

        public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
        {
            if (WriteQuorum > Replicas)
            {
                yield return new ValidationResult("more writes than replicas are asked for", [nameof(WriteQuorum)]);
            }
        }
    }

    public sealed class SeedOptions
    {
        [Range(1, 65_535)]
        public int Port { get; set; } = 3500;
    }

    private static NodeOptions Bind(params (string Key, string Value)[] settings)
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(new ConfigurationBuilder()
            .AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create(setting.Key, (string?)setting.Value)))
            .Build());
        services.AddValidatedOptions<NodeOptions>("Node");
        using var provider = services.BuildServiceProvider();
        provider.GetRequiredService<IAsyncStartupValidator>().ValidateAsync().GetAwaiter().GetResult();
        return provider.GetRequiredService<IOptions<NodeOptions>>().Value;
    }

    private static string Failure(params (string Key, string Value)[] settings) =>
        Assert.Single(Assert.Throws<OptionsValidationException>(() => Bind([("Node:Id", "node-1"), .. settings])).Failures);

    [Fact]
    public void Valid_settings_and_lists_are_bound()
    {
        var options = Bind(
            ("Node:id", "node-1"), ("Node:Replicas", "5"), ("Node:Deadline", "00:00:02"), ("Node:Listen", "http://h:1"),
            ("Node:Seeds:0", "node-2"));
        Assert.Equal(("node-1", 5, TimeSpan.FromSeconds(2)), (options.Id, options.Replicas, options.Deadline));
        Assert.Equal(["node-2"], options.Seeds);
    }

    [Fact]
    public void Misspelt_setting_suggests_the_nearest_known_one() =>
        Assert.Equal("unknown setting 'Node:WirteQuorm' (did you mean 'WriteQuorum'?)", Failure(("Node:WirteQuorm", "2")));

    [Fact]
    public void Setting_that_resembles_no_known_one_gets_no_suggestion() =>
        Assert.Equal("unknown setting 'Node:RenewGeneration'", Failure(("Node:RenewGeneration", "true")));

    [Theory]
    [InlineData("Node:Seeds", "'Node:Seeds' is a list: set 'Node:Seeds:0' for its first value")]
    [InlineData("Node:Replicas:0", "'Node:Replicas' is a single value, not a section")]
    public void Single_value_for_a_list_setting_or_a_list_for_a_single_value_is_rejected(string key, string failure) =>
        Assert.Equal(failure, Failure((key, "2")));

    [Fact]
    public void Empty_string_binds_to_an_empty_list() => Assert.Empty(Bind(("Node:Id", "node-1"), ("Node:Seeds", "")).Seeds);

    [Fact]
    public void Computed_property_is_rejected_as_an_unknown_setting() =>
        Assert.Contains("unknown setting 'Node:Majority'", Failure(("Node:Majority", "2")), StringComparison.Ordinal);

    [Fact]
    public void Value_of_the_wrong_type_is_reported_by_name() =>
        Assert.Contains("'Node:Replicas'", Failure(("Node:Replicas", "many")), StringComparison.Ordinal);

    [Theory]
    [InlineData("Node:Replicas", "0", "'Node:Replicas': The field Replicas must be between 1 and 16")]
    [InlineData("Node:WriteQuorum", "9", "'Node:WriteQuorum': more writes than replicas are asked for")]
    public void Value_out_of_range_is_reported_by_name(string key, string value, string failure) =>
        Assert.Equal(failure, Failure((key, value)));
}
