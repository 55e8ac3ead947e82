using System.Linq.Expressions;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <summary>
/// A <see cref="KeyPatch"/> whose paths are expressions, such as <c>x => x.Items[0].Price</c>. The client that sends it derives the stored
/// names, and the format of each value, from its serializer options. This also works with native AOT.
/// </summary>
/// <remarks>
/// A typed patch has the effect of reading the value, changing it in C# and writing it, or it is refused. A path consists of properties,
/// fields, and the indexers of arrays and of the standard lists and dictionaries. The methods throw <see cref="ArgumentException"/> for any
/// other expression, including a cast. Sending the patch throws <see cref="NotSupportedException"/> if the way in which a member is stored
/// would give another effect, and <see cref="ArgumentException"/> if a value, a source or an amount does not fit its target's type.
/// </remarks>
/// <example>
/// <code>
/// await client.PatchAsync("inbox/ann", new KeyPatch&lt;Inbox&gt;().Increment(x => x.Unread).Append(x => x.Notes, note));
/// </code>
/// </example>
/// <typeparam name="T">The type of the key's value.</typeparam>
public sealed class KeyPatch<T> : KeyPatch
{
    private readonly List<Func<ValueJson, PatchTarget>> _targets = [];

    /// <inheritdoc cref="KeyPatch.Increment"/>
    public KeyPatch<T> Increment(Expression<Func<T, object?>> path, decimal amount = 1, decimal? min = null, decimal? max = null) =>
        AddAt(new MemberPath(path).Resolve, (target, values) => target.Increment(amount, min, max, values));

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

    /// <summary>Removes an element, an entry, or a member that is then read as null or 0. It must exist.</summary>
    public KeyPatch<T> Remove(Expression<Func<T, object?>> path) =>
        AddAt(new MemberPath(path).Resolve, static (target, _) => [new("remove", target.RemovablePointer)]);

    /// <inheritdoc cref="KeyPatch.Move"/>
    public KeyPatch<T> Move<TValue>(Expression<Func<T, TValue>> from, Expression<Func<T, TValue>> path) =>
        AddWithSource("move", new(from), new(path));

    /// <inheritdoc cref="KeyPatch.Copy"/>
    public KeyPatch<T> Copy<TValue>(Expression<Func<T, TValue>> from, Expression<Func<T, TValue>> path) =>
        AddWithSource("copy", new(from), new(path));

    internal override void ThrowIfCannotCreate(ValueJson values)
    {
        // A patch cannot add the discriminator only to a new value, and would overwrite that of a further derived type.
        var missing = values.HasDiscriminator(typeof(T)) ? "its type discriminator" : FindUnsetRequiredMember(values);
        if (missing is not null)
        {
            throw new NotSupportedException(
                $"A patch cannot create a {typeof(T)}, because the value would lack {missing}. "
                + "Create the value first, and set PatchOptions.CreateIfMissing to false.");
        }
    }

    /// <returns>A description of the member; null if the patch sets all that are required.</returns>
    private string? FindUnsetRequiredMember(ValueJson values)
    {
        var root = new PatchTarget("", typeof(T));
        return values.MembersOf(typeof(T)).Properties
            .Where(property => property.IsRequired && !IsTarget(root) && !IsTarget(root.Enter(property.Name, property.PropertyType)))
            .Select(static property => $"its required member '{property.Name}'")
            .FirstOrDefault();

        bool IsTarget(PatchTarget position) => _targets.Exists(resolve => resolve(values).Pointer == position.Pointer);
    }

    private KeyPatch<T> AddWithValue<TValue>(string name, Func<ValueJson, PatchTarget> resolve, TValue value) =>
        AddAt(resolve, (target, values) => [new(name, target.Pointer) { Value = target.Serialize(value, values) }]);

    private KeyPatch<T> AddWithSource(string name, MemberPath from, MemberPath path) => AddAt(path.Resolve, (target, values) =>
    {
        // Compare the types here. The compiler infers the wider of the two, so it does not prove that the target can read the value.
        var source = from.Resolve(values);
        var hasSameType = source.Type == target.Type || source.Type == Nullable.GetUnderlyingType(target.Type);
        if (!hasSameType || source.Converter?.GetType() != target.Converter?.GetType() || source.NumberHandling != target.NumberHandling)
        {
            throw new ArgumentException(
                $"'{source.Pointer}' ({source.Type}) is not stored in the same way as '{target.Pointer}' ({target.Type}).", nameof(from));
        }

        return [new(name, target.Pointer) { From = name == "move" ? source.RemovablePointer : source.Pointer }];
    });

    private KeyPatch<T> AddAt(Func<ValueJson, PatchTarget> resolve, Func<PatchTarget, ValueJson, PatchStep[]> steps)
    {
        AddOperation(values => steps(resolve(values), values));
        _targets.Add(resolve);
        return this;
    }
}
