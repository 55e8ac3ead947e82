using DaprDynamo.Backup.Usage;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Components.Pages.Keys;
using DaprDynamo.Portal.Keys;
using DaprDynamo.Portal.Tests.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Keys;

public sealed class KeyRowTests
{
    private static readonly IReadOnlyList<ListedKeyResponse> Keys = new FakeKeySet(
        "a", "cart", "cart-2", "cart/1", "cart/2/x", "cart/2/y", "cart/3", "user/").All;

    [Theory]
    [InlineData("", "+cart/4 +user/1 a cart cart-2")]
    [InlineData("cart/", "+cart/4 .+2/2 .1 .3 +user/1 a cart cart-2")]
    [InlineData("cart/ cart/2/ user/", "+cart/4 .+2/2 ..x ..y .1 .3 +user/1 ./ a cart cart-2")]
    public void Tree_shows_folders_first_and_the_keys_of_expanded_folders_only(string open, string rows) =>
        Assert.Equal(
            rows,
            string.Join(
                ' ',
                BuildTree(Keys, open)
                    .Select(row => $"{new string('.', row.Depth)}{(row.Key is null ? $"+{row.Name}{row.Keys}" : row.Name)}")));

    [Fact]
    public void Tree_splits_at_both_default_delimiters() =>
        Assert.Equal(
            ["shop||", "img/", "1||", "a|b"],
            BuildTree(new FakeKeySet("shop||a|b", "shop||img/1||x").All, "shop|| shop||img/").Select(row => row.Name));

    [Theory]
    [InlineData("cart/", "2/ 1 3")]
    [InlineData("car", "cart/")]
    public void Tree_starts_at_the_folder_that_contains_its_prefix(string prefix, string names) =>
        Assert.Equal(names.Split(' '), BuildTree([.. Keys.Take(3..7)], open: "", prefix).Select(row => row.Name));

    [Fact]
    public void Folder_that_is_not_listed_completely_is_marked_and_has_no_row_for_itself()
    {
        ListedKeyResponse[] entries = [ListedFolder.Of("a/"), ListedFolder.Of("b/"), FakeKeySet.Of("b/1"), FakeKeySet.Of("c/1")];

        var rows = BuildTree(entries, "b/");

        Assert.Equal(
            [("a/", 0, true), ("b/", 1, true), ("b/1", 1, false), ("c/", 1, false)],
            rows.Select(row => (row.Path, row.Keys, row.HasUnlistedKeys)));
    }

    [Fact]
    public void Folder_shows_its_number_of_conflicts() =>
        Assert.Equal(1, BuildTree([FakeKeySet.Of("c/1"), FakeKeySet.Of("c/2", siblings: 2)], open: "").Single().Conflicts);

    [Fact]
    public void List_reuses_the_rows_of_unchanged_keys()
    {
        var before = KeyRow.BuildFlatRows(Keys, []);
        ListedKeyResponse[] changed =
        [
            FakeKeySet.Of("0"),
            Keys[0],
            FakeKeySet.Of("b"),
            FakeKeySet.Of("cart", siblings: 2),
            .. Keys.Skip(3),
        ];
        var after = KeyRow.BuildFlatRows(changed, before);
        Assert.Equal(changed, after.Select(row => row.Key));
        Assert.Equal(
            [Keys[0], .. Keys.Skip(3)], after.Intersect(before, ReferenceEqualityComparer.Instance).Select(row => ((KeyRow)row!).Key));
    }

    private static IReadOnlyList<KeyRow> BuildTree(IReadOnlyList<ListedKeyResponse> entries, string open, string prefix = "") =>
        KeyRow.BuildTreeRows(entries, prefix, FolderDelimiters.Default, open.Split(' ').ToHashSet());
}
