namespace DaprDynamo.HostTests.Tool.Options;

/// <summary>A valid value for a command-line option, and a check that the option took effect.</summary>
/// <param name="Value">Returns the value; null for a flag.</param>
/// <param name="IsObeyed">Returns whether the option took effect in a finished run of the command.</param>
internal sealed record OptionSpec(Func<Trial, string>? Value, Func<Trial, bool> IsObeyed);

/// <summary>One way to give a command its arguments, such as <c>delete KEY</c> or <c>delete --prefix PREFIX</c>.</summary>
/// <param name="Arguments">Returns the positional arguments.</param>
/// <param name="IsDone">Checks that the command did its job.</param>
internal sealed record CommandForm(Func<Trial, string[]> Arguments, Func<Trial, bool> IsDone)
{
    /// <summary>
    /// The options that are always passed with this form of the command, such as <c>--prefix</c> in <c>delete --prefix PREFIX</c>.
    /// </summary>
    public string[] Always { get; init; } = [];

    /// <summary>The options that the tool must reject with this form of the command.</summary>
    public string[] Rejects { get; init; } = [];

    /// <summary>The options that are not tried with this form of the command, because they select another form.</summary>
    public string[] Omits { get; init; } = [];
}

/// <summary>
/// The expected behavior of a CLI command. For every combination of its options, the command must honor all of them, unless this
/// specification lists the combination as invalid.
/// </summary>
internal sealed record CommandSpec(Dictionary<string, OptionSpec> Options, params CommandForm[] Forms)
{
    /// <summary>Returns the JSON that the test keys hold before the command runs; null for <see cref="Trial.OldValue"/>.</summary>
    public Func<Trial, string>? StoredValue { get; init; }

    /// <summary>Groups of options of which at most one is allowed.</summary>
    public string[][] Exclusive { get; init; } = [];

    /// <summary>The options that need another server, or a chain of backups. Here they must be rejected; other tests cover them.</summary>
    public string[] NeedServer { get; init; } = [];

    /// <summary>
    /// The option combinations to try for a command that is too slow to try them all. If null, the test tries no option, each option and
    /// each pair.
    /// </summary>
    public string[][]? Combinations { get; init; }

    public IEnumerable<string[]> CombinationsOf(CommandForm form)
    {
        var names = Options.Keys.Except([.. form.Always, .. form.Omits], StringComparer.Ordinal).ToList();
        var singlesAndPairs = names.SelectMany((first, index) => names.Skip(index).Select(second => new[] { first, second }));
        return (Combinations ?? [[], .. singlesAndPairs]).Select(options => options.Union(form.Always, StringComparer.Ordinal).ToArray());
    }

    public bool MustReject(CommandForm form, string[] options) =>
        options.Intersect([.. form.Rejects, .. NeedServer], StringComparer.Ordinal).Any()
        || Exclusive.Append(["--address", "--port"]).Any(group => group.Intersect(options, StringComparer.Ordinal).Skip(1).Any());
}
