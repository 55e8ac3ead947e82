using System.ComponentModel.DataAnnotations;
using System.Text;
using System.Text.RegularExpressions;
using DaprDynamo.Core.Ring;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.Configuration;

/// <summary>The tokens and rights of a named client: a section below <c>Dynamo:Clients</c>.</summary>
public sealed partial class ClientOptions
{
    /// <summary>The entry in <see cref="Read"/> or <see cref="Write"/> that grants all keys.</summary>
    internal const string AllKeys = "*";

    /// <summary>
    /// Secrets with which the client <c>NAME</c> authenticates, as <c>Authorization: Bearer</c>. A name has 1 to 63 letters, digits,
    /// hyphens, dots and underscores. If any client is configured, the key API requires a token.
    /// </summary>
    public IReadOnlyList<string> Tokens { get; init; } = [];

    /// <summary>Prefixes of the keys that the client may read, list and watch. <c>*</c> grants all keys.</summary>
    public IReadOnlyList<string> Read { get; init; } = [];

    /// <summary>Prefixes of the keys that the client may write, renew and delete, and also read. <c>*</c> grants all keys.</summary>
    public IReadOnlyList<string> Write { get; init; } = [];

    internal TokenSetting TokenSettingOf(string name) => new(Name: "", Value: "", $"{PathOf(name)}:{nameof(Tokens)}", Tokens);

    internal IEnumerable<ValidationResult> Validate(string name, IReadOnlySet<string> sharedSecrets)
    {
        var tokens = TokenSettingOf(name);
        foreach (var error in tokens.Validate())
        {
            yield return error;
        }

        foreach (var (setting, _) in tokens.Values.Where(each => sharedSecrets.Contains(each.Secret)))
        {
            yield return new("this token must differ from those of other clients, and from the node's own", [setting]);
        }

        if (!ValidName().IsMatch(name))
        {
            yield return new("a client's name must have 1 to 63 letters, digits, hyphens, dots and underscores", [PathOf(name)]);
        }

        foreach (var (right, prefixes) in new[] { (nameof(Read), Read), (nameof(Write), Write) })
        {
            foreach (var problem in prefixes.Select(FindPrefixProblem).OfType<string>())
            {
                yield return new(problem, [$"{PathOf(name)}:{right}"]);
            }
        }
    }

    private static string PathOf(string name) => $"{nameof(NodeOptions.Clients)}:{name}";

    private static string? FindPrefixProblem(string? prefix) => prefix switch
    {
        _ when string.IsNullOrWhiteSpace(prefix) => $"a prefix is empty; to grant all keys, set it to '{AllKeys}'",
        [_, .., '*'] => "a prefix is not a pattern; remove the '*' at its end",
        _ when Encoding.UTF8.GetByteCount(prefix) > Key.MaxSizeBytes => "a prefix is longer than 1,024 bytes, so no key can have it",
        _ => null,
    };

    [GeneratedRegex(@"^[A-Za-z0-9._-]{1,63}\z")]
    private static partial Regex ValidName();
}
