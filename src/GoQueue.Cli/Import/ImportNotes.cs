namespace GoQueue.Cli.Import;

/// <summary>Prints each notice once, although the import checks its topics and groups periodically.</summary>
internal sealed class ImportNotes(Action<string> say)
{
    public SortedSet<string> All { get; } = new(StringComparer.Ordinal);

    public void Add(string topic, string note) => Add($"topic {topic}: {note}");

    public void Add(string note)
    {
        if (All.Add(note))
        {
            say(note);
        }
    }
}
