using System.Net.Sockets;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>The message and exit code with which a startup failure is reported to the operator.</summary>
/// <param name="Message">The one-line error message.</param>
/// <param name="ExitCode">The process's exit code.</param>
public sealed partial record StartupFailure(string Message, int ExitCode)
{
    /// <summary>The exit code of a host that failed to start or crashed.</summary>
    public const int ExitCodeFailed = 1;

    /// <summary>The exit code for invalid options.</summary>
    public const int ExitCodeBadOptions = 2;

    /// <summary>Recognizes startup failures that the operator can fix; returns null for any other exception.</summary>
    /// <param name="exception">The exception thrown during startup.</param>
    /// <param name="addresses">The configured listen addresses, for socket errors that do not name the address.</param>
    public static StartupFailure? From(Exception exception, IEnumerable<string>? addresses = null)
    {
        var where = string.Join(", ", addresses ?? []);
        return exception switch
        {
            StartupFailureException known => new StartupFailure(known.Message, known.ExitCode),
            OptionsValidationException invalid => BadOptions(invalid.Failures),
            AggregateException several
                when several.Flatten().InnerExceptions.All(inner => inner is OptionsValidationException) =>
                BadOptions(several.Flatten().InnerExceptions.Cast<OptionsValidationException>().SelectMany(inner => inner.Failures)),
            IOException { InnerException: AddressInUseException } inUse => AddressInUse(ParseAddressFromBindError(inUse.Message) ?? where),
            AddressInUseException => AddressInUse(where),
            SocketException { SocketErrorCode: SocketError.AddressAlreadyInUse } => AddressInUse(where),
            SocketException { SocketErrorCode: SocketError.AccessDenied } => CannotListen(where, "permission denied"),
            SocketException { SocketErrorCode: SocketError.AddressNotAvailable } => CannotListen(where, "this machine has no such address"),
            FormatException format when format.Message.StartsWith("Invalid url:", StringComparison.Ordinal) =>
                new StartupFailure($"Invalid listen address: {ToSingleLine(format.Message["Invalid url:".Length..])}.", ExitCodeBadOptions),
            InvalidDataException { InnerException: { } cause } unreadable
                when unreadable.Message.StartsWith("Failed to load configuration", StringComparison.Ordinal) =>
                new StartupFailure($"{ToSingleLine(unreadable.Message)} {ToSingleLine(cause.Message)}", ExitCodeBadOptions),
            _ => null,
        };
    }

    private static StartupFailure BadOptions(IEnumerable<string> failures) =>
        new($"Invalid configuration: {ToSingleLine(string.Join("; ", failures)).TrimEnd('.')}.", ExitCodeBadOptions);

    private static StartupFailure AddressInUse(string address) =>
        CannotListen(address, "the address is already in use");

    private static StartupFailure CannotListen(string address, string reason) =>
        new($"Cannot listen on {(address.Length > 0 ? address : "the configured address")}: {reason}.", ExitCodeFailed);

    /// <summary>
    /// Extracts the address from Kestrel's "address already in use" message, the only place where Kestrel names it; null if the message has
    /// another form.
    /// </summary>
    private static string? ParseAddressFromBindError(string message) =>
        BindErrorPattern().Match(message) is { Success: true } match ? match.Groups["address"].Value : null;

    private static string ToSingleLine(string text) => text.ReplaceLineEndings(" ").Trim();

    [GeneratedRegex(@"address (?<address>\S+?):? address already in use", RegexOptions.CultureInvariant)]
    private static partial Regex BindErrorPattern();
}
