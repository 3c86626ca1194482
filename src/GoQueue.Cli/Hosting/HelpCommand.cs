using System.CommandLine;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Hosting;

/// <summary><c>goqueue help topic create</c>: equivalent to <c>goqueue topic create --help</c>.</summary>
internal static class HelpCommand
{
    public static void AddTo(CommandTree tree)
    {
        Argument<string[]> words = new("command")
        {
            Description = "Command to describe.",
            Arity = ArgumentArity.ZeroOrMore,
            DefaultValueFactory = _ => [],
        };
        tree.Add(
            null,
            new Command("help", "Show help for a command.") { words },
            new CommandText(string.Empty, ("goqueue help topic create", "equivalent to goqueue topic create --help")),
            async session =>
                (ExitCode)await CommandLine.RunAsync([.. session.Get(words), "--help"], session.Environment, session.Interruption)
        );
    }
}
