using DaprDynamo.Backup.Files;
using DaprDynamo.Client;
using DaprDynamo.IntegrationTests.Backups;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>
/// Runs the tool as a process with the arguments and environment of the chart's CronJob. Only the service's address and the volume's path
/// are replaced.
/// </summary>
[Trait("Tier", "Release")]
public sealed class BackupJobTests(SeaweedServer s3) : IClassFixture<SeaweedServer>
{
    private const string Name = $"{RenderedChart.Release}-daprdynamo";

    [Fact]
    public async Task Job_backs_up_a_cluster_that_requires_the_API_token_to_its_volume()
    {
        var chart = await RenderedChart.RenderAsync(
            "backup.enabled=true", "backup.existingClaim=backups", "backup.arguments={--rate=2000}");
        var job = chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!;
        var pod = new Pod(chart, job, "nightly-1-abcde") { JobName = "nightly-1" };
        var container = job["spec"]!["template"]!["spec"]!["containers"]![0]!;
        var mountPath = (string)container["volumeMounts"]!.AsArray().Single(mount => (string?)mount!["name"] == "backups")!["mountPath"]!;
        var nodeSettings = new Pod(chart, chart.One("StatefulSet", Name), $"{Name}-0").Environment;
        var apiToken = nodeSettings["Dynamo__ApiToken"];
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:ApiToken"] = apiToken,
            ["Dynamo:ClusterToken"] = nodeSettings["Dynamo__ClusterToken"],
        });
        var options = LongTimeouts.Client with { BaseAddress = node.Address, BearerToken = apiToken };
        await new DaprDynamoClient(node.Http, options).CreateAsync("cart", 7);
        using var volume = new TempFolder();
        var environment = pod.Environment;
        environment[ClusterConnectionSettings.AddressVariable] = node.Address.ToString();
        var arguments = pod.Arguments.Select(argument => argument.Replace(mountPath, volume.Path, StringComparison.Ordinal));

        await using var tool = ChildProcess.Start("backup job", "DaprDynamo.LocalCluster.dll", arguments, volume.Path, environment);

        Assert.Null(container["command"]);
        Assert.True(await tool.WaitForExitAsync() == 0, tool.Output.ToString());
        await using var file = File.OpenRead(Path.Combine(volume.Path, "nightly-1.backup"));
        var reader = new BackupFileReader(file);
        var entry = Assert.Single(await reader.ReadAsync().ToListAsync());
        Assert.NotNull(reader.Info!.ConsistentAt);
        Assert.Equal(("cart", "7"), (entry.Key, entry.Values[0].Json.ToString()));
    }

    [Fact]
    public async Task Job_backs_up_to_S3_and_prunes()
    {
        await s3.EnsureStartedAsync();
        var chart = await RenderedChart.RenderAsync(
            "backup.enabled=true", "backup.keep=1", $"backup.s3.url=s3://{SeaweedServer.Bucket}/shop", $"backup.s3.endpoint={s3.Endpoint}",
            "backup.s3.region=us-east-1", "backup.s3.existingSecret=backup-keys", "backup.s3.encryption=AES256");
        var job = chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!;
        var pod = new Pod(chart, job, "nightly-1-abcde") { JobName = "nightly-1" };
        await using var node = await TestNode.StartAsync();
        using var folder = new TempFolder();
        var secret = s3.Variables.Where(variable => variable.Key is not ("AWS_REGION" or "AWS_ENDPOINT_URL"));
        var environment = pod.Environment.Concat(secret).ToDictionary(StringComparer.Ordinal);
        environment[ClusterConnectionSettings.AddressVariable] = node.Address.ToString();
        Assert.Equal(s3.Endpoint, environment["AWS_ENDPOINT_URL_S3"]);

        foreach (var _ in Enumerable.Range(0, 2))
        {
            await using var tool = ChildProcess.Start("backup job", "DaprDynamo.LocalCluster.dll", pod.Arguments, folder.Path, environment);
            Assert.True(await tool.WaitForExitAsync() == 0, tool.Output.ToString());
        }

        var spec = job["spec"]!["template"]!["spec"]!;
        Assert.Single(await s3.ListBackupsAsync("shop/"));
        Assert.Contains("--s3-encryption=AES256", pod.Arguments);
        Assert.Equal("backup-keys", (string?)spec["containers"]![0]!["envFrom"]![0]!["secretRef"]!["name"]);
        Assert.DoesNotContain("persistentVolumeClaim", spec.ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_that_prunes_its_volume_writes_to_the_folder()
    {
        var chart = await RenderedChart.RenderAsync("backup.enabled=true", "backup.existingClaim=backups", "backup.keep=14");

        var pod = new Pod(chart, chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!, "pod") { JobName = "job" };

        Assert.Equal(["backup", "/backups", "--keep=14"], pod.Arguments);
    }

    [Fact]
    public async Task Follower_replaces_the_schedule_and_has_the_job_s_environment()
    {
        var chart = await RenderedChart.RenderAsync(
            "backup.existingClaim=backups", "backup.follow=true", "backup.arguments={--interval=30s}");

        var schedule = chart.One("CronJob", $"{Name}-backup")["spec"]!;
        var job = new Pod(chart, schedule["jobTemplate"]!, "pod") { JobName = "job" };
        var follower = new Pod(chart, chart.One("Deployment", $"{Name}-backup"), "pod");

        Assert.True((bool)schedule["suspend"]!);
        Assert.Equal(["backup", "/backups"], job.Arguments);
        Assert.Equal(["backup", "/backups", "--interval=30s", "--follow"], follower.Arguments);
        Assert.Equal(job.Environment.Where(static variable => variable.Key != "JOB_NAME"), follower.Environment);
    }

    [Theory]
    [InlineData("nodes.count=5", "0 1 2")]
    [InlineData("nodes.transport=Dapr", "0-0 1-0 2-0")]
    public async Task Job_has_the_addresses_of_the_service_and_of_several_pods(string value, string podSuffixes)
    {
        var chart = await RenderedChart.RenderAsync("backup.enabled=true", "backup.existingClaim=backups", value);

        var pod = new Pod(chart, chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!, "pod") { JobName = "job" };

        var hosts = pod.Environment[ClusterConnectionSettings.AddressVariable].Split(',').Select(url => new Uri(url).Host.Split('.')[..^2]);
        var pods = podSuffixes.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(suffix => $"{Name}-{suffix}.{Name}-nodes");
        Assert.Equal([Name, .. pods], hosts.Select(labels => string.Join('.', labels)));
    }

    [Fact]
    public async Task Addressing_style_is_a_variable_so_that_a_restore_with_other_arguments_keeps_it()
    {
        var chart = await RenderedChart.RenderAsync("backup.enabled=true", "backup.s3.url=s3://backups", "backup.s3.addressing=virtual");

        var pod = new Pod(chart, chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!, "pod") { JobName = "job" };

        Assert.Equal("virtual", pod.Environment["DAPRDYNAMO_S3_ADDRESSING"]);
    }

    [Theory]
    [InlineData("backup.consistent=null", false)]
    [InlineData("backup.consistent=false", true)]
    [InlineData("backup.resources.limits.ephemeral-storage=1Gi", false)]
    public async Task Job_accepts_an_inconsistent_backup_only_on_request(string value, bool isAccepted)
    {
        var chart = await RenderedChart.RenderAsync("backup.enabled=true", "backup.s3.url=s3://backups/shop", value);

        var pod = new Pod(chart, chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!, "pod") { JobName = "job" };

        Assert.Equal(isAccepted, pod.Arguments.Contains("--allow-inconsistent"));
    }
}
