using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Backups;

/// <summary>A URL of the form <c>s3://bucket/key</c>. As in the AWS CLI, the key is not percent-encoded.</summary>
/// <param name="Bucket">The bucket.</param>
/// <param name="Key">The key of an object, or a prefix; empty for the whole bucket.</param>
internal sealed record S3Url(string Bucket, string Key)
{
    private const string Scheme = "s3://";

    /// <summary>Whether the URL cannot name an object.</summary>
    internal bool IsFolder => Key.Length == 0 || Key.EndsWith('/');

    /// <returns>Null if the text does not start with the scheme.</returns>
    /// <exception cref="ToolException">The bucket's name is missing or invalid.</exception>
    internal static S3Url? Parse(string text)
    {
        if (!text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        var parts = text[Scheme.Length..].Split('/', 2);
        var bucket = parts[0];
        return bucket.Length > 0 && bucket.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '.' or '_')
            ? new(bucket, parts is [_, var key] ? key : "")
            : throw new ToolException($"'{text}' names no valid bucket. Write s3://BUCKET/PREFIX.", ExitCodes.BadArguments);
    }

    /// <summary>Returns the URL of a file in the folder that this URL names.</summary>
    internal S3Url Append(string name) => this with { Key = IsFolder ? Key + name : $"{Key}/{name}" };

    public override string ToString() => $"{Scheme}{Bucket}/{Key}";
}
