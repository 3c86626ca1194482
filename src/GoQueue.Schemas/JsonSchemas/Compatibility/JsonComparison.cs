namespace GoQueue.Schemas.JsonSchemas.Compatibility;

/// <summary>
/// Determines whether a reader schema accepts every value that a writer schema allows (S2-S5). Each keyword of the reader must be implied
/// by the writer, or by every alternative of the writer.
/// </summary>
internal sealed class JsonComparison
{
    /// <summary>Longer lists are not searched for overlapping branches, because that search is quadratic.</summary>
    private const int MaxOverlapBranches = 16;

    private readonly Mode mode;

    /// <summary>The comparison that looks less deeply than this one.</summary>
    private readonly JsonComparison shallower;

    private JsonComparison(ComparisonContext context, Mode mode, JsonComparison? shallower)
    {
        this.mode = mode;
        this.shallower = shallower ?? this;
        Context = context;
        Strict = mode == Mode.Full ? new JsonComparison(context, Mode.Strict, shallower) : this;
    }

    /// <summary>The shallow modes assume that what they skip is compatible, so only their conflicts are conclusive.</summary>
    private enum Mode
    {
        Full,
        Strict,
        DirectMembersOnly,
        BoundsOnly,
    }

    public bool AppliesDefaults => mode != Mode.Strict;

    public ComparisonContext Context { get; }

    /// <summary>The comparison in which a default does not satisfy <c>required</c>. Conditions and negations need it.</summary>
    public JsonComparison Strict { get; }

    public static IReadOnlyList<string> Compare(JsonScope reader, JsonScope writer, CompatibilityFindings findings)
    {
        ComparisonContext context = new(findings);
        JsonComparison shallow = new(context, Mode.DirectMembersOnly, new JsonComparison(context, Mode.BoundsOnly, null));
        return new JsonComparison(context, Mode.Full, shallow).Conflicts(reader.Root, context.AllOf(writer.Root), "#");
    }

    /// <summary>Returns the reasons why the reader rejects some of the writer's values.</summary>
    public IReadOnlyList<string> Conflicts(JsonSubschema reader, Conjunction writer, string path)
    {
        IReadOnlyList<string> relative = RelativeConflicts(reader, writer);
        return relative.Count == 0 ? [] : [.. relative.Select(reason => CompatibilityFindings.Shorten(path + reason))];
    }

    public bool Accepts(JsonSubschema reader, Conjunction writer) => RelativeConflicts(reader, writer).Count == 0;

    public bool Accepts(JsonSubschema reader, JsonSubschema writer) => Accepts(reader, Context.AllOf(writer));

    /// <summary>True if none of the writer's values matches the schema.</summary>
    public bool Excludes(Conjunction writer, JsonSubschema schema) =>
        writer.Children("not").Any(excluded => Strict.Accepts(excluded, schema)) || IsUnsatisfiable(writer.And(schema));

    /// <summary>Rejects an unrelated candidate by its direct members, before its references lead through the whole schema.</summary>
    private bool AcceptsCandidate(JsonSubschema reader, Conjunction writer) => shallower.Accepts(reader, writer) && Accepts(reader, writer);

    private static bool IsUnsatisfiable(Conjunction values) =>
        values.IsEmpty || (values.Types == JsonTypes.Object && values.Required.Any(name => values.ValuesOf(new JsonMember(name)).IsEmpty));

    /// <summary>Each reason starts with a path relative to the reader, so a cached result is valid wherever the pair occurs.</summary>
    private IReadOnlyList<string> RelativeConflicts(JsonSubschema reader, Conjunction writer) =>
        writer.IsEmpty ? [] : Context.Findings.Pair((this, reader, writer), () =>
            {
                bool hasConstraints = ComparisonContext.HasOwnConstraints(reader);
                if (hasConstraints && !reader.IsFalse && writer.Values is { } values)
                {
                    return
                    [
                        .. values
                            .Where(value => !Context.IsValid(reader, value))
                            .Take(1)
                            .Select(static value => $": the writer allows {value.GetRawText()}, but the reader does not"),
                    ];
                }

                string[] own = hasConstraints ? [.. CompareKeywords(reader, writer).Take(CompatibilityFindings.MaxCount)] : [];
                bool isAcceptedByBranch = own.Length > 0 && writer.SplitByBranch()?.All(subset => Accepts(reader, subset)) == true;
                return isAcceptedByBranch
                    ? []
                    : [.. reader.Parts.SelectMany(part => ComparePart(part, writer)).Concat(own).Take(CompatibilityFindings.MaxCount)];
            });

    /// <summary>One similar part of the writer usually implies a part of the reader on its own.</summary>
    private IReadOnlyList<string> ComparePart(JsonSubschema part, Conjunction writer) =>
        writer.Places.Count > 1 && writer.Similar.Find(part).Take(2).Any(similar => AcceptsCandidate(part, Context.AllOf(similar)))
            ? []
            : RelativeConflicts(part, writer);

