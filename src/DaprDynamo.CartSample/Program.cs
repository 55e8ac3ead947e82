// Shopping carts in a Dapr state store. To start the sample, see src/docs/state-store.md.
using Dapr.Client;
using DaprDynamo.CartSample;
using Grpc.Core;
using Microsoft.Extensions.Logging.Console;

const string Store = Cart.Store;
const int MaxAttempts = 20;

// A cart has no ETag until it is first saved. With first-write concurrency, only one of several such saves succeeds.
var firstWrite = new StateOptions { Concurrency = ConcurrencyMode.FirstWrite };
var expiresInOneWeek = new Dictionary<string, string> { ["ttlInSeconds"] = "604800" };

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddConsoleFormatter<LogFormatter, ConsoleFormatterOptions>();
builder.Logging.AddConsole(options => options.FormatterName ??= nameof(LogFormatter));
builder.Services.AddDaprClient();

// Set CHECKOUT to false where Dapr's placement and scheduler services do not run. The SDK would log an error every five seconds.
// Any other value is ignored, because unrelated programs also use a variable of that name.
var hasCheckout = !string.Equals(builder.Configuration["Checkout"]?.Trim(), "false", StringComparison.OrdinalIgnoreCase);
if (hasCheckout)
{
    builder.Services.AddCheckout();
}

var app = builder.Build();
if (hasCheckout)
{
    app.MapCheckout();
}

app.MapGet("/carts/{id}", async (string id, DaprClient dapr) => await dapr.GetStateAsync<string[]?>(Store, id) ?? []);

app.MapPost("/carts/{id}/{item}", async (string id, string item, DaprClient dapr) =>
{
    // The save fails if another request has changed the cart since the read. Reading again ensures that no item is lost.
    for (var attempt = 0; attempt < MaxAttempts; attempt++)
    {
        var (items, etag) = await dapr.GetStateAndETagAsync<string[]?>(Store, id);
        string[] updated = [.. items ?? [], item];
        var isSaved = await dapr.TrySaveStateAsync(Store, id, updated, etag, firstWrite, expiresInOneWeek);
        if (isSaved)
        {
            return Results.Ok(updated);
        }

        // A random pause that grows with each attempt keeps the same requests from colliding again.
        await Task.Delay(Random.Shared.Next(10 * (attempt + 1)));
    }

    return Results.Conflict();
});

app.MapDelete("/carts/{id}", (string id, DaprClient dapr) => dapr.DeleteStateAsync(Store, id));

if (hasCheckout)
{
    // The sidecar waits for the cluster. Until then, the workflow worker would log errors, and every request would fail.
    Console.WriteLine("Waiting for the Dapr sidecar");
    await app.Services.GetRequiredService<DaprClient>().WaitForSidecarAsync();
}

try
{
    await app.RunAsync();
}
catch (RpcException)
{
    // The workflow worker ends the host when the sidecar stops. That has been logged.
}
