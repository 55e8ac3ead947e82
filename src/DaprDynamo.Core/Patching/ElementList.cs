namespace DaprDynamo.Core.Patching;

/// <summary>
/// The elements of an array that is being edited, in chunks. An insertion or a removal shifts only one chunk, so that a thousand of them
/// at the start of a long array cost less than parsing it. Each shifted element counts as one byte of work.
/// </summary>
internal sealed class ElementList(PatchBudget budget)
{
    private const int MaxChunkLength = 512;

    private readonly List<List<JsonTree>> _chunks = [[]];

    internal int Count { get; private set; }

    /// <summary>The elements in order. A chunk can be empty.</summary>
    internal IReadOnlyList<List<JsonTree>> Chunks => _chunks;

    internal JsonTree this[int index]
    {
        get
        {
            var (chunkIndex, offset) = Locate(index);
            return _chunks[chunkIndex][offset];
        }

        set
        {
            var (chunkIndex, offset) = Locate(index);
            _chunks[chunkIndex][offset] = value;
        }
    }

    internal void Add(JsonTree element)
    {
        if (_chunks[^1].Count == MaxChunkLength)
        {
            _chunks.Add(new(MaxChunkLength));
        }

        _chunks[^1].Add(element);
        Count++;
    }

    /// <param name="index">From 0 to <see cref="Count"/>.</param>
    internal void Insert(int index, JsonTree element)
    {
        if (index == Count)
        {
            Add(element);
            return;
        }

        var (chunkIndex, offset) = Locate(index);
        var chunk = _chunks[chunkIndex];
        budget.Spend(chunk.Count - offset);
        chunk.Insert(offset, element);
        Count++;
        if (chunk.Count > MaxChunkLength)
        {
            const int KeptLength = MaxChunkLength / 2;
            _chunks.Insert(chunkIndex + 1, chunk[KeptLength..]);
            chunk.RemoveRange(KeptLength, chunk.Count - KeptLength);
        }
    }

    internal void RemoveAt(int index)
    {
        var (chunkIndex, offset) = Locate(index);
        var chunk = _chunks[chunkIndex];
        budget.Spend(chunk.Count - offset - 1);
        chunk.RemoveAt(offset);
        Count--;
    }

    private (int ChunkIndex, int Offset) Locate(int index)
    {
        var chunkIndex = 0;
        while (index >= _chunks[chunkIndex].Count)
        {
            index -= _chunks[chunkIndex].Count;
            chunkIndex++;
        }

        return (chunkIndex, index);
    }
}
