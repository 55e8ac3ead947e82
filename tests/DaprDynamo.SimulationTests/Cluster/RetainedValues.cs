using System.Collections.Concurrent;
using System.Reflection;
using DaprDynamo.Cluster;
using DaprDynamo.Simulation.Nodes;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Searches the objects that an engine keeps alive, including the state of its waiting tasks.</summary>
internal static class RetainedValues
{
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, FieldInfo[]> SearchedFields = new();

    /// <summary>Returns the path to each byte array that contains a value. The simulated disk and network are not searched.</summary>
    internal static IEnumerable<string> Find(StorageNode engine, byte[] value)
    {
        var seen = new HashSet<object>(ReferenceEqualityComparer.Instance) { engine };
        var queue = new Queue<(object Item, string Path)>([(engine, "")]);
        while (queue.Count > 0)
        {
            var (item, path) = queue.Dequeue();
            if (item is byte[] bytes && bytes.AsSpan().IndexOf(value) >= 0)
            {
                yield return path;
            }

            foreach (var (child, name) in ChildrenOf(item))
            {
                var isNew = child is not null && seen.Add(child);
                if (isNew)
                {
                    queue.Enqueue((child!, path + name));
                }
            }
        }
    }

    private static bool IsSearched(Type type) => type is { IsPrimitive: false, IsEnum: false, IsPointer: false } && type != typeof(string)
        && type != typeof(Thread) && !type.IsAssignableTo(typeof(MemberInfo))
        && type.Assembly != typeof(SimulatedNode).Assembly && type.Assembly != typeof(Storage.MemoryRecordStore).Assembly;

    private static IEnumerable<(object? Child, string Name)> ChildrenOf(object item)
    {
        if (item is Array array)
        {
            return IsSearched(array.GetType().GetElementType()!) ? array.Cast<object?>().Select(static child => (child, "[]")) : [];
        }

        return SearchedFields.GetOrAdd(item.GetType(), static type => IsSearched(type) ? [.. FieldsOf(type)] : [])
            .Select(field => (field.GetValue(item), $".{field.Name}"));
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(OwnFields).Where(static field => IsSearched(field.FieldType)).Concat(FieldsOf(type.BaseType));
}
