using System.CommandLine;
using System.CommandLine.Invocation;

namespace GoQueue.Cli.Hosting;

/// <summary><c>goqueue --version</c>: prints the version, even if the rest of the command line is invalid.</summary>
internal sealed class PrintVersion : SynchronousCommandLineAction
{
    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        parseResult.InvocationConfiguration.Output.WriteLine($"goqueue {VersionCommand.Number}");
        return 0;
    }
}