    private IEnumerable<string> CompareKeywords(JsonSubschema reader, Conjunction writer)
    {
        JsonTypes expected = JsonTypeNames.Parse(reader["type"]);
        JsonComparison members = mode == Mode.DirectMembersOnly ? shallower : this;
        return reader.IsFalse ? [": the writer allows a value, but the reader allows none"]
            : (writer.Types & ~expected) != JsonTypes.None
                ?
                [
                    $": the writer may write {JsonTypeNames.Describe(writer.Types)}, but the reader expects {JsonTypeNames.Describe(expected)}",
                ]
            : mode == Mode.BoundsOnly ? BoundsComparison.Compare(reader, writer, Context.Findings)
            : (mode == Mode.DirectMembersOnly ? [] : CompareCombinations(reader, writer))
                .Concat(BoundsComparison.Compare(reader, writer, Context.Findings))
                .Concat(writer.Types.HasFlag(JsonTypes.Array) ? new ArrayComparison(members, reader, writer).Compare() : [])
                .Concat(writer.Types.HasFlag(JsonTypes.Object) ? new ObjectComparison(members, reader, writer).Compare() : []);
    }

    private IEnumerable<string> CompareCombinations(JsonSubschema reader, Conjunction writer)
    {
        foreach (string keyword in (string[])["anyOf", "oneOf"])
        {
            if (reader.List(keyword).FirstOrDefault() is { } first && CompareBranches(reader, keyword, writer) is { } conflict)
            {
                yield return reader.CountOf(keyword) == 1 && RelativeConflicts(first, writer) is [string only, ..] ? only : conflict;
            }
        }

        if (reader.Child("not") is { } excluded && !Excludes(writer, excluded))
        {
            yield return "/not: the writer allows a value that the reader excludes";
        }

        foreach (
            string reason in reader.Child("if") is { } test
                ? CompareThen(reader, test, writer).Concat(CompareElse(reader, test, writer))
                : []
        )
        {
            yield return reason;
        }
    }

    private string? CompareBranches(JsonSubschema reader, string keyword, Conjunction writer)
    {
        Context.Findings.Step();
        if (writer.IsEmpty)
        {
            return null;
        }

        // With a single open choice, splitting first is cheap and lets each writer branch look up its counterpart.
        if (
            writer.OpenChoices.Take(2).Count() != 1
            && writer
                .ChosenBranches.SelectMany(Context.BranchesOf(reader, keyword).Find)
                .Concat(reader.List(keyword))
                .Any(branch => AcceptsCandidate(branch, writer))
        )
        {
            return
                keyword == "oneOf"
                && reader.CountOf(keyword) <= MaxOverlapBranches
                && (writer.SplitByType() ?? [writer]).Any(subset => Overlaps(reader, subset))
                ? "/oneOf: the writer allows a value that matches more than one alternative"
                : null;
        }

        return (writer.SplitByBranch() ?? writer.SplitByType()) is { } subsets
            ? subsets.Select(subset => CompareBranches(reader, keyword, subset)).FirstOrDefault(static conflict => conflict is not null)
            : $"/{keyword}: the writer allows a value that matches no alternative";
    }

    /// <summary>
    /// If <c>anyOf</c> becomes <c>oneOf</c>, the branches must be disjoint. Otherwise only a branch that matches all values of another is
    /// a conflict, because Confluent's registry lets users add open object types to a union.
    /// </summary>
    private bool Overlaps(JsonSubschema reader, Conjunction writer) =>
        !writer.IsEmpty
        && (
            writer.ChosenBranches.Count > 0 && !writer.Having("oneOf").Any()
                ? reader.List("oneOf").Where(branch => !Excludes(writer, branch)).Skip(1).Any()
                : MatchesTwice(reader, writer) && !writer.Having("oneOf").Any(owner => MatchesTwice(owner, writer))
        );

    private bool MatchesTwice(JsonSubschema owner, Conjunction values) =>
        owner.List("oneOf").Where(branch => shallower.Accepts(branch, values)).Skip(1).Any()
        && owner.List("oneOf").Where(branch => Strict.AcceptsCandidate(branch, values)).Skip(1).Any();

    private IReadOnlyList<string> CompareThen(JsonSubschema reader, JsonSubschema test, Conjunction writer) =>
        reader.Child("then") is not { } then || Excludes(writer, test)
            ? []
            : Conflicts(then, writer.And(Consequences(writer, "then", other => Strict.Accepts(other, test)).Append(test)), "/then");

    private IReadOnlyList<string> CompareElse(JsonSubschema reader, JsonSubschema test, Conjunction writer) =>
        reader.Child("else") is not { } otherwise || Strict.Accepts(test, writer)
            ? []
            : Conflicts(otherwise, writer.And(Consequences(writer, "else", other => Strict.Accepts(test, other))), "/else");

    private static IEnumerable<JsonSubschema> Consequences(Conjunction writer, string keyword, Func<JsonSubschema, bool> applies) =>
        writer
            .Having(keyword)
            .Where(owner => owner.Child("if") is { } test && applies(test))
            .Select(owner => owner.Child(keyword))
            .OfType<JsonSubschema>();
}
