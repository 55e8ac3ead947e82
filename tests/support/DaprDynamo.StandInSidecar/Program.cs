using DaprDynamo.StandInSidecar;

// Runs one fake sidecar, which accepts daprd's command line.
var options = SidecarOptions.Read(args, Environment.GetEnvironmentVariable);
await using var sidecar = Sidecar.Build(options);
await sidecar.RunAsync();
