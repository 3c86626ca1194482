using System.Text;
using GoQueue.Cli.Failures;

namespace GoQueue.Cli.Output;

/// <summary>The path <c>-</c>, which stands for standard input or output.</summary>
internal static class StandardStream
{
    public const string Name = "-";

    private const int MaxLineBytes = 1 << 20;

    /// <summary>Reads single bytes, so that the rest of the input remains for the command.</summary>
    public static string ReadFirstLine(this CommandStreams streams)
    {
        List<byte> line = [];
        while (line.Count < MaxLineBytes && streams.Input.ReadByte() is not (-1 or '\n') and int next)
        {
            line.Add((byte)next);
        }

        return Encoding.UTF8.GetString([.. line]).TrimStart('\uFEFF').Trim();
    }

    /// <exception cref="CommandFailure">Standard output is a terminal, which would corrupt an archive.</exception>
    public static Stream BinaryOutput(this CommandStreams streams) =>
        streams.OutputIsTerminal
            ? throw CommandFailure.Usage(
                "cannot write an archive to a terminal",
                "redirect standard output, and run kubectl exec without -t"
            )
            : streams.Output;
}
