using System.Collections.Concurrent;
using System.Reflection;
using DaprDynamo.Cluster;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>Searches the objects that an engine keeps alive, including the state of its waiting tasks.</summary>
internal static class RetainedValues
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> SearchedFields = new();

    /// <summary>Returns the path to each byte array that contains a value. The simulated disk and network are not searched.</summary>
    internal static IEnumerable<string> Find(StorageNode engine, byte[] value) => Walk(engine, isSkipped: static _ => false)
        .Where(found => found.Item is byte[] bytes && bytes.AsSpan().IndexOf(value) >= 0)
        .Select(static found => found.Path);

    /// <summary>Returns each record with a value that an object keeps alive, and the path to it.</summary>
    internal static IEnumerable<(object Record, string Path)> FindRecords(object root, Func<object, bool> isSkipped) =>
        Walk(root, isSkipped)
            .Where(static found => found.Item is DottedVersionVectorSet { ValuesSizeBytes: > 0 })
            .Select(static found => (found.Item, found.Path));

    private static IEnumerable<Reference> Walk(object root, Func<object, bool> isSkipped)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { root };
        var queue = new Queue<Reference>([new(root, Name: "", Parent: null)]);
        while (queue.Count > 0)
        {
            var parent = queue.Dequeue();
            yield return parent;
            foreach (var (child, name) in ChildrenOf(parent.Item))
            {
                var isNew = child is not null && !isSkipped(child) && seen.Add(child);
                if (isNew)
                {
                    queue.Enqueue(new(child!, name, parent));
                }
            }
        }
    }

    // A waiting task's execution context leads to the test runner, whose continuations have no type that reflection can read.
    private static bool IsTestRunner(Type type) => type.Namespace?.StartsWith("Xunit", StringComparison.Ordinal) == true;

    private static bool IsSearched(Type type) => type is { IsPrimitive: false, IsEnum: false, IsPointer: false } && type != typeof(string)
        && type != typeof(Thread) && !type.IsAssignableTo(typeof(MemberInfo)) && !IsTestRunner(type)
        && type.Assembly != typeof(SimulatedNode).Assembly && type.Assembly != typeof(Storage.MemoryRecordStore).Assembly;

    private static IEnumerable<(object? Child, string Name)> ChildrenOf(object item)
    {
        if (item is Array array)
        {
            return IsSearched(array.GetType().GetElementType()!) ? array.Cast<object?>().Select(static child => (child, "[]")) : [];
        }

        return SearchedFields.GetOrAdd(item.GetType(), static type => IsSearched(type) ? [.. FieldsOf(type)] : [])
            .Select(field => (field.GetValue(item), field.Name));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(OwnFields).Where(static field => IsSearched(field.FieldType)).Concat(FieldsOf(type.BaseType));

    private sealed record Reference(object Item, string Name, Reference? Parent)
    {
        internal string Path => Parent is null ? "" : $"{Parent.Path}.{Name}";
    }
}
