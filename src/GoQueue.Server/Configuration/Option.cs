using System.Diagnostics.CodeAnalysis;

namespace GoQueue.Server.Configuration;

/// <summary>
/// One thing that can be configured: its key in files, its flag and environment variable, its default and where that comes from, and
/// what is allowed. The catalog holds all of them; the reference page is checked against it.
/// </summary>
internal abstract class Option(string key, string fallback, string allowed, string summary)
{
    /// <summary>Dotted lower-case key, for example <c>storage.tail-cache</c>.</summary>
    public string Key { get; } = key;

    /// <summary>The default, as one would write it.</summary>
    public string Default { get; } = fallback;

    /// <summary>Bounds and unit in words.</summary>
    public string Allowed { get; } = allowed;

    /// <summary>What it does, what its extremes do, and where the default comes from.</summary>
    public string Summary { get; } = summary;

    /// <summary>Converts an accepted value to a spelling that every release reads, before it is stored in the metadata.</summary>
    public Func<string, string> Normalize { get; init; } = static text => text;

    /// <summary>Top-level options have a flag of their own; the others are set with <c>--set key=value</c>.</summary>
    public bool HasFlag => !Key.Contains('.');

    /// <summary>True for switches: their flag needs no value.</summary>
    public virtual bool IsSwitch => false;

    public string EnvironmentName => EnvironmentPrefix + Key.Replace('.', '_').Replace('-', '_').ToUpperInvariant();

    public const string EnvironmentPrefix = "GOQUEUE_";

    /// <summary>Whether a change takes effect while the node runs (<c>goqueue config set</c>); any other takes a restart.</summary>
    public abstract bool ChangesWhileRunning { get; }

    /// <summary>One value for the whole cluster: none of its nodes can be given another one while it runs.</summary>
    public bool IsOfCluster { get; private protected set; }

    /// <summary>Whether the text is a value that is allowed.</summary>
    public abstract bool Accepts(string text);

    /// <summary>Puts the value into options that are in use. Only of options that change while the node runs.</summary>
    public abstract void Put(ServerOptions options, string text);
}

internal delegate bool OptionParser<T>(string text, [MaybeNullWhen(false)] out T value);

internal sealed class Option<T>(string key, string fallback, string allowed, string summary, OptionParser<T> parse)
    : Option(key, fallback, allowed, summary)
{
    private Action<ServerOptions, T>? put;

    public override bool IsSwitch => typeof(T) == typeof(bool);

    public override bool ChangesWhileRunning => put is not null;

    public override bool Accepts(string text) => parse(text, out _);

    public override void Put(ServerOptions options, string text) =>
        (put ?? throw new InvalidOperationException($"{Key} does not change while the node runs"))(options, Parse(text));

    /// <summary>Makes it one that changes while the node runs. Whoever needs the value reads it from the options at each use.</summary>
    /// <param name="how">Puts a value into the options, at the start and at each change.</param>
    public Option<T> WhileRunning(Action<ServerOptions, T> how)
    {
        put = how;
        return this;
    }

    /// <summary>Makes it one that the metadata has a value of its own for, which nodes follow by themselves: there is nothing to put anywhere.</summary>
    public Option<T> OfCluster()
    {
        IsOfCluster = true;
        return WhileRunning(static (_, _) => { });
    }

    /// <summary>The value of a text that was accepted before.</summary>
    public T Parse(string text) =>
        parse(text, out T? value) ? value : throw new InvalidOperationException($"{Key} was read before it was checked");
}
