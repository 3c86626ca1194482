using System.Diagnostics;
using GoQueue.Chaos.Commands;
using GoQueue.Testing;

namespace GoQueue.Chaos.Tests.Commands;

/// <summary>Files and names on the command line that cannot be: one sentence, exit code 2, and nothing left behind.</summary>
public sealed class CommandLineTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("goqueue-line-").FullName;
    private readonly string server;

    public CommandLineTests()
    {
        server = Path.Combine(folder, "goqueue-server");
        File.WriteAllText(server, string.Empty);
    }

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [UnixFact("geteuid")]
    public async Task A_fault_that_does_not_exist_leaves_no_folder()
    {
        string target = Path.Combine(folder, "results");
        ChaosOptions options = ChaosOptions.Parse(["--plain", "--faults", "no-such-fault", "--server", server, "--out", target], folder, 1);

        UsageException refusal = await Assert.ThrowsAsync<UsageException>(() => new RunCommand(options).RunAsync());

        Assert.Contains("no-such-fault", refusal.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(target));
    }

    [UnixFact("geteuid")]
    [Trait("Speed", "Slow")]
    public async Task List_report_and_mutate_succeed()
    {
        string history = Path.Combine(folder, "history.jsonl");
        string report = Path.Combine(folder, "report.html");
        Assert.Equal(0, ModelCommand.Run(new Arguments(["--operations", "2000", "--to", history])));
        Assert.Equal(0, ReportCommand.Run(new Arguments([history, "--to", report])));
        Assert.Contains("valid", await File.ReadAllTextAsync(report), StringComparison.Ordinal);
        Assert.Equal(0, MutateCommand.Run(new Arguments([history])));
        Assert.Equal(0, await ListCommand.RunAsync());
    }

    [UnixTheory("geteuid")]
    [InlineData("run", "--plain", "--faults", "kill-one", "--server", "{file}", "--out", "{file}/below")]
    [InlineData("model", "--operations", "100", "--to", "{file}/below")]
    [InlineData("report", "{history}", "--to", "{file}/below")]
    [InlineData("export", "{history}", "--to", "{file}/below")]
    [InlineData("mutate", "{history}", "--to", "{file}/below")]
    [Trait("Speed", "Slow")]
    public async Task A_target_below_a_file_is_named_in_one_line(params string[] arguments)
    {
        string history = Path.Combine(folder, "history.jsonl");
        Assert.Equal(0, ModelCommand.Run(new Arguments(["--operations", "200", "--to", history])));
        string[] filled =
        [
            .. arguments.Select(argument =>
                argument.Replace("{file}", server, StringComparison.Ordinal).Replace("{history}", history, StringComparison.Ordinal)
            ),
        ];

        using Process process = Process.Start(
            new ProcessStartInfo("dotnet", [Path.Combine(AppContext.BaseDirectory, "goqueue-chaos.dll"), .. filled])
            {
                RedirectStandardError = true,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        string error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();

        Assert.True(process.ExitCode == 2, $"exit code {process.ExitCode}: {error}{await output}");
        Assert.Contains(server, Assert.Single(error.Split('\n', StringSplitOptions.RemoveEmptyEntries)), StringComparison.Ordinal);
    }
}
