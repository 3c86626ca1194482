using System.Globalization;
using System.Text.Json.Nodes;
using GoQueue.Cli.Output;
using GoQueue.Cli.Values;
using GoQueue.Contracts.Json;
using GoQueue.Contracts.V1;

namespace GoQueue.Cli.DeadLetters;

/// <summary>Redrives as documents and tables. The documents are those of the REST interface.</summary>
internal static class RedriveResult
{
    public static CommandResult OfMany(IReadOnlyList<Redrive> redrives) =>
        new ResultList<Redrive>(redrives)
            .NumberColumn("ID", static one => one.Id)
            .Column("STATE", Word)
            .Column("DLQ", static one => one.Topic)
            .NumberColumn("SENT", static one => one.Sent)
            .NumberColumn("TOTAL", static one => one.Letters)
            .Column("FILTER", static one => one.Choice)
            .Column("UPDATED", static one => InstantText.Format(one.ChangedMs))
            .ToResult(ToJson);

    public static CommandResult OfOne(Redrive one)
    {
        ResultTable facts = new ResultTable("REDRIVE", Text(one.Id))
            .Add("state", Word(one))
            .Add("dead-letter topic", one.Topic)
            .Add("filter", one.Choice)
            .Add(one.Discard ? "discarded" : "redriven", $"{one.Sent} of {one.Letters}")
            .Add(
                "target",
                one.Discard ? "none"
                    : one.Targets.Count == 0 ? "-"
                    : string.Join(", ", one.Targets.Select(static target => $"{target.Topic} ({target.Letters})"))
            )
            .Add("rate", one.HasRate ? $"{one.Rate.ToString(CultureInfo.InvariantCulture)} per second" : "unlimited")
            .Add("skipped", $"{one.Left} not selected, {one.TooOften} at the redrive limit");
        if (!one.Discard)
        {
            facts.Add("groups", one.AllGroups ? "all" : "in the source topic, only the group that dead-lettered the message");
        }

        if (one.Superseded > 0)
        {
            facts.Add("superseded", $"{one.Superseded} with a key that was changed or deleted in the compacted topic");
        }

        foreach (RedriveFailure failure in one.Failures)
        {
            facts.Add("undeliverable", $"partition {failure.Partition}, offset {failure.Offset}: {failure.Error}");
        }

        if (one.Unread > 0)
        {
            facts.Add("not scanned", $"{one.Unread} offsets; create another plan for them");
        }

        if (one.HasError)
        {
            facts.Add("error", one.Error);
        }

        return new CommandResult(ToJson(one), facts);
    }

    private static JsonNode ToJson(Redrive one) => JsonNode.Parse(MessageJson.ToText(one))!;

    private static string Word(Redrive one) => one.State.ToString().ToLowerInvariant();

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);
}
