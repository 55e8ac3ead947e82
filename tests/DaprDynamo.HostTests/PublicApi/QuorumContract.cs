using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>
/// Tests the <c>quorum</c> parameter on every method: a value above N means N, and anything but a positive integer is rejected without any
/// effect.
/// </summary>
public abstract class QuorumContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    public static TheoryData<string> ValidQuorums => ["1", "2", "3", "4", "100", "2147483647", "2147483648", "99999999999999999999"];

    public static TheoryData<string> InvalidQuorums =>
        ["0", "-1", "abc", "1.5", "", "1&quorum=1", "1&quorum=2", "%202", "0x2", "1e0", "1,2", "%D9%A3"];

    [Theory]
    [MemberData(nameof(ValidQuorums))]
    public async Task Get_post_put_and_delete_accept_the_quorum_parameter(string quorum)
    {
        // The keys to read, update and delete are first written to all replicas, because a read with R = 1 may miss a write with W = 1.
        var query = $"?quorum={quorum}";
        var created = NewKey();
        var written = NewKey();
        var read = NewKey();
        var deleted = NewKey();
        var clock = (await Api.PostAsync(written, "1", "?quorum=3")).ShouldBeJson(201).Clock;
        (await Api.PostAsync(read, "1", "?quorum=3")).ShouldBeJson(201);
        (await Api.PostAsync(deleted, "1", "?quorum=3")).ShouldBeJson(201);

        (await Api.PostAsync(created, "1", query)).ShouldBeJson(201);
        (await Api.PutAsync(written, "2", clock, query)).ShouldBeJson(200);
        (await Api.GetAsync(read, query)).ShouldHaveValues("1");
        (await Api.DeleteAsync(deleted, query)).ShouldBeJson(200);
    }

    [Theory]
    [MemberData(nameof(InvalidQuorums))]
    public async Task Read_with_an_invalid_quorum_returns_400(string quorum)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        (await Api.GetAsync(key, $"?quorum={quorum}")).ShouldBeProblem(400);
    }

    [Theory]
    [MemberData(nameof(InvalidQuorums))]
    public async Task Create_with_an_invalid_quorum_returns_400(string quorum)
    {
        var key = NewKey();

        (await Api.PostAsync(key, "1", $"?quorum={quorum}")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldBeProblem(404);
    }

    [Theory]
    [MemberData(nameof(InvalidQuorums))]
    public async Task Write_with_an_invalid_quorum_returns_400(string quorum)
    {
        var key = NewKey();
        var clock = await CreateKeyAsync(key, "1");

        (await Api.PutAsync(key, "2", clock, $"?quorum={quorum}")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }

    [Theory]
    [MemberData(nameof(InvalidQuorums))]
    public async Task Delete_with_an_invalid_quorum_returns_400(string quorum)
    {
        var key = NewKey();
        await CreateKeyAsync(key, "1");

        (await Api.DeleteAsync(key, $"?quorum={quorum}")).ShouldBeProblem(400);

        (await Api.GetAsync(key)).ShouldHaveValues("1");
    }
}
