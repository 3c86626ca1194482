namespace GoQueue.Cli.Import;

/// <summary>The options of <c>goqueue import kafka</c>; see <see cref="ImportCommands"/>.</summary>
internal sealed record ImportOptions
{
    public required IReadOnlyList<string> Topics { get; init; }

    public required IReadOnlyList<string> Groups { get; init; }

    public required bool Follows { get; init; }

    public required long? BytesPerSecond { get; init; }

    public required bool KeepsTargetSettings { get; init; }

    public required bool SkipsDeleted { get; init; }

    public required bool AllowsOtherMessages { get; init; }
}
