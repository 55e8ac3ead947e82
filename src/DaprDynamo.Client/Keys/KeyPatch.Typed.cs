using System.Linq.Expressions;
using System.Text.Json;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <summary>
/// A <see cref="KeyPatch"/> whose paths are expressions, such as <c>x => x.Items[0].Price</c>. The client that sends it derives the stored
/// names, and the format of each value, from its serializer options. This also works with native AOT.
/// </summary>
/// <remarks>
/// A path consists of properties, fields, casts, and the indexers of lists and dictionaries. The methods throw
/// <see cref="ArgumentException"/> for any other expression. Sending the patch throws <see cref="NotSupportedException"/> if a path leads
/// to an ignored member or into a value that has a converter, or if an operation sets a member that is not read back. It throws
/// <see cref="ArgumentException"/> if a value or a source does not have its target's type, or if an integer is incremented by a fraction.
/// An increment beyond an integer's range is rejected like one beyond a bound. A patch that may create its key throws
/// <see cref="NotSupportedException"/> if <typeparamref name="T"/> is stored with a type discriminator, or has a required member that the
/// patch does not set.
/// </remarks>
/// <example>
/// <code>
/// await client.PatchAsync("inbox/ann", new KeyPatch&lt;Inbox&gt;().Increment(x => x.Unread).Append(x => x.Notes, note));
/// </code>
/// </example>
/// <typeparam name="T">The type of the key's value.</typeparam>
public sealed class KeyPatch<T> : KeyPatch
{
    private readonly List<Func<JsonSerializerOptions, PatchTarget>> _targets = [];

    /// <inheritdoc cref="KeyPatch.Increment"/>
    public KeyPatch<T> Increment(Expression<Func<T, object?>> path, decimal amount = 1, decimal? min = null, decimal? max = null) =>
        AddAt("increment", new MemberPath(path).Resolve, (writer, target, _) =>
        {
            var bounds = target.Limit(amount, min, max);
            WriteIncrement(writer, target.Fit(amount), bounds.Min, bounds.Max);
        });

    /// <summary>Sets a member or a dictionary's entry, or inserts into a list.</summary>
    public KeyPatch<T> Add<TValue>(Expression<Func<T, TValue>> path, TValue value) =>
        AddWithValue("add", new MemberPath(path).Resolve, value);

    /// <summary>Adds an element at the end of a list, which must exist.</summary>
    public KeyPatch<T> Append<TItem>(Expression<Func<T, IEnumerable<TItem>?>> path, TItem value) =>
        AddWithValue("add", new MemberPath(path).ResolveEnd, value);

    /// <inheritdoc cref="KeyPatch.Replace"/>
    public KeyPatch<T> Replace<TValue>(Expression<Func<T, TValue>> path, TValue value) =>
        AddWithValue("replace", new MemberPath(path).Resolve, value);

    /// <inheritdoc cref="KeyPatch.Test"/>
    public KeyPatch<T> Test<TValue>(Expression<Func<T, TValue>> path, TValue value) =>
        AddWithValue("test", new MemberPath(path).Resolve, value);

    /// <inheritdoc cref="KeyPatch.Remove"/>
    public KeyPatch<T> Remove(Expression<Func<T, object?>> path) => AddAt("remove", new MemberPath(path).Resolve, writeArguments: null);

    /// <inheritdoc cref="KeyPatch.Move"/>
    public KeyPatch<T> Move<TValue>(Expression<Func<T, TValue>> from, Expression<Func<T, TValue>> path) =>
        AddWithSource("move", new(from), new(path));

    /// <inheritdoc cref="KeyPatch.Copy"/>
    public KeyPatch<T> Copy<TValue>(Expression<Func<T, TValue>> from, Expression<Func<T, TValue>> path) =>
        AddWithSource("copy", new(from), new(path));

    internal override void ThrowIfCannotCreate(ValueWriter values)
    {
        // A patch cannot add the discriminator only to a new value, and would overwrite that of a further derived type.
        var missing = ValueJson.HasDiscriminator(typeof(T), values.Json) ? "its type discriminator" : FindUnsetRequiredMember(values.Json);
        if (missing is not null)
        {
            throw new NotSupportedException(
                $"A patch cannot create a {typeof(T)}, because the value would lack {missing}. "
                + "Create the value first, and set PatchOptions.CreateIfMissing to false.");
        }
    }

    /// <returns>A description of the member; null if the patch sets all that are required.</returns>
    private string? FindUnsetRequiredMember(JsonSerializerOptions json)
    {
        var root = new PatchTarget("", typeof(T));
        return StoredObjects.ContractOf(typeof(T), ValueJson.AmendedOptionsOf(json)).Properties
            .Where(property => property.IsRequired && !IsTarget(root) && !IsTarget(root.Enter(property.Name, property.PropertyType)))
            .Select(static property => $"its required member '{property.Name}'")
            .FirstOrDefault();

        bool IsTarget(PatchTarget position) => _targets.Exists(resolve => resolve(json).Pointer == position.Pointer);
    }

    private KeyPatch<T> AddWithValue<TValue>(string name, Func<JsonSerializerOptions, PatchTarget> resolve, TValue value) =>
        AddAt(name, resolve, (writer, target, values) => WriteValue(writer, target.Serialize(value, values)));

    private KeyPatch<T> AddWithSource(string name, MemberPath from, MemberPath path) =>
        AddAt(name, path.Resolve, (writer, target, values) =>
        {
            // Compare the types here. The compiler infers the wider of the two, so it does not prove that the target can read the value.
            var source = from.Resolve(values.Json);
            if (source.Type != target.Type && source.Type != Nullable.GetUnderlyingType(target.Type))
            {
                throw new ArgumentException(
                    $"'{source.Pointer}' is a {source.Type}, but '{target.Pointer}' is a {target.Type}.", nameof(from));
            }

            writer.WriteString("from", source.Pointer);
        });

    private KeyPatch<T> AddAt(
        string name, Func<JsonSerializerOptions, PatchTarget> resolve, Action<Utf8JsonWriter, PatchTarget, ValueWriter>? writeArguments)
    {
        AddOperation(name, path: null, (writer, values) =>
        {
            var target = resolve(values.Json);
            if (target.IsIgnoredByReads && name is not ("test" or "remove"))
            {
                throw new NotSupportedException(
                    $"'{target.Pointer}' cannot be set, because {typeof(T)} does not read it back. Patch what it is computed from, or "
                    + "give the property a public setter, a constructor parameter or [JsonInclude] with a setter.");
            }

            writer.WriteString("path", target.Pointer);
            writeArguments?.Invoke(writer, target, values);
        });
        _targets.Add(resolve);
        return this;
    }
}
