using System.CommandLine;
using System.CommandLine.Completions;
using GoQueue.Cli.Failures;
using GoQueue.Cli.Hosting;
using GoQueue.Client;

namespace GoQueue.Cli.Completion;

/// <summary><c>goqueue completion SHELL</c>, and the hidden <c>goqueue __complete -- WORDS</c> the scripts call.</summary>
internal static class CompletionCommand
{
    public static void AddTo(CommandTree tree)
    {
        Argument<string> shell = new("shell") { Description = "bash, zsh or fish." };
        shell.AcceptOnlyFromAmong("bash", "zsh", "fish");
        tree.Add(
            null,
            new Command("completion", "Print a shell completion script.") { shell },
            new CommandText(
                "The script completes commands, options, option values, context names and topic names.",
                (
                    "source <(goqueue completion bash)",
                    "enable completion in this shell; to keep it, save the script as ~/.local/share/bash-completion/completions/goqueue"
                ),
                ("goqueue completion zsh > \"${fpath[1]}/_goqueue\"", "install completion for zsh"),
                ("goqueue completion fish > ~/.config/fish/completions/goqueue.fish", "install completion for fish")
            ),
            session =>
            {
                session.Streams.WriteText(
                    session.Get(shell) switch
                    {
                        "zsh" => CompletionScripts.Zsh,
                        "fish" => CompletionScripts.Fish,
                        _ => CompletionScripts.Bash,
                    }
                );
                return Task.FromResult(ExitCode.Ok);
            }
        );

        Argument<string[]> words = new("words") { Arity = ArgumentArity.ZeroOrMore, DefaultValueFactory = _ => [] };
        tree.Add(null, new Command("__complete") { words }.Hide(), CommandText.None, async session =>
        {
            Completer completer = new(tree.Root, tree.NamesTopic, before => CommandLine.Parse(tree, before));
            CompletionResult result = completer.Complete(session.Get(words));
            switch (result.Kind)
            {
                case CompletionKind.Files:
                    session.Streams.WriteText(":files\n");
                    break;
                case CompletionKind.Topics:
                    // --server and --context of the half-typed line decide which server is asked.
                    Session typed = new(
                        CommandLine.Parse(tree, session.Get(words)),
                        tree.Globals,
                        session.Environment,
                        session.Interruption
                    );
                    foreach (string topic in await TopicNamesAsync(typed))
                    {
                        session.Streams.WriteText(
                            topic.StartsWith(result.Typed, StringComparison.Ordinal) ? $"{topic}\ttopic\n" : string.Empty
                        );
                    }

                    break;
                default:
                    foreach (CompletionItem item in result.Items)
                    {
                        session.Streams.WriteText($"{item.Label}\t{item.Documentation}\n");
                    }

                    break;
            }

            return ExitCode.Ok;
        });
    }

    private static async Task<IEnumerable<string>> TopicNamesAsync(Session session)
    {
        try
        {
            await using GoQueueClient client = Connection.OpenBriefly(session);
            return (await client.Admin.ListTopicsAsync(session.Cancel)).Select(topic => topic.Name).Order(StringComparer.Ordinal);
        }
        catch (Exception e) when (e is GoQueueException or CommandFailure or OperationCanceledException or InvalidOperationException)
        {
            return []; // An unreachable server must not disrupt shell completion.
        }
    }
}
