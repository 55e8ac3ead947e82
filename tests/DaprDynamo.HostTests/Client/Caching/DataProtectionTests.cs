using System.Security.Cryptography;
using System.Xml.Linq;
using DaprDynamo.Client;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Infrastructure;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.Client.Caching;

/// <summary>Data-protection keys that several instances of an application share.</summary>
public sealed class DataProtectionTests(CacheStore store) : IClassFixture<CacheStore>
{
    [Fact]
    public void Data_protected_by_one_application_instance_can_be_unprotected_by_another()
    {
        var cookie = Protector().Protect("ann");

        Assert.Equal("ann", Protector().Unprotect(cookie));

        IDataProtector Protector() => Instance("cookies").GetRequiredService<IDataProtectionProvider>().CreateProtector("test");
    }

    [Fact]
    public void Applications_in_the_same_folder_do_not_accept_each_others_data()
    {
        var cookie = ProtectorOf("Shop", static protection => protection.PersistKeysToDaprDynamo()).Protect("ann");

        Assert.Equal("ann", ProtectorOf("Shop", static protection => protection.PersistKeysToDaprDynamo()).Unprotect(cookie));
        Assert.Throws<CryptographicException>(
            () => ProtectorOf("Admin", static protection => protection.PersistKeysToDaprDynamo()).Unprotect(cookie));
    }

    [Fact]
    public void Deployments_in_different_folders_do_not_accept_each_others_data()
    {
        var cookie = ProtectorOf("Shop", static protection => protection.PersistKeysToDaprDynamo(), "/srv/staging/").Protect("ann");

        Assert.Throws<CryptographicException>(
            () => ProtectorOf("Shop", static protection => protection.PersistKeysToDaprDynamo(), "/srv/production/").Unprotect(cookie));
    }

    [Fact]
    public void Own_discriminator_is_kept()
    {
        var services = store.Application(static services => services
            .AddSingleton<IApplicationDiscriminator>(new Tenant("north")).AddDataProtection().PersistKeysToDaprDynamo());

        Assert.Equal("north", services.GetRequiredService<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator);
    }

    [Fact]
    public void Keyed_discriminator_does_not_replace_the_application_name()
    {
        var cookie = ProtectorOf("Shop", Configure).Protect("ann");

        Assert.Throws<CryptographicException>(() => ProtectorOf("Admin", Configure).Unprotect(cookie));

        static void Configure(IDataProtectionBuilder protection) =>
            protection.Services.AddKeyedSingleton<IApplicationDiscriminator>("north", new Tenant("north"))
                .AddDataProtection().PersistKeysToDaprDynamo();
    }

    [Fact]
    public void Empty_application_name_reads_data_that_was_protected_without_a_discriminator()
    {
        var unnamed = ProtectorOf("Shop", static protection => protection.PersistKeysToDaprDynamo().Services
            .Configure<DataProtectionOptions>(static options => options.ApplicationDiscriminator = null));
        var empty = ProtectorOf("Shop", static protection => protection.PersistKeysToDaprDynamo().SetApplicationName(""));

        Assert.Equal("ann", empty.Unprotect(unnamed.Protect("ann")));
    }

    [Fact]
    public void Explicit_application_name_wins_in_either_order()
    {
        var before = ProtectorOf("Shop", static protection => protection.SetApplicationName("/app/").PersistKeysToDaprDynamo());
        var after = ProtectorOf("Admin", static protection => protection.PersistKeysToDaprDynamo().SetApplicationName("/app/"));

        Assert.Equal("ann", after.Unprotect(before.Protect("ann")));
    }

    [Fact]
    public async Task Keys_that_instances_add_concurrently_are_all_kept()
    {
        var added = Enumerable.Range(0, 8).Select(number => $"<key id=\"{number}\">ä &lt; 😀</key>").ToList();

        // Add the keys on dedicated threads, because blocking thread pool threads would starve the node that runs in this process.
        await Task.WhenAll(added.Select(key => Task.Factory.StartNew(
            () => Repository("at-once").StoreElement(XElement.Parse(key), "name"),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default)));

        Assert.Equal(added, Repository("at-once").GetAllElements().Select(key => key.ToString()).Order(StringComparer.Ordinal));
        Assert.Null((await store.Client().GetAsync<string[]>("at-once")).ExpiresAt);
    }

    [Fact]
    public async Task Saving_a_data_protection_key_throws_instead_of_overwriting_an_unrelated_value()
    {
        var client = store.Client();
        await client.OverwriteAsync("taken", 5);

        Assert.Throws<DaprDynamoException>(() => Repository("taken").StoreElement(new XElement("key"), "name"));

        Assert.Equal(5, (await client.GetAsync<int>("taken")).Value);
    }

    private IDataProtector ProtectorOf(string application, Action<IDataProtectionBuilder> configure, string folder = "/app/")
    {
        var host = new HostingEnvironment { ApplicationName = application, ContentRootPath = folder };
        return store.Application(services => configure(services.AddSingleton<IHostEnvironment>(host).AddDataProtection()))
            .GetDataProtector("test");
    }

    private IXmlRepository Repository(string storeKey) =>
        Instance(storeKey).GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository!;

    private IServiceProvider Instance(string storeKey) =>
        store.Application(services => services.AddDataProtection().SetApplicationName("shop").PersistKeysToDaprDynamo(storeKey));

    private sealed record Tenant(string Discriminator) : IApplicationDiscriminator;
}
