using System.ComponentModel.DataAnnotations;
using DaprDynamo.ServiceDefaults.Options;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>The settings of one token: its value, and the further values that are accepted while it is rotated.</summary>
/// <param name="Name">The setting within its section, such as <c>ApiToken</c>.</param>
/// <param name="Value">Its value; empty if it is not set.</param>
/// <param name="ListName">The setting that lists the further values, such as <c>AcceptedApiTokens</c>.</param>
/// <param name="List">Those values. An empty one counts as not set, so that a template can always define the entry.</param>
public sealed record TokenSetting(string Name, string Value, string ListName, IReadOnlyList<string> List)
{
    /// <summary>Creates the settings of a token that has no further values.</summary>
    public TokenSetting(string name, string value)
        : this(name, value, ListName: "", List: [])
    {
    }

    /// <summary>The values that are set, with their settings. The token's own value is first.</summary>
    public IEnumerable<(string Name, string Secret)> Values => List
        .Select((secret, index) => (Name: $"{ListName}:{index}", Secret: Secrets.Trim(secret)))
        .Prepend((Name, Secret: Value))
        .Where(static each => each.Secret.Length > 0);

    /// <summary>Returns the definitions for a <see cref="TokenSet{TGrant}"/>.</summary>
    public IEnumerable<TokenDefinition<TGrant>> Define<TGrant>(string section, TGrant grant) =>
        Values.Select(each => new TokenDefinition<TGrant>($"{section}:{each.Name}", each.Secret, grant));

    /// <summary>Finds blank values, and further values of a token that is not set.</summary>
    public IEnumerable<ValidationResult> Validate()
    {
        foreach (var (name, _) in Values.Where(static each => string.IsNullOrWhiteSpace(each.Secret)))
        {
            yield return new("the value is blank", [name]);
        }

        if (Name.Length > 0 && Value.Length == 0 && Values.Any())
        {
            yield return new($"this setting has no effect without {Name}", [ListName]);
        }
    }

    /// <summary>Finds values that would grant more than their setting says, because another token has the same value.</summary>
    /// <param name="unrestricted">Tokens that may equal each other.</param>
    /// <param name="restricted">Tokens that must differ from each other, and from the unrestricted ones.</param>
    public static IEnumerable<ValidationResult> ValidateDistinct(
        IEnumerable<TokenSetting> unrestricted, IEnumerable<TokenSetting> restricted)
    {
        var settingBySecret = unrestricted.SelectMany(static token => token.Values).DistinctBy(static each => each.Secret)
            .ToDictionary(static each => each.Secret, static each => each.Name);
        foreach (var (name, secret) in restricted.SelectMany(static token => token.Values.DistinctBy(static each => each.Secret)))
        {
            var isUnique = settingBySecret.TryAdd(secret, name);
            if (!isUnique)
            {
                yield return new($"this token must differ from {settingBySecret[secret]}", [name]);
            }
        }
    }

    /// <summary>Reports a token that is set although the routes that it grants are open to anyone.</summary>
    /// <param name="isGuarded">Whether those routes require a token.</param>
    /// <param name="guardName">The setting that would make them do so.</param>
    public IEnumerable<ValidationResult> ValidateGuarded(bool isGuarded, string guardName) =>
        Value.Length > 0 && !isGuarded ? [new($"this setting has no effect without {guardName}", [Name])] : [];

    /// <summary>Returns the name only, so that the secrets cannot end up in a log.</summary>
    public override string ToString() => Name;
}
