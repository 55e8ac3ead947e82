namespace DaprDynamo.Portal.Components.Pages.Overview;

/// <summary>A line across the ring diagram that represents a moving replica.</summary>
/// <param name="ToId">The destination node.</param>
/// <param name="FromId">The source node.</param>
/// <param name="MoveIndex">The move's index among those of the destination node.</param>
/// <param name="Path">The line, as an SVG path.</param>
public sealed record RingRibbon(string ToId, string FromId, int MoveIndex, string Path);

/// <summary>Lays out the lines of moving replicas side by side, with few crossings.</summary>
public static class RingRibbons
{
    /// <summary>The maximum number of lines. If more replicas move, each line represents several.</summary>
    public const int MaxRibbons = 240;

    private const double Radius = RingGeometry.InnerRadius - 10;

    /// <summary>Computes the lines for a ring change.</summary>
    public static IReadOnlyList<RingRibbon> Of(RingAnimation motion, RingLayout layout)
    {
        var samplingInterval = (motion.MoveCount + MaxRibbons - 1) / MaxRibbons;
        var moves = motion.Moves.Values.SelectMany(node => node.Index()).Where(move => move.Index % samplingInterval == 0)
            .Select(move => (move.Item.FromId, move.Item.ToId, MoveIndex: move.Index)).ToList();
        var leaving = LayOutEndpoints(moves, layout, move => (move.FromId, move.ToId), isReversed: false);
        var arriving = LayOutEndpoints(moves, layout, move => (move.ToId, move.FromId), isReversed: true);
        return
        [
            .. moves.Where(move => leaving.ContainsKey(move) && arriving.ContainsKey(move))
                .Select(move =>
                    new RingRibbon(move.ToId, move.FromId, move.MoveIndex,
                        RingGeometry.CurveBetween(
                            RingGeometry.PointAt(leaving[move], Radius), RingGeometry.PointAt(arriving[move], Radius)))),
        ];
    }

    /// <summary>
    /// Assigns an angle to one end of each line that shows a moving replica, spreading the ends evenly over each node's arc. Within an arc,
    /// lines to the nearest counterclockwise nodes come first, which avoids crossings.
    /// </summary>
    private static Dictionary<(string FromId, string ToId, int MoveIndex), double> LayOutEndpoints(
        List<(string FromId, string ToId, int MoveIndex)> moves,
        RingLayout layout,
        Func<(string FromId, string ToId, int MoveIndex), (string Own, string Other)> endsOf,
        bool isReversed)
    {
        var ends = new Dictionary<(string FromId, string ToId, int MoveIndex), double>();
        foreach (var node in moves.GroupBy(move => endsOf(move).Own, StringComparer.Ordinal))
        {
            if (layout.ArcOf(node.Key) is not { } arc)
            {
                continue;
            }

            var ordered = node.OrderByDescending(move =>
                (((layout.ArcOf(endsOf(move).Other)?.MidpointAngle ?? 0) - arc.MidpointAngle) % 1 + 1) % 1)
                .ThenBy(move => isReversed ? -move.MoveIndex : move.MoveIndex).ToList();
            foreach (var (index, move) in ordered.Index())
            {
                ends[move] = arc.Start + (arc.Length * (index + 0.5) / ordered.Count);
            }
        }

        return ends;
    }
}
