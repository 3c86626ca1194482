using GoQueue.Core.Text;

namespace GoQueue.Server.Configuration;

/// <summary>The source of a value. In ascending precedence: default, image, file, environment, flag, cluster, node.</summary>
internal abstract record OptionSource
{
    public static readonly OptionSource Default = new FromDefault();

    /// <summary>Set for all nodes while they run.</summary>
    public static readonly OptionSource Cluster = new FromCluster();

    /// <summary>Set for this node while it runs.</summary>
    public static readonly OptionSource Node = new FromNode();

    private sealed record FromDefault : OptionSource
    {
        public override string ToString() => "default";
    }

    /// <summary>A default of the container image.</summary>
    public sealed record Image : OptionSource
    {
        public override string ToString() => "default of the image";
    }

    public sealed record File(string Path, long Line) : OptionSource
    {
        public override string ToString() => $"{Path}:{Line}";
    }

    public sealed record Environment(string Variable) : OptionSource
    {
        public override string ToString() => $"environment {Variable}";
    }

    public sealed record Flag(string Name) : OptionSource
    {
        public override string ToString() => $"flag {Name}";
    }

    private sealed record FromCluster : OptionSource
    {
        public override string ToString() => "cluster";
    }

    private sealed record FromNode : OptionSource
    {
        public override string ToString() => "node";
    }
}

/// <summary>A raw value before validation.</summary>
internal readonly record struct GivenValue(string Key, string Text, OptionSource Source)
{
    /// <summary>The spelling with which the value was given; null for the key of the option.</summary>
    public OptionAlias? Alias { get; init; }

    /// <summary>What release 0.4.0 and earlier made of the same line of the file; null if that is <see cref="Text"/>.</summary>
    public string? FormerText { get; init; }

    /// <summary>Returns the error for an invalid value.</summary>
    public string Expected(string allowed) =>
        $"{Key} = '{(Text.Contains('@', StringComparison.Ordinal) ? Secrets.RedactAddress(Text) : Text)}' ({Source}): expected {allowed}";
}
