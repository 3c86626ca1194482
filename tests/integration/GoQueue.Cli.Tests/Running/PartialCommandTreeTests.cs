using System.CommandLine;
using GoQueue.Cli.Hosting;

namespace GoQueue.Cli.Tests.Running;

public sealed class PartialCommandTreeTests : IDisposable
{
    private readonly InProcess cli = new();
    private readonly Interruption interruption = new();

    [Fact]
    public void Every_command_is_built_when_the_arguments_name_it()
    {
        CommandTree whole = cli.Tree();

        Assert.All(Paths(whole.Root), path =>
            Assert.Contains(path, Paths(new CommandTree(whole.Environment, interruption, path.Split(' ')).Root), StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("produce")]
    [InlineData("topic create")]
    public void Listing_topics_does_not_build_unrelated_commands(string unrelated)
    {
        CommandTree tree = new(cli.Tree().Environment, interruption, ["--server", "localhost:9000", "topic", "list"]);

        Assert.DoesNotContain(unrelated, Paths(tree.Root), StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("topic --help", "Create a topic.")]
    [InlineData("help topic", "Create a topic.")]
    [InlineData("__complete -- topic cr", "create")]
    [InlineData("__reference", "goqueue topic create")]
    public async Task Help_and_completion_list_commands_that_the_arguments_do_not_name(string line, string expected)
    {
        ArgumentNullException.ThrowIfNull(line);

        Assert.Contains(expected, (await cli.RunAsync(line.Split(' '))).Text, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        interruption.Dispose();
        cli.Dispose();
    }

    private static IEnumerable<string> Paths(Command parent) =>
        parent.Subcommands.SelectMany(static command => Paths(command).Select(path => $"{command.Name} {path}").Prepend(command.Name));
}
