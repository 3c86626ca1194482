using System.Net;

namespace GoQueue.Server.Configuration;

/// <summary>Replaces the <see cref="OptionAliases"/> among the given values by their options.</summary>
internal static class AliasResolution
{
    /// <param name="given">In ascending precedence, which the result keeps.</param>
    public static List<GivenValue> Resolve(List<GivenValue> given, List<string> problems, List<string> warnings)
    {
        List<GivenValue> resolved = [.. given.SelectMany(value => Translate(value, problems))];
        ReportConflicts(resolved, problems);

        string bind = resolved.LastOrDefault(static value => value.Key == OptionCatalog.Bind.Key).Text ?? OptionCatalog.Bind.Default;
        bool isLocal = OptionCatalog.Bind.Accepts(bind) && IPAddress.IsLoopback(OptionCatalog.Bind.Parse(bind));
        foreach (GivenValue value in resolved.GroupBy(static value => value.Key, StringComparer.Ordinal).Select(Enumerable.Last))
        {
            string? warning = value.Alias?.Warning(value.Text);
            if (value.Alias is { IsAddress: true } && value.Key == OptionCatalog.Bind.Key)
            {
                warning = $"the host {value.Text} sets bind, which applies to all listeners";
            }
            else if (value.Alias is { IsAddress: true } && isLocal)
            {
                warning = $"port {value.Text} accepts only local connections, because bind is {bind}";
            }

            if (warning is not null)
            {
                warnings.Add($"{value.Alias!.Key} ({value.Source}): {warning}");
            }
        }

        resolved.RemoveAll(static value => value.Alias is { Target: null });
        return resolved;
    }

    private static GivenValue[] Translate(GivenValue value, List<string> problems)
    {
        if (OptionAliases.Find(value.Key) is not { } alias)
        {
            return [value with { Text = OptionAliases.ResolveValue(OptionCatalog.Find(value.Key), value.Text) }];
        }

        if (alias.Target is not { } target)
        {
            return [value with { Alias = alias }];
        }

        string? text = alias.Convert(OptionAliases.ResolveValue(target, value.Text));
        string host = alias.IsAddress ? value.Text[..Math.Max(0, value.Text.LastIndexOf(':'))].Trim('[', ']') : string.Empty;
        if (text is null || !target.Accepts(text) || (host.Length > 0 && !OptionCatalog.Bind.Accepts(host)))
        {
            problems.Add(value.Expected(alias.Allowed ?? target.Allowed));
            return [];
        }

        string? former = value.FormerText is null || alias.IsAddress ? null : alias.Convert(value.FormerText);
        GivenValue translated = new(target.Key, text, value.Source) { Alias = alias, FormerText = former };
        return host.Length == 0 ? [translated] : [translated, translated with { Key = OptionCatalog.Bind.Key, Text = host }];
    }

    /// <summary>
    /// A flag overrides a variable and a variable overrides the file, whatever their spellings. The host of one listener is the exception:
    /// it must neither move the other listeners away from a configured <c>bind</c>, nor be dropped in favour of a public address.
    /// </summary>
    private static void ReportConflicts(List<GivenValue> values, List<string> problems)
    {
        IEnumerable<(GivenValue, GivenValue)> pairs = values.SelectMany(
            (first, at) => values.Skip(at + 1).Where(second => second.Key == first.Key).Select(second => (first, second))
        );
        foreach ((GivenValue first, GivenValue second) in pairs)
        {
            if (
                (first.Alias ?? second.Alias) is not null
                && first.Source is not OptionSource.Image
                && OptionCatalog.Find(first.Key) is { } option
                && (option == OptionCatalog.Bind || first.Source.GetType() == second.Source.GetType())
                && option.Differ(first.Text, second.Text)
            )
            {
                problems.Add(
                    $"{first.Alias?.Key ?? first.Key} ({first.Source}) sets {option.Key} to '{first.Text}', but "
                        + $"{second.Alias?.Key ?? second.Key} ({second.Source}) sets it to '{second.Text}': remove one of them"
                );
            }
        }
    }
}
