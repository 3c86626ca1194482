using System.CommandLine;
using System.CommandLine.Completions;
using System.CommandLine.Parsing;

namespace GoQueue.Cli.Completion;

/// <summary>
/// Computes completions from the same command tree that the parser uses. The parser's own completion needs a line and a position, but
/// shells pass words that are already split and unquoted.
/// </summary>
internal sealed class Completer(RootCommand root, Func<Symbol, bool> namesTopic, Func<IReadOnlyList<string>, ParseResult> parse)
{
    /// <param name="words">The words after <c>goqueue</c> up to the cursor; the last one is being typed and may be empty.</param>
    public CompletionResult Complete(IReadOnlyList<string> words)
    {
        List<string> before = [.. words.Take(words.Count - 1)];
        string current = words.Count == 0 ? string.Empty : words[^1];

        // Bash cuts --output=js into three words.
        if (current is "=" && before.Count > 0 && before[^1].StartsWith("--", StringComparison.Ordinal))
        {
            current = string.Empty;
        }
        else if (before.Count > 1 && before[^1] is "=" && before[^2].StartsWith("--", StringComparison.Ordinal))
        {
            before.RemoveAt(before.Count - 1);
        }

        Position position = Walk(root, before);
        if (position.OnlyArguments)
        {
            return OfArguments(position, current, before);
        }

        if (position.Open is { } open)
        {
            return OfValue(open, current, prefix: string.Empty, before);
        }

        int equals = current.IndexOf('=');
        if (current.StartsWith("--", StringComparison.Ordinal) && equals > 0)
        {
            Option? option = position.Options.FirstOrDefault(candidate => Named(candidate, current[..equals]));
            return option is null ? CompletionResult.Nothing : OfValue(option, current[(equals + 1)..], current[..(equals + 1)], before);
        }

        if (current.StartsWith('-'))
        {
            IEnumerable<CompletionItem> options = position
                .Options.Where(option => !option.Hidden && option.Name.StartsWith(current, StringComparison.Ordinal))
                .Select(option => new CompletionItem(option.Name, documentation: option.Description));
            return new CompletionResult([.. options.OrderBy(item => item.Label, StringComparer.Ordinal)], CompletionKind.Words, current);
        }

        if (position.Command.Subcommands.Count > 0 && position.ArgumentsTyped == 0)
        {
            IEnumerable<CompletionItem> commands = position
                .Command.Subcommands.Where(command => !command.Hidden && command.Name.StartsWith(current, StringComparison.Ordinal))
                .Select(command => new CompletionItem(command.Name, documentation: command.Description));
            return new CompletionResult([.. commands], CompletionKind.Words, current);
        }

        return OfArguments(position, current, before);
    }

    private CompletionResult OfArguments(Position position, string current, List<string> before)
    {
        Argument? argument = position.Command.Arguments.ElementAtOrDefault(position.ArgumentsTyped)
            ?? position.Command.Arguments.LastOrDefault(last => last.Arity.MaximumNumberOfValues > 1);
        if (argument is not null && namesTopic(argument))
        {
            return new CompletionResult([], CompletionKind.Topics, current);
        }

        return argument is null
            ? CompletionResult.Nothing
            : OfSources(argument.CompletionSources, current, string.Empty, before, files: false);
    }

    private CompletionResult OfValue(Option option, string current, string prefix, List<string> before) =>
        OfSources(option.CompletionSources, current, prefix, before, files: option.HelpName is "FILE" or "DIR");

    private CompletionResult OfSources(
        List<Func<CompletionContext, IEnumerable<CompletionItem>>> sources,
        string current,
        string prefix,
        List<string> before,
        bool files
    )
    {
        if (sources.Count == 0 || files)
        {
            return new CompletionResult([], files ? CompletionKind.Files : CompletionKind.Words, current);
        }

        CompletionContext context = parse(before).GetCompletionContext();
        IEnumerable<CompletionItem> items = sources
            .SelectMany(source => source(context))
            .Where(item => item.Label.StartsWith(current, StringComparison.Ordinal))
            .Select(item => new CompletionItem(prefix + item.Label, documentation: item.Documentation));
        return new CompletionResult([.. items], CompletionKind.Words, current);
    }

    private static Position Walk(RootCommand root, List<string> words)
    {
        Position position = new(root, [.. root.Options]);
        foreach (string word in words)
        {
            position.Take(word);
        }

        return position;
    }

    private static bool Named(Option option, string word) =>
        string.Equals(option.Name, word, StringComparison.Ordinal) || option.Aliases.Contains(word);

    /// <summary>The parse state after the complete words: the command, its options and any option that still needs a value.</summary>
    private sealed class Position(Command command, List<Option> options)
    {
        public Command Command { get; private set; } = command;

        public List<Option> Options { get; private set; } = options;

        public Option? Open { get; private set; }

        public int ArgumentsTyped { get; private set; }

        public bool OnlyArguments { get; private set; }

        public void Take(string word)
        {
            if (Open is not null)
            {
                Open = null;
            }
            else if (OnlyArguments)
            {
                ArgumentsTyped++;
            }
            else if (word is "--")
            {
                OnlyArguments = true;
            }
            else if (word.StartsWith('-'))
            {
                Option? option = Options.FirstOrDefault(candidate => Named(candidate, word));
                Open = option is { ValueType: { } type } && type != typeof(bool) && option.Arity.MaximumNumberOfValues > 0 ? option : null;
            }
            else if (Command.Subcommands.FirstOrDefault(child => string.Equals(child.Name, word, StringComparison.Ordinal)) is { } child)
            {
                Options = [.. Options.Where(option => option.Recursive), .. child.Options];
                Command = child;
            }
            else
            {
                ArgumentsTyped++;
            }
        }
    }
}

/// <summary>The source of the completion candidates.</summary>
internal enum CompletionKind
{
    /// <summary>The result contains the candidates.</summary>
    Words,

    /// <summary>The shell lists files.</summary>
    Files,

    /// <summary>The candidates are topic names from the server.</summary>
    Topics,
}

/// <summary>What the shell should offer.</summary>
/// <param name="Typed">The part of the word that is already typed.</param>
internal sealed record CompletionResult(IReadOnlyList<CompletionItem> Items, CompletionKind Kind, string Typed)
{
    public static readonly CompletionResult Nothing = new([], CompletionKind.Words, string.Empty);
}
