using DaprDynamo.Client;
using DaprDynamo.SettingsApp;
using Microsoft.Extensions.Options;
using Microsoft.FeatureManagement;

// An empty builder ignores the settings files in the tests' output folder.
var builder = WebApplication.CreateEmptyBuilder(new() { Args = args });
builder.WebHost.UseKestrelCore();
builder.Logging.AddConfiguration(builder.Configuration.GetSection("Logging"));
builder.AddDaprDynamoConfiguration("store", "shop/settings");
builder.AddDaprDynamoConfiguration("store", "shop/settings/production", options => options.IsOptional = true);
builder.Services.Configure<CheckoutOptions>(builder.Configuration.GetSection("Checkout"));
builder.Services.AddRoutingCore().AddFeatureManagement();

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapGet("/", async (IOptionsMonitor<CheckoutOptions> checkout, IFeatureManager features, ILogger<CheckoutOptions> log) =>
    $"{checkout.CurrentValue.MaxItems} items, coupons {await features.IsEnabledAsync("Coupons")}, debug {log.IsEnabled(LogLevel.Debug)}");
await app.RunAsync();
