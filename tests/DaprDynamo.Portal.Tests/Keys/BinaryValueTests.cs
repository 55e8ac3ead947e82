using System.Text;
using System.Text.Json;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class BinaryValueTests
{
    private static readonly byte[] PngSignature = [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A];

    [Theory]
    [InlineData("image/svg+xml", "<svg xmlns='http://www.w3.org/2000/svg'/>")]
    [InlineData("text/html", "<b>bold</b>")]
    [InlineData("image/png", "<html>not an image</html>")]
    public void Markup_is_previewed_and_downloaded_as_text_whatever_its_declared_type(string type, string markup)
    {
        var binary = Of(type, Encoding.UTF8.GetBytes(markup));
        Assert.Null(binary.ToImageUrl());
        Assert.Equal([markup], binary.ToPreview().Lines);
        Assert.Equal("page-html.txt", binary.ToFileName("page.html"));
    }

    [Fact]
    public void Image_type_comes_from_the_bytes_and_not_from_the_url() =>
        Assert.Equal("data:image/png;base64,iVBORw0KGgo=", Of("image/svg+xml", PngSignature).ToImageUrl());

    [Theory]
    [InlineData("../../.bashrc", "bashrc.bin")]
    [InlineData("photo\u202Egnp.exe", "photo-gnp-exe.bin")]
    [InlineData("ключ", "value.bin")]
    public void File_name_has_no_path_hidden_character_or_extension_of_the_key(string key, string fileName) =>
        Assert.Equal(fileName, Of("", [0, 1]).ToFileName(key));

    [Fact]
    public void Only_valid_data_urls_are_found_at_any_depth() => Assert.Equal(
        [("a.files[1]", "00 01")],
        BinaryValue.FindIn(JsonElement.Parse("""{"a":{"files":["data:;base64,?","data:;base64,AAE="]},"\ud800":"data:\ud800;base64,"}"""))
            .Select(binary => (binary.Path, binary.ToPreview().Lines[0])));

    [Fact]
    public void Path_below_a_huge_property_name_is_shortened()
    {
        var value = JsonElement.Parse($$"""{"{{new string('n', 100_000)}}":[0,"data:;base64,AAE="]}""");
        Assert.Equal($"…{new string('n', ValuePath.MaxLength - 4)}[1]", Assert.Single(BinaryValue.FindIn(value)).Path);
    }

    [Theory]
    [InlineData(JsonDraft.MaxSizeBytes, true)]
    [InlineData(JsonDraft.MaxSizeBytes + 1, false)]
    public void Editor_measures_a_binary_value_by_its_decoded_size(int sizeBytes, bool isValid) =>
        Assert.Equal(isValid, JsonDraft.Of($"\"data:;base64,{Convert.ToBase64String(new byte[sizeBytes])}\"").Error is null);

    private static BinaryValue Of(string type, byte[] bytes) =>
        Assert.Single(BinaryValue.FindIn(JsonSerializer.SerializeToElement($"data:{type};base64,{Convert.ToBase64String(bytes)}")));
}
