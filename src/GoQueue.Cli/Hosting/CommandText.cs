namespace GoQueue.Cli.Hosting;

/// <summary>Additional help for a command: notes and examples.</summary>
internal sealed record CommandText(string Notes, params (string Line, string Meaning)[] Examples)
{
    public static readonly CommandText None = new(string.Empty);
}
