using GoQueue.Cli.Hosting;
using GoQueue.Startup;

StartupProfile? profile = CommandTree.GuessCommand(args) is { } command ? StartupProfile.Start(command) : null;
using Interruption interruption = Interruption.ListenToSignals();
CliEnvironment environment = CliEnvironment.OfProcess();
int exitCode = await CommandLine.RunAsync(args, environment, interruption);
if (exitCode == 0)
{
    profile?.Save();
}

return exitCode;
