using System.Globalization;
using System.Text;

namespace DaprDynamo.Portal.Components.Charts;

/// <summary>Exports a chart's data as CSV.</summary>
public static class ChartCsv
{
    /// <summary>Writes one row per time step, with times in UTC. Missing values are empty cells.</summary>
    public static string Format(TimeAxis times, IReadOnlyList<ChartLine> lines)
    {
        var text = new StringBuilder().Append("time").AppendJoin("", lines.Select(line => "," + line.Name)).Append("\r\n");
        for (var index = 0; index < times.Count; index++)
        {
            text.Append(times[index].UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture));
            foreach (var line in lines)
            {
                text.Append(CultureInfo.InvariantCulture, $",{line.Values[index]:0.###}");
            }

            text.Append("\r\n");
        }

        return text.ToString();
    }
}
