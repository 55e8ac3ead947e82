using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using Microsoft.JSInterop;

namespace DaprDynamo.Portal.Transfers;

/// <summary>The step of an import that is in progress.</summary>
internal enum ImportStep
{
    None,
    Uploading,
    Checking,
    Writing,
}

/// <summary>
/// The state of one page's import: upload a file, check it with the current options, and write it. The steps share the file, so each one
/// first cancels the previous step and waits for it. Call the methods on the page's synchronization context.
/// </summary>
internal sealed class ImportSession(UploadStore uploads, AuditedImporter importer, TimeProvider time) : IAsyncDisposable
{
    private CancellationTokenSource _stop = new();
    private Task _latestStep = Task.CompletedTask;
    private volatile float _progress;
    private volatile string? _waitReason;

    internal ImportStep Step { get; private set; }

    /// <summary>The completed part of an upload or a write, from 0 to 1.</summary>
    internal double Progress => _progress;

    /// <summary>Why the write is waiting for the cluster; null if it is not.</summary>
    internal string? WaitReason => _waitReason;

    /// <summary>The uploaded file; null if there is none.</summary>
    internal UploadedFile? File { get; private set; }

    internal ImportForm Form { get; private set; } = new();

    /// <summary>What the file would write with the current options; null while that is unknown.</summary>
    internal ImportPlan? Plan { get; private set; }

    /// <summary>Why the file cannot be uploaded or read; null if nothing has failed.</summary>
    internal string? Error { get; private set; }

    /// <summary>The fields that could hold the key, if <see cref="Error"/> asks for one.</summary>
    internal IReadOnlyList<string> KeyCandidates { get; private set; } = [];

    /// <summary>The decision that <see cref="Error"/> asks for; null if it asks for none.</summary>
    internal ImportQuestion? Question { get; private set; }

    /// <summary>The outcome of the latest write or dry run; null if there has been none with the current options.</summary>
    internal TransferOutcome? Outcome { get; private set; }

    /// <summary>Replaces the file, and checks it without options, because those of the previous file could misread it.</summary>
    internal Task OpenAsync(string name, long sizeBytes, Func<Stream> open)
    {
        Form = new();
        Plan = null;
        return StartAsync(async token =>
        {
            Step = ImportStep.Uploading;
            Plan = null;
            await CloseFileAsync();
            await importer.RequireWriteAccessAsync();
            File = await uploads.ReceiveAsync(name, sizeBytes, open, received => _progress = (float)received / sizeBytes, token);
            await CheckAsync(token);
        });
    }

    /// <summary>Checks the file again with other options. It has no effect during a write, which must use what the user has seen.</summary>
    internal Task ChangeAsync(ImportForm form)
    {
        if (Step == ImportStep.Writing)
        {
            return Task.CompletedTask;
        }

        // An upload in progress checks the file with the new options when it has finished.
        Form = form;
        Plan = null;
        return Step == ImportStep.Uploading ? Task.CompletedTask : StartAsync(CheckAsync);
    }

    /// <summary>Writes the valid records. It has no effect unless the file has been checked and no step is in progress.</summary>
    internal Task WriteAsync(bool overwrites, bool isDryRun, bool keepsExisting = false)
    {
        if (Step != ImportStep.None || Plan is not { } plan)
        {
            return Task.CompletedTask;
        }

        if (overwrites && plan.Check.OverwriteRefusal is { } refusal)
        {
            (Error, Outcome) = (refusal, null);
            return Task.CompletedTask;
        }

        Step = ImportStep.Writing;
        var options = new WriteOptions
        {
            Overwrites = overwrites,
            IsDryRun = isDryRun,
            OnProgress = report => Report(report, plan.Check.ValidCount),
            OnRetry = reason => _waitReason = reason,
            Time = time,
        };
        return StartAsync(async token =>
        {
            Step = ImportStep.Writing;
            Outcome = await importer.WriteAsync(plan, options, keepsExisting, token);
        });
    }

    /// <summary>Discards the outcome, because a dry run does not predict a write that treats existing keys differently.</summary>
    internal void ClearOutcome() => Outcome = null;

    /// <summary>Cancels the step in progress. Keys that were already written remain.</summary>
    internal void Stop() => _stop.Cancel();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await StartAsync(_ => CloseFileAsync());

    private void Report(WriteReport report, long keyCount)
    {
        _progress = (float)report.Processed / keyCount;
        _waitReason = null;
    }

    private Task StartAsync(Func<CancellationToken, Task> step)
    {
        Stop();
        _stop = new CancellationTokenSource();
        _latestStep = RunAfterAsync(_latestStep, step, _stop.Token);
        return _latestStep;
    }

    private async Task RunAfterAsync(Task previous, Func<CancellationToken, Task> step, CancellationToken cancellationToken)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        (Error, KeyCandidates, Question, Outcome, _progress, _waitReason) = (null, [], null, null, 0, null);
        try
        {
            await step(cancellationToken);
        }
        catch (Exception failure) when (DescribeFailure(failure) is { } message)
        {
            Error = message;
            KeyCandidates = (failure as ImportException)?.KeyCandidates ?? [];
            Question = (failure as ImportException)?.Question;
        }
        finally
        {
            Step = ImportStep.None;
        }
    }

    // Blazor reports a failed upload with these exceptions, for example if the file was moved after the user chose it.
    private string? DescribeFailure(Exception failure) =>
        Step == ImportStep.Uploading && failure is JSException or JSDisconnectedException or TimeoutException or InvalidOperationException
            ? "The browser could not send the file. Choose it again."
            : TransferOutcome.DescribeFailure(failure);

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        Step = ImportStep.Checking;
        if (File is { } file)
        {
            var form = Form;
            var plan = await Task.Run(() => ImportPlan.CreateAsync(file, form, uploads.Directory, cancellationToken), cancellationToken);

            // A check that the user has superseded must not offer its result, even if it has finished.
            cancellationToken.ThrowIfCancellationRequested();
            Plan = plan;
        }
    }

    private async Task CloseFileAsync()
    {
        var file = File;
        File = null;
        await (file?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
