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
    [InlineData("", "a cart cart-2 +cart/4 +user/1")]
    [InlineData("cart/", "a cart cart-2 +cart/4 .1 .+2/2 .3 +user/1")]
    [InlineData("cart/ cart/2/ user/", "a cart cart-2 +cart/4 .1 .+2/2 ..x ..y .3 +user/1 ./")]
    public void Tree_shows_keys_of_expanded_folders_only(string open, string rows) =>
        Assert.Equal(
            rows,
            string.Join(
                ' ',
                KeyRow.BuildTreeRows(Keys, "/", open.Split(' ').ToHashSet())
                    .Select(row => $"{new string('.', row.Depth)}{(row.Key is null ? $"+{row.Name}{row.Keys}" : row.Name)}")));

    [Fact]
    public void Tree_groups_the_keys_of_a_Dapr_application() =>
        Assert.Equal(
            ["shop||", "a|b", "cart"],
            KeyRow.BuildTreeRows([FakeKeySet.Of("shop||a|b"), FakeKeySet.Of("shop||cart")], "||", new HashSet<string> { "shop||" })
                .Select(row => row.Name));

    [Fact]
    public void Folder_that_is_not_listed_completely_is_marked_and_has_no_row_for_itself()
    {
        ListedKeyResponse[] entries = [ListedFolder.Of("a/"), ListedFolder.Of("b/"), FakeKeySet.Of("b/1"), FakeKeySet.Of("c/1")];

        var rows = KeyRow.BuildTreeRows(entries, "/", new HashSet<string> { "b/" });

        Assert.Equal(
            [("a/", 0, true), ("b/", 1, true), ("b/1", 1, false), ("c/", 1, false)],
            rows.Select(row => (row.Path, row.Keys, row.HasUnlistedKeys)));
    }

    [Fact]
    public void Folder_shows_its_number_of_conflicts() =>
        Assert.Equal(
            1,
            KeyRow.BuildTreeRows([FakeKeySet.Of("c:1"), FakeKeySet.Of("c:2", siblings: 2)], ":", new HashSet<string>()).Single().Conflicts);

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

    [Fact]
    public void Folders_of_a_key_are_all_its_prefixes_that_end_in_the_separator() =>
        Assert.Equal(["cart/", "cart/2/"], KeyRow.FoldersOf("cart/2/x", "/"));
}
