using DaprDynamo.Portal.Audit;
using Xunit;

namespace DaprDynamo.Portal.Tests.Audit;

public sealed class AuditCsvTests
{
    private static readonly DateTimeOffset Noon = new(2026, 12, 17, 12, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Commas_quotes_and_line_breaks_are_escaped() => Assert.Equal(
        "\"When (UTC)\",\"Who\",\"From\",\"What\",\"Outcome\",\"Ended (UTC)\"\r\n"
        + "\"2026-12-17 12:00:00\",\"operator\",\"10.0.0.9\",\"put \"\"a,b\n\"\"\",\"done\",\"2026-12-17 12:00:05\"\r\n",
        AuditCsv.Format([new AuditEntry(Noon, "operator", "put \"a,b\n\"", "done") { From = "10.0.0.9", EndedAt = Noon.AddSeconds(5) }]));

    [Theory]
    [InlineData("=HYPERLINK(\"http://x\")")]
    [InlineData("+1")]
    [InlineData("-1")]
    [InlineData("@SUM(A1)")]
    [InlineData("＝1")]
    public void Spreadsheet_formulas_are_escaped(string what) =>
        Assert.Contains(
            $",\"'{what.Replace("\"", "\"\"", StringComparison.Ordinal)}\",",
            AuditCsv.Format([new AuditEntry(Noon, "operator", what, "done")]),
            StringComparison.Ordinal);

    [Theory]
    [InlineData("put key x;=1+1;y", "put key x;'=1+1;y")]
    [InlineData("put key x\t@SUM(A1)", "put key x\t'@SUM(A1)")]
    [InlineData("put key x|\"=1\"", "put key x|\"\"'=1\"\"")]
    [InlineData("let node-2 leave", "let node-2 leave")]
    public void Formulas_after_a_separator_inside_a_field_are_neutralized(string what, string expected) =>
        Assert.Contains($",\"{expected}\",", AuditCsv.Format([new AuditEntry(Noon, "operator", what, "done")]), StringComparison.Ordinal);
}
