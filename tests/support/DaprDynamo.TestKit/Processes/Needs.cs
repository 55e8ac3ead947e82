using Xunit.Sdk;

namespace DaprDynamo.TestKit.Processes;

/// <summary>
/// Checks the prerequisites of a test, such as installed programs. A missing one skips the test with the reason, but fails it in CI
/// (<c>CI=true</c>), where <c>.ci/install</c> provides them all. Only the lack of Dapr or of root may skip a test in CI.
/// </summary>
public static class Needs
{
    /// <summary>Skips the test on systems other than Linux.</summary>
    /// <param name="feature">What the test uses that only Linux has.</param>
    public static void Linux(string feature)
    {
        if (!OperatingSystem.IsLinux())
        {
            throw Missing($"The test needs Linux: {feature}.");
        }
    }

    /// <summary>Skips the test on Windows.</summary>
    /// <param name="feature">What the test uses that Windows lacks.</param>
    public static void Unix(string feature)
    {
        if (OperatingSystem.IsWindows())
        {
            throw Missing($"The test needs Linux or macOS: {feature}.");
        }
    }

    /// <summary>Skips the test on macOS, whose only loopback address is 127.0.0.1.</summary>
    public static void SeveralLoopbackAddresses()
    {
        if (OperatingSystem.IsMacOS())
        {
            throw Missing("The test listens on loopback addresses other than 127.0.0.1, which macOS does not have.");
        }
    }

    /// <summary>Returns the path of a program, or skips the test if it is not on the path.</summary>
    public static string Program(string name) => Programs.Find(name) ?? throw Missing($"There is no '{name}' on the path.");

    /// <summary>Skips the test if nginx is not installed.</summary>
    public static void Nginx() => Program("nginx");

    /// <summary>Skips the test, in CI too, if there is no real Dapr sidecar.</summary>
    public static void Daprd()
    {
        if (Programs.Daprd is null)
        {
            throw SkipException.ForSkip("There is no 'daprd': run 'dapr init', or set DAPRD_PATH.");
        }
    }

    /// <summary>Returns the path of one of Dapr's services, or skips the test, in CI too, if it is not in the folder of daprd.</summary>
    /// <param name="name"><c>placement</c> or <c>scheduler</c>.</param>
    public static string DaprService(string name)
    {
        Daprd();
        var path = Path.Combine(Path.GetDirectoryName(Programs.Daprd)!, Programs.FileNameOf(name));
        return File.Exists(path)
            ? path
            : throw SkipException.ForSkip($"There is no '{name}' beside daprd: run 'dapr init --slim'.");
    }

    /// <summary>Returns the path of Dapr's certificate authority, or skips the test, in CI too.</summary>
    public static string DaprSentry() => Environment.GetEnvironmentVariable("SENTRY_PATH") is { Length: > 0 } path
        ? path
        : throw SkipException.ForSkip("Set SENTRY_PATH to Dapr's 'sentry'.");

    /// <summary>Skips the test, in CI too, if Node.js cannot find Dapr's JavaScript SDK.</summary>
    public static void DaprJavaScriptSdk()
    {
        var folders = (Environment.GetEnvironmentVariable("NODE_PATH") ?? "").Split(Path.PathSeparator);
        if (!folders.Any(folder => Directory.Exists(Path.Combine(folder, "@dapr", "dapr"))))
        {
            throw SkipException.ForSkip("Set NODE_PATH to a node_modules folder with @dapr/dapr.");
        }
    }

    /// <summary>Skips the test, in CI too, if there is no Dapr CLI.</summary>
    public static void DaprCli()
    {
        if (Programs.DaprCli is null)
        {
            throw SkipException.ForSkip("There is no 'dapr' on the path.");
        }
    }

    /// <summary>Skips the test, in CI too, unless it runs as root on Linux.</summary>
    /// <param name="reason">What the test does that only root may do.</param>
    public static void LinuxRoot(string reason)
    {
        if (!OperatingSystem.IsLinux() || !Environment.IsPrivilegedProcess)
        {
            throw SkipException.ForSkip($"The test must run as root on Linux: {reason}.");
        }
    }

    /// <summary>Skips the test if Consul is not installed.</summary>
    public static void Consul()
    {
        if (Programs.Consul is null)
        {
            throw Missing("There is no 'consul' on the path.");
        }
    }

    /// <summary>Skips the test if Chromium is not installed.</summary>
    public static void Chromium()
    {
        if (Programs.Chromium is null)
        {
            throw Missing("There is no 'chromium' on the path.");
        }
    }

    /// <summary>Skips the test if Spin or its C compiler is not installed.</summary>
    public static void Spin()
    {
        if (Programs.Spin is null || Programs.Gcc is null)
        {
            throw Missing("There is no 'spin' or no 'gcc' on the path. Debian has them in the packages spin and build-essential.");
        }
    }

    /// <summary>Skips the test if promtool is not installed.</summary>
    public static void Promtool()
    {
        if (Programs.Promtool is null)
        {
            throw Missing("There is no 'promtool' on the path. Debian has it in the package prometheus.");
        }
    }

    /// <summary>Skips the test if Helm is not installed.</summary>
    public static void Helm()
    {
        if (Programs.Helm is null)
        {
            throw Missing("There is no 'helm' on the path. conda-forge has it in the package kubernetes-helm.");
        }
    }

    /// <summary>Skips the test if no container registry server is installed.</summary>
    public static void DockerRegistry()
    {
        if (Programs.DockerRegistry is null)
        {
            throw Missing("There is no 'docker-registry' on the path. Debian has it in the package of that name.");
        }
    }

    /// <summary>Skips the test if an npm package is not installed in the given folder.</summary>
    public static void NpmPackage(string name, string folder)
    {
        if (!Directory.Exists(folder))
        {
            throw Missing(
                $"The npm package {name} is not installed: run 'npm install --no-package-lock' in tests/slow/DaprDynamo.BrowserTests.");
        }
    }

    /// <summary>Returns the exception that skips the test, or fails it in CI, where a skip would hide that the test never ran.</summary>
    public static Exception Missing(string reason) => Missing(reason, isCi: Environment.GetEnvironmentVariable("CI") == "true");

    /// <inheritdoc cref="Missing(string)"/>
    public static Exception Missing(string reason, bool isCi) =>
        isCi ? new InvalidOperationException($"CI must not skip this test. {reason}") : SkipException.ForSkip(reason);
}
